// Runs the commands of the scenarios with the Node.js client. See ../driver.ts.

import { createInterface } from 'node:readline';
import { Client, type Lock, type LutraError, type Registration, type View } from 'lutra-client';

let client: Client;
const views = new Map<string, View<unknown>>();
const locks = new Map<string, Lock>();
const registrations = new Map<string, Registration>();

const send = (message: object) => console.log(JSON.stringify(message));
const emit = (event: string, value: unknown) => send({ event, value });
const describe = (error: unknown) => ({ kind: (error as Error).name, code: (error as LutraError).code, message: (error as Error).message });

function follow<T>(event: string, items: AsyncIterable<T>, show: (item: T) => unknown): void {
  (async () => { for await (const item of items) emit(event, show(item)); })().catch(error => emit('ended', describe(error)));
}

const commands = {
  connect: () => { client = new Client({ onError: error => emit('error', describe(error)) }); },
  put: (key: string, hex: string, ttl?: number, ifRevision?: number) => client.put(key, Buffer.from(hex, 'hex'), { ttl, ifRevision }),
  get: async (key: string) => (await client.get(key))?.bytes.toHex(),
  text: async (key: string) => (await client.get(key))?.value,
  delete: (key: string) => client.delete(key),
  deletePrefix: (prefix: string) => client.deletePrefix(prefix),
  list: (prefix: string) => Array.fromAsync(client.list(prefix, { pageSize: 2 }), entry => entry.key),
  async move(from: string, to: string, value: string) {
    const { succeeded, results } = await client.transaction({
      compare: [{ key: from, value }, { key: to, version: 0 }],
      then: [{ delete: { key: from } }, { put: { key: to, value } }],
      else: [{ get: { key: to } }],
    });
    return [succeeded, results[0]!.deleted, results[0]!.entries.map(entry => entry.value)];
  },
  increment: (key: string, callers: number) =>
    Promise.all(Array.from({ length: callers }, async () => Number(await client.update(key, value => `${Number(value) + 1}`)))),
  watch: (prefix: string, after?: number) => follow('batch', client.watch(prefix, { after }), ({ reset, changes }) =>
    [reset, Object.fromEntries(changes.map(({ key, entry }) => [key, entry && entry.value]))]),
  async settings(prefix: string) {
    const view = await client.settings(prefix, document => Number(BigInt(document.Db.Pool)));
    views.set(prefix, view);
    follow('pool', view, pool => pool);
  },
  async instances(prefix: string) {
    follow('instances', await client.instances(prefix), instances => Object.fromEntries(instances));
  },
  view: (prefix: string) => [views.get(prefix)!.current, views.get(prefix)!.error !== undefined],
  async register(key: string, value: string, ttl: number) {
    registrations.set(key, await client.register(key, value, { ttl }));
  },
  unregister: (key: string) => registrations.get(key)!.close(),
  async lock(name: string, ttl: number, wait?: number) {
    const lock = await client.lock(name, { ttl, wait });
    locks.set(name, lock);
    lock.signal.addEventListener('abort', () => { if (locks.has(name)) emit('lost', Date.now()); });
    return [lock.token, Date.now()];
  },
  held: (name: string) => locks.get(name)!.held,
  guardedPut: async (name: string, key: string) =>
    (await client.transaction({ compare: [locks.get(name)!.guard], then: [{ put: { key, value: 'guarded' } }] })).succeeded,
  async unlock(name: string) {
    await using lock = locks.get(name);
    return locks.delete(name) && lock!.held;
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [id, name, ...given] = JSON.parse(line) as [number, keyof typeof commands, ...unknown[]];
  Promise.try(commands[name] as (...args: unknown[]) => unknown, ...given.map(argument => argument ?? undefined))
    .then(result => send({ id, result: result ?? null }), error => send({ id, error: describe(error) }));
}
await client!.close();
