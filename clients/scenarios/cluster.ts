import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import type { Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Process, program, site, until } from './processes.ts';
import { Proxy } from './proxy.ts';

// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Json = any;

export const nodes = [0, 1, 2];

/** Three nodes with mutual TLS and users. The user `app` and the tokens of `token` may read and write `app/`. */
export class Cluster {
  // An address of its own, on which the ports are free.
  readonly host = `127.${64 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;
  readonly #processes: Process[] = [];
  readonly #peerProxies: Proxy[] = [];
  readonly #issuer = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  readonly #tls = { LUTRA_CACERT: `${site}/lutra-certs/ca.crt`, LUTRA_CERT: `${site}/lutra-certs/client.crt`,
    LUTRA_KEY: `${site}/lutra-certs/client.key` };
  // The nodes that are dead, frozen or cut off.
  readonly #failed = new Set<number>();

  get log(): string {
    return this.#processes.map(each => each.output.slice(-3000)).join('\n\n');
  }

  port(node: number): number {
    return 7371 + node;
  }

  /** The variables of a client that tries these ports in order. */
  variables(ports = nodes.map(node => this.port(node))): Record<string, string> {
    const endpoints = ports.map(port => `${this.host}:${port}`).join(',');
    return { ...this.#tls, LUTRA_ENDPOINTS: endpoints, LUTRA_USER: 'app:pass:word', LUTRA_TIMEOUT: '1m' };
  }

  async create(): Promise<void> {
    const certificates = new Process([...program, 'cert', 'init', ...nodes.map(node => `${node + 1}=${this.host}`)]);
    assert.equal(await certificates.exited, 0, certificates.output);
    for (const node of nodes) this.#peerProxies.push(await Proxy.start(this.host, this.port(node) + 10));
    await this.start(...nodes);

    writeFileSync(`${site}/keys.json`, JSON.stringify({ keys: [{ ...this.#issuer.publicKey.export({ format: 'jwk' }), kid: 'one' }] }));
    const accounts = {
      roles: [{ name: 'app', permissions: [{ kind: 'readwrite', prefix: 'app/' }] }],
      issuers: [{ name: 'ci', url: 'https://issuer.invalid', audience: 'lutra', keys_file: `${site}/keys.json` }],
      bindings: [{ issuer: 'ci', subject: 'job', roles: ['app'] }],
    };
    await this.call('PUT', '/auth/accounts?prune=false', accounts);
    await this.addUser('app', 'pass:word');
  }

  async addUser(name: string, password: string): Promise<void> {
    await this.call('POST', '/users', { name, password }, 'user_exists');
    await this.call('PUT', `/users/${name}/roles/app`);
  }

  token(seconds: number): string {
    const claims = { iss: 'https://issuer.invalid', aud: 'lutra', sub: 'job', exp: Math.ceil(Date.now() / 1000) + seconds };
    const text = [{ alg: 'ES256', kid: 'one' }, claims].map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const signature = sign('sha256', Buffer.from(text), { key: this.#issuer.privateKey, dsaEncoding: 'ieee-p1363' });
    return `${text}.${signature.toString('base64url')}`;
  }

  async start(...which: number[]): Promise<void> {
    const peers = this.#peerProxies.map(proxy => `${this.host}:${proxy.port}`);
    for (const node of which) {
      this.#processes[node] = new Process([
        ...program, 'serve', `--config=lutra-certs/${node + 1}.conf`, `--id=${node + 1}`, '--interactive=false', '--bcrypt-cost=4',
        `--addr=${this.host}:${this.port(node)}`, `--listen=${this.host}:${this.port(node)}`, '--initial-root-password=root',
        `--peer-addr=${peers[node]}`, `--peer-listen=${this.host}:${this.port(node) + 10}`,
        `--peers=${peers.map((peer, index) => `${index + 1}=${peer}`).join(',')}`,
      ]);
    }
    await this.#recovered(which);
  }

  /** Returns what ends the fault. */
  async kill(...which: number[]): Promise<() => Promise<void>> {
    for (const node of which) this.#failed.add(node);
    await Promise.all(which.map(node => this.#processes[node]![Symbol.asyncDispose]()));
    return () => this.start(...which);
  }

  freeze(node: number): () => Promise<void> {
    this.#failed.add(node);
    this.#processes[node]!.signal('SIGSTOP');
    return () => {
      this.#processes[node]!.signal('SIGCONT');
      return this.#recovered([node]);
    };
  }

  /** Clients still reach the node, but its peers do not. */
  cutOff(node: number): () => Promise<void> {
    this.#failed.add(node);
    const isFromNode = new WeakMap<Socket, Promise<boolean>>();
    // On a busy machine this takes a second, during which the other nodes must still reach each other.
    const ask = async (caller: Socket) => (await promisify(execFile)('ss', ['-tnpH', `sport = :${caller.remotePort} and dst ${this.host}`]))
      .stdout.includes(`pid=${this.#processes[node]!.child.pid},`);
    this.#peerProxies.forEach((proxy, target) => {
      proxy.swallows = async caller => {
        const isCut = target === node || (caller.remotePort !== undefined && await isFromNode.getOrInsertComputed(caller, ask));
        if (isCut) caller.destroy();
        return isCut;
      };
    });
    return () => {
      this.#peerProxies.forEach(proxy => { proxy.swallows = () => false; });
      return this.#recovered([node]);
    };
  }

  async leader(): Promise<number> {
    return Number((await this.call('GET', '/leader')).leader_id) - 1;
  }

  async put(key: string, value: string): Promise<number> {
    return (await this.call('PUT', `/key/${key}`, { value })).revision;
  }

  /** The key, or null. */
  async get(key: string): Promise<Json> {
    return (await this.call('GET', `/keys?key=${key}`)).keys[0] ?? null;
  }

  /** Calls a working node as root, without the clients under test. */
  async call(method: string, path: string, body?: object, harmless?: string): Promise<Json> {
    const headers: Record<string, string> = path.startsWith('/key') ? { 'idempotency-key': randomUUID() } : {};
    let turn = 0;
    const reply = await until(() => {
      const working = nodes.filter(node => !this.#failed.has(node));
      return this.#ask(working[turn++ % working.length]!, method, path, body, headers);
    }, () => this.log);
    assert.ok(reply.status < 300 || (harmless && reply.body.code === harmless), `${method} ${path}: ${JSON.stringify(reply.body)}`);
    return reply.body;
  }

  async #recovered(which: number[]): Promise<void> {
    for (const node of which) {
      await until(async () => (await this.#ask(node, 'GET', '/keys?key=ready'))?.status === 200, () => this.log);
      this.#failed.delete(node);
    }
  }

  async #ask(node: number, method: string, path: string, body?: object, headers?: Record<string, string>) {
    const [ca, cert, key] = Object.values(this.#tls).map(file => readFileSync(file));
    try {
      const options = { method, headers, ca, cert, key, auth: 'root:root', signal: AbortSignal.timeout(10_000) };
      const sent = request(`https://${this.host}:${this.port(node)}${path}`, options).on('error', () => {});
      const [response] = await once(sent.end(body && JSON.stringify(body)), 'response') as [IncomingMessage];
      const reply = { status: response.statusCode!, body: await json(response) as Json };
      return reply.status < 500 ? reply : undefined;
    } catch {
      return undefined;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map(each => each[Symbol.asyncDispose]()));
    this.#peerProxies.forEach(proxy => proxy[Symbol.dispose]());
  }
}
