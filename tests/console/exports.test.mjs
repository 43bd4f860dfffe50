import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode, encode } from '../../src/Lutra.Server/WebConsole/Files/bytes.js';
import { batchesOf, parseExportedDocument, piecesOf, planImport, sourceFolder } from '../../src/Lutra.Server/WebConsole/Files/exports.js';

const pair = (key, value = '') => ({ key: encode(key), value: encode(value) });

test('the pieces of a file end with a line, or at least with a letter, and know their line', () => {
  const cut = text => [...piecesOf(encode(text), 5)].map(({ piece, line }) => `${line}:${decode(piece)}`);
  assert.deepEqual(cut('a\nb\ncc\nd'), ['1:a\nb\n', '3:cc\nd']);
  assert.deepEqual(cut('abcdü'), ['1:abcd', '1:ü']);
  assert.deepEqual(cut(''), ['1:']);
});

test('an exported document has the keys that the node would read', () => {
  assert.deepEqual(parseExportedDocument('p/', '{"Mail": {"/": "on", "text/css": "a"}, "Hosts": ["b"]}'),
    [pair('p/Mail', 'on'), pair('p/Mail/text%2Fcss', 'a'), pair('p/Hosts/0', 'b')]);
  assert.throws(() => parseExportedDocument('p/', '{"a": 1.10}'), /only strings/);
});

test('the source of an export is the folder that names the file, or one as deep as the target', () => {
  const pairs = [pair('six/d/e/1'), pair('six/d/e/2')];
  assert.equal(sourceFolder(pairs, 'six (1).jsonl', 'a/seven/'), 'six/');
  assert.equal(sourceFolder(pairs, 'six-d.jsonl', 'seven/'), 'six/d/');
  assert.equal(sourceFolder(pairs, 'backup.jsonl', 'seven/'), 'six/');
  assert.equal(sourceFolder([pair('a/bc/d'), pair('a/bd')], 'x', 'b/c/d/'), 'a/');
  assert.equal(sourceFolder([pair('a/b'), pair('c')], 'keys.jsonl', 'b/'), '');
});

test('a plan skips equal values, guards each write, and spares leased keys', () => {
  const stored = ['same', 'old', 'extra', 'leased'].map((key, at) => ({ ...pair(key), revision: at + 1, isLeased: key === 'leased' }));
  const { puts, deletions } = planImport(stored, [pair('same'), pair('old'), pair('old', 'x'), pair('new')]);
  assert.deepEqual(planImport(stored, [pair('leased', 'x')]).puts, []);
  const names = writes => writes.map(each => `${decode(each.key)}@${each.revision}`);
  assert.deepEqual([names(puts), names(deletions)], [['old@2', 'new@0'], ['extra@3']]);
});

test('another expiry counts like another value', () => {
  const outcome = (had, ...ttls) => {
    const stored = [{ ...pair('a'), revision: 1, isLeased: had > 0, ttl: had }];
    const { puts, leased } = planImport(stored, ttls.map(ttl => ({ ...pair('a'), ttl })));
    return leased.length > 0 ? 'named' : puts[0]?.ttl ?? 'equal';
  };
  assert.deepEqual([outcome(0, 60), outcome(0, 60, 0), outcome(60, 60), outcome(60, 90), outcome(60, 0)],
    [60, 'equal', 'equal', 'named', 'named']);
});

test('batches keep the order, and the limits on keys and bytes', () => {
  const writes = (length, bytes) => Array.from({ length }, (_, at) => ({ key: encode(`k${at}`), after: new Uint8Array(bytes) }));
  assert.deepEqual(batchesOf(writes(5000, 1), 1e6).map(batch => batch.length), [4096, 904]);
  const large = writes(3, 400);
  assert.deepEqual(batchesOf(large, 1000), [large.slice(0, 2), large.slice(2)]);
  assert.throws(() => batchesOf(large, 400), /k0 is too large/);
});
