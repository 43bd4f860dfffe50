import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressOf, parseAddress } from '../../src/Lutra.Server/WebConsole/Files/address.js';
import { completeName } from '../../src/Lutra.Server/WebConsole/Files/copy.js';
import { describeRange, rangeOf } from '../../src/Lutra.Server/WebConsole/Files/ranges.js';

test('any search survives the address, which without one is that of earlier releases', () => {
  const search = 'a/b?c#d&e=+ %ü';
  const { page, parts, filters } = parseAddress(addressOf('data/YS8/folder', { search }));
  assert.deepEqual([page, parts, filters.get('search')], ['data', ['YS8', 'folder'], search]);
  assert.equal(addressOf('data/YQ', { search: '' }), '#data/YQ');
});

test('every kind of permission has a name', () => {
  const nameOf = (from, to, isPrefix) => describeRange(rangeOf({ from: btoa(from), to: to && btoa(to), is_prefix: isPrefix }));
  assert.equal(nameOf('a/', 'a0', true), 'keys that begin with a/');
  assert.equal(nameOf('a', 'a\0'), 'the key a');
  assert.equal(nameOf('a', 'c'), 'keys from a to before c');
  assert.equal(nameOf('a'), 'keys from a');
  assert.equal(nameOf('\0'), 'all keys');
  assert.equal(nameOf('a ', 'a \0'), 'the key a␣');
  assert.equal(nameOf('', undefined, true), 'all keys');
});

test('the destination of a copy is completed as for files', () => {
  assert.equal(completeName('staging/', 'prod', true), 'prod/');
  assert.equal(completeName('staging/url', 'prod/', false), 'prod/url');
  assert.equal(completeName('staging/url', 'prod', false), 'prod');
});
