// load.mjs node|etcd3 get|put CALLERS ETCD-PORT: prints the calls per second, after a warm-up.

import { createRequire } from 'node:module';

const [kind, operation, callers, port] = process.argv.slice(2);
const [warmUpMillis, millis, value] = [1500, 1500, 'x'.repeat(256)];

let client, calls;
if (kind === 'node') {
  client = new (await import('../../clients/node/src/index.ts')).Client();
  calls = { get: () => client.get('key'), put: () => client.put('key', value) };
} else {
  client = new (createRequire(`${process.env.LUTRA_ETCD3_FOLDER}/`)('etcd3').Etcd3)({ hosts: `127.0.0.1:${port}` });
  calls = { get: () => client.get('key').string(), put: () => client.put('key').value(value).exec() };
}

const begin = performance.now() + warmUpMillis;
let count = 0;
await Promise.all(Array.from({ length: Number(callers) }, async () => {
  while (performance.now() < begin + millis) {
    await calls[operation]();
    if (performance.now() > begin) count++;
  }
}));
console.log(`${Math.round(count * 1000 / millis)}`);
await client.close();
