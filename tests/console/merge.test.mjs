import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode } from '../../src/Lutra.Server/WebConsole/Files/bytes.js';
import { parseExportedDocument } from '../../src/Lutra.Server/WebConsole/Files/exports.js';
import { documentOf, merge } from '../../src/Lutra.Server/WebConsole/Files/merge.js';

const settings = object => new Map(Object.entries(object));

test('a draft changes only its own keys, and asks about those that others have changed differently', () => {
  const base = settings({ mine: '1', theirs: '1', dropped: '1', expired: '1', both: '1', alike: '1' });
  const draft = settings({ mine: '2', theirs: '1', expired: '1', both: '2', alike: '2', added: '' });
  const current = settings({ mine: '1', theirs: '3', dropped: '1', both: '3', alike: '2', new: '3' });
  for (const keepsMine of [false, true]) {
    const asked = [];
    const merged = merge(base, draft, current, path => asked.push(path) && keepsMine);
    assert.deepEqual(asked, ['both']);
    assert.deepEqual(Object.fromEntries(merged), { mine: '2', theirs: '3', both: keepsMine ? '2' : '3', alike: '2', new: '3', added: '' });
  }
});

test('a list is one value when two people change it', () => {
  const base = settings({ 's/0/host': 'a', 's/0/port': '80', 's/1/host': 'b', 's/1/port': '80', 'users/17': 'ann', 'users/18': 'bob' });
  const draft = settings({ 's/0/host': 'b', 's/0/port': '80', 'users/17': 'amy', 'users/18': 'bob' });
  for (const theirs of [{ 's/1/port': '8443' }, { 's/2/host': 'c' }]) {
    const current = new Map([...base, ...settings(theirs), ['users/18', 'ben']]);
    for (const keepsMine of [false, true]) {
      const asked = [];
      const merged = merge(base, draft, current, name => asked.push(name) && keepsMine);
      assert.deepEqual(asked, ['s/']);
      assert.deepEqual(merged, new Map([...keepsMine ? draft : current, ['users/17', 'amy'], ['users/18', 'ben']]));
    }
  }
  assert.equal(documentOf(settings({ 's/0': 'a', 's/1': 'b', 't/1': 'c' })), '{"s":["a","b"],"t":{"1":"c"}}');
});

test('a list is one value also in its own folder, and with colons', () => {
  for (const [list, port] of [['', '/port'], ['s:', ':port']]) {
    const base = settings({ [`${list}0${port}`]: '80', [`${list}1${port}`]: '81', [`${list}2${port}`]: '82' });
    const draft = settings({ [`${list}0${port}`]: '81', [`${list}1${port}`]: '82' });
    const current = new Map([...base, [`${list}1${port}`, '8443']]);
    assert.deepEqual(merge(base, draft, current, () => false), current);
  }
});

test('only a folder whose members are the numbers from 0 is a list', () => {
  for (const other of ['max', '17']) {
    const base = settings({ 'r/0': 'a', [`r/${other}`]: 'a' });
    const merged = merge(base, new Map([...base, ['r/0', 'b']]), new Map([...base, [`r/${other}`, 'c']]), () => assert.fail('asked'));
    assert.deepEqual([...merged.values()], ['b', 'c']);
  }
});

test('a list conflicts with whatever has taken its place', () => {
  for (const theirs of [{ s: '' }, { 's/host': 'c' }]) {
    const merged = merge(settings({}), settings({ 's/0': 'a' }), settings(theirs), () => false);
    assert.deepEqual(merged, settings(theirs));
  }
});

test('a joined document has exactly its keys', () => {
  const keys = new Map([['a', '1'], ['a/b', '2'], ['c%2Fd', '3'], ['e//f', ''], ['__proto__/x', '4'], ['', '5'], ['toJSON', '6']]);
  assert.deepEqual(new Map(parseExportedDocument('', documentOf(keys)).map(({ key, value }) => [decode(key), decode(value)])), keys);
});
