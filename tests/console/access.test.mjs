import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayWriteAll, mayWriteKey, mayWriteSome } from '../../src/Lutra.Server/WebConsole/Files/access.js';
import { encode } from '../../src/Lutra.Server/WebConsole/Files/bytes.js';

const callerOf = (...ranges) => ({ writable: ranges.map(([from, to]) => ({ from: btoa(from), to: to && btoa(to) })) });
const rightsOf = (caller, name) => [mayWriteKey, mayWriteSome, mayWriteAll].map(may => may(caller, encode(name)));

test('a key may be written within a range, and a folder in part or as a whole', () => {
  const caller = callerOf(['prod/flag', 'prod/flag\0'], ['staging/', 'staging0']);
  assert.deepEqual(rightsOf(caller, 'staging/'), [true, true, true]);
  assert.deepEqual(rightsOf(caller, 'staging/Db/'), [true, true, true]);
  assert.deepEqual(rightsOf(caller, 'staging0'), [false, false, false]);
  assert.deepEqual(rightsOf(caller, 'prod/flag'), [true, true, false]);
  assert.deepEqual(rightsOf(caller, 'prod/'), [false, true, false]);
  assert.deepEqual(rightsOf(caller, 'prod/flags'), [false, false, false]);
});

test('root and a permission for all keys may write everything, and a reader nothing', () => {
  assert.deepEqual(rightsOf({}, 'a'), [true, true, true]);
  assert.deepEqual(rightsOf(callerOf(['\0']), ''), [true, true, true]);
  assert.deepEqual(rightsOf(callerOf(), ''), [false, false, false]);
});
