// Puts, gets, compares and sets, and watches through Lutra's REST API, and goes on when a node fails.
//
//   LUTRA_ENDPOINTS=http://db1:2379,http://db2:2379,http://db3:2379 node counter.mjs
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { env } = process;
const endpoints = env.LUTRA_ENDPOINTS.split(',').map(e => (e.includes('://') ? e : `http://${e}`));
const [ca, cert, key] = [env.LUTRA_CACERT, env.LUTRA_CERT, env.LUTRA_KEY].map(file => file && readFileSync(file));
const options = { ca, cert, key, auth: env.LUTRA_USER, timeout: 3000 };
let current = 0;

// An error that another attempt would not cure.
class Refused extends Error {
  constructor(problem) {
    super(problem.detail ?? problem.title);
    this.code = problem.code;
  }
}

// Unlike fetch, node:http takes a client certificate and has a timeout for a silent stream.
async function send(method, url, headers, body) {
  const response = await new Promise((resolve, reject) => {
    const request = (url.startsWith('https:') ? https : http).request(url, { ...options, method, headers }, resolve);
    request.on('error', reject).on('timeout', () => request.destroy(new Error('timed out')));
    request.end(JSON.stringify(body));
  });
  if (response.statusCode < 300) return response;
  const problem = await json(response);
  throw [500, 502, 503, 504].includes(response.statusCode) ? new Error(problem.code) : new Refused(problem);
}

// Tries the nodes in turn. All attempts of a write have the same idempotency key, so it is applied once.
async function call(method, path, body) {
  const headers = method === 'GET' ? {} : { 'Content-Type': 'application/json', 'Idempotency-Key': randomUUID() };
  const deadline = performance.now() + 60_000;
  while (performance.now() < deadline) {
    const node = current;
    try {
      return await json(await send(method, endpoints[node] + path, headers, body));
    } catch (error) {
      if (error instanceof Refused) throw error;
      console.error(`${endpoints[node]}: ${error.message || error.code}`);
      current = (node + 1) % endpoints.length;
      await sleep(200);
    }
  }
  throw new Error(`The outcome of ${method} ${path} is unknown`);
}

// Returns the value and its revision, or undefined.
async function get(key) {
  return (await call('GET', `/keys?key=${encodeURIComponent(key)}`)).keys[0];
}

// Compares and sets, and starts again if another client wrote the key first.
async function increment(key) {
  while (true) {
    const { value, revision } = (await get(key)) ?? { value: 0, revision: 0 };
    const count = BigInt(value) + 1n;
    const txn = { compare: [{ key, revision }], then: [{ put: { key, value: String(count) } }] };
    if ((await call('POST', '/txn', txn)).succeeded) return count;
  }
}

// Yields the current keys and then each change once. A message with `initial` replaces all that came before.
async function* watch(prefix) {
  let revision = 0;
  for (let node = current; ; node = (node + 1) % endpoints.length) {
    const start = revision ? { revision: revision + 1 } : { initial: true };
    // A message comes every second, so the timeout detects a frozen node. A node that is cut off ends the watch itself.
    const query = new URLSearchParams({ prefix, progress_seconds: 1, require_leader: true, ...start });
    try {
      const response = await send('GET', `${endpoints[node]}/watch?${query}`);
      let unfinished = '';
      for await (const chunk of response.setEncoding('utf8')) {
        const lines = (unfinished + chunk).split('\n');
        unfinished = lines.pop();
        for (const line of lines.filter(line => line.startsWith('data:'))) {
          const message = JSON.parse(line.slice(5));
          if (message.code) throw new Error(message.code); // If the error lasts, it is the status of the next request.
          yield message;
          revision = Math.max(revision, message.revision);
        }
      }
    } catch (error) {
      if (error.code === 'compacted') revision = 0;
      else if (error instanceof Refused) throw error;
      console.error(`watch at ${endpoints[node]}: ${error.message || error.code}`);
    }
    await sleep(200);
  }
}

async function showChanges() {
  for await (const { initial, events } of watch('demo/')) {
    if (initial) console.log('watch: reset');
    for (const { type, kv } of events) console.log(`watch: ${type} ${kv.key} ${kv.value ?? ''}`);
  }
}

async function keepCounting() {
  while (true) {
    console.log(`incremented: ${await increment('demo/counter')}`);
    await sleep(200);
  }
}

await call('PUT', '/key/demo/greeting', { value: 'hello' });
console.log(`get: ${(await get('demo/greeting'))?.value}`);
await Promise.all([showChanges(), keepCounting()]);
