import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { send } from '../../src/Lutra.Server/WebConsole/Files/api.js';
import { Connection } from '../../src/Lutra.Server/WebConsole/Files/connection.js';

/** A connection with one view. `poll` lets all pauses end, and then checks the node. */
async function follow(context) {
  const pauses = [];
  context.mock.method(globalThis, 'setTimeout', resume => pauses.push(resume));
  const node = { revision: 1, compact_revision: 0, leader_id: 1, reads: 0, watches: [] };
  const connection = new Connection({
    status: async () => node.isDown ? assert.fail('down') : node,
    watch(keys, signal) {
      node.watches.push(signal);
      return new Promise(resolve => signal.addEventListener('abort', resolve));
    },
  });
  const ended = new AbortController();
  connection.follow({ signal: ended.signal, keys: {}, read: async () => node.refuses ? assert.fail('refused') : node.reads++ });
  async function poll(changes) {
    Object.assign(node, changes);
    await settle();
    pauses.splice(0).forEach(resume => resume());
    await connection.check();
    await settle();
    return [node.reads, connection.fault];
  }
  await poll();
  node.reads = 0;
  return { node, connection, ended, poll };
}

test('a view shows a failure in place only until it has something else to show', async context => {
  const { node, connection, ended, poll } = await follow(context);
  const shown = new Set();
  node.denial = 'denied';
  const read = async () => node.denial && assert.fail(node.denial);
  connection.follow({ signal: ended.signal, read, showFault: text => shown.add(text) });
  assert.deepEqual(await poll(), [0, undefined]);
  await poll({ denial: undefined });
  assert.deepEqual(await poll({ revision: 2, denial: 'revoked' }), [1, 'revoked']);
  assert.deepEqual([...shown], ['denied']);
});

test('a view reads after a change or a reconnection, and every failure is reported until then', async context => {
  const { poll, ended } = await follow(context);
  assert.deepEqual(await poll(), [0, undefined]);
  assert.deepEqual(await poll({ revision: 2 }), [1, undefined]);
  assert.deepEqual(await poll({ isDown: true }), [1, 'down']);
  assert.deepEqual(await poll({ isDown: false, leader_id: null }), [1, 'This node has no leader.']);
  assert.deepEqual(await poll({ leader_id: 2 }), [2, undefined]);
  assert.deepEqual(await poll({ revision: 3, refuses: true }), [2, 'refused']);
  assert.deepEqual(await poll({ refuses: false }), [3, undefined]);
  ended.abort();
  assert.deepEqual(await poll({ revision: 4 }), [3, undefined]);
});

test('a tab without the watch stays current, and a hidden one catches up when it is shown', async context => {
  const { node, connection, poll } = await follow(context);
  connection.releaseWatch();
  assert.deepEqual(await poll({ revision: 2 }), [1, undefined]);
  assert.deepEqual(node.watches.map(signal => signal.aborted), [true]);
  connection.setHidden(true);
  assert.deepEqual(await poll({ revision: 3 }), [1, undefined]);
  connection.setHidden(false);
  assert.deepEqual(await poll(), [2, undefined]);
  assert.deepEqual(node.watches.map(signal => signal.aborted), [true, false]);
});

/** Replaces the network by `respond`, which gets the options of each request. */
function serve(context, respond) {
  globalThis.sessionStorage = { getItem: () => null };
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  context.mock.method(globalThis, 'fetch', async (_, options) => respond(options));
}

const silence = ({ signal }) => new Promise((_, reject) => signal.addEventListener('abort', reject));

test('after a timeout, only a write may have been applied', async context => {
  serve(context, silence);
  const [write, preview] = [send('POST', 'txn'), send('POST', 'undo', { query: { dry_run: true } })];
  context.mock.timers.tick(20_000);
  await assert.rejects(write, /in time\. The change may have been applied\.$/);
  await assert.rejects(preview, /in time\.$/);
});

test('no request times out while the bytes of a transfer arrive', async context => {
  let link;
  const signals = [];
  serve(context, options => signals.push(options.signal) > 1 ? silence(options)
    : new Response(new ReadableStream({ start: controller => link = controller })));
  const [transfer, queued] = [send('GET', 'keys'), send('GET', 'status')];
  for (let part = 0; part < 10; part++) {
    await settle();
    context.mock.timers.tick(15_000);
    link.enqueue(Uint8Array.of(97));
  }
  link.close();
  assert.equal((await transfer).text, 'a'.repeat(10));
  assert.deepEqual(signals.map(signal => signal.aborted), [false, false]);
  context.mock.timers.tick(20_000);
  await assert.rejects(queued, /in time/);
});

test('a write keeps its idempotency key only until it is answered', async context => {
  const keys = [];
  serve(context, ({ headers }) => keys.push(headers['Idempotency-Key']) === 1 ? assert.fail() : new Response('{}'));
  for (let attempt = 0; attempt < 3; attempt++)
    await send('POST', 'txn', { json: {}, isRepeatable: true }).catch(() => {});
  assert.deepEqual([keys[1] === keys[0], keys[2] === keys[0]], [true, false]);
});
