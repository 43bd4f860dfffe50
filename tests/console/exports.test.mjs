import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode, encode } from '../../src/Lutra.Server/WebConsole/Files/bytes.js';
import {
  batchesOf, commonFolder, parseExportedDocument, parseLines, planImport, toLine,
} from '../../src/Lutra.Server/WebConsole/Files/exports.js';

const pair = (key, value = '') => ({ key: encode(key), value: encode(value) });

test('lines keep any bytes', () => {
  const pairs = [pair('a', '\ufeffx\r\n\0'), pair('empty'), { key: Uint8Array.of(255), value: Uint8Array.of(0, 200) }];
  assert.deepEqual(parseLines(pairs.map(toLine).join('')), pairs);
});

test('a damaged line refuses the file, and a document is not taken for lines', () => {
  assert.throws(() => parseLines(`${toLine(pair('a'))}\n{"key":"b"}`), /Line 3/);
  assert.equal(parseLines('{\n"key": "a", "value": "b"}'), null);
});

test('an exported document has the keys that the node would read', () => {
  assert.deepEqual(parseExportedDocument('p/', '{"Mail": {"/": "on", "text/css": "a"}, "Hosts": ["b"]}'),
    [pair('p/Mail', 'on'), pair('p/Mail/text%2Fcss', 'a'), pair('p/Hosts/0', 'b')]);
  assert.throws(() => parseExportedDocument('p/', '{"a": 1.10}'), /only strings/);
});

test('the common folder ends with a separator', () => {
  assert.equal(decode(commonFolder([pair('a/bc/d'), pair('a/bd')])), 'a/');
  assert.equal(decode(commonFolder([pair('a/b'), pair('c')])), '');
});

test('a plan skips equal values, guards each write, and spares leased keys', () => {
  const stored = ['same', 'old', 'extra', 'leased'].map((key, at) => ({ ...pair(key), revision: at + 1, isLeased: key === 'leased' }));
  const { puts, deletions } = planImport(stored, [pair('same'), pair('old'), pair('old', 'x'), pair('new')]);
  const names = writes => writes.map(each => `${decode(each.key)}@${each.revision}`);
  assert.deepEqual([names(puts), names(deletions)], [['old@2', 'new@0'], ['extra@3']]);
});

test('batches keep the order, and the limits on keys and bytes', () => {
  const writes = (length, bytes) => Array.from({ length }, (_, at) => ({ key: encode(`k${at}`), after: new Uint8Array(bytes) }));
  assert.deepEqual(batchesOf(writes(5000, 1), 1e6).map(batch => batch.length), [4096, 904]);
  const large = writes(3, 400);
  assert.deepEqual(batchesOf(large, 1000), [large.slice(0, 2), large.slice(2)]);
  assert.throws(() => batchesOf(large, 400), /k0 is too large/);
});
