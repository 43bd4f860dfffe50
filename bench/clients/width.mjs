// width.mjs FEATURE KEYS: uses a feature on the prefix KEYS/, and prints the CPU milliseconds and the peak MiB.

import { Client } from '../../clients/node/src/index.ts';

const [feature, keys] = [process.argv[2], Number(process.argv[3])];
const [prefix, rounds] = [`${keys}/`, 10];
const client = new Client();

// Each returns the number of keys, or of what stands for them.
const features = {
  list: async () => (await Array.fromAsync(client.list(prefix))).length,
  watch: async () => {
    for await (const batch of client.watch(prefix)) return batch.changes.length;
  },
  settings: async () => (await client.settings(prefix, settings => Object.keys(settings).length)).current,
  instances: async () => (await client.instances(prefix)).current.size,
  values: async () => {
    await client.put('value', 'x'.repeat(100 * keys));
    return (await client.get('value')).value.length / 100;
  },
  locks: async () => {
    for (let number = 0; number < keys / 100; number++) await (await client.lock(`locks/${number}`)).release();
    return keys;
  },
};

await client.get('none');
const begin = process.cpuUsage();
for (let round = 0; round < rounds; round++) {
  if (await features[feature]() !== keys) throw new Error(`${feature} did not return all keys`);
}
const { user, system } = process.cpuUsage(begin);
console.log(`${Math.round((user + system) / 1000)} ${Math.round(process.resourceUsage().maxRSS / 1024)}`);
await client.close();
