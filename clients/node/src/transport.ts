import { exec } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Config } from './config.ts';
import { abortable, Endpoint, NodeFailure, type Reply, type Request } from './endpoint.ts';
import { asError, Closed, Conflict, hasCode, Refused, Reporter, Unavailable, UnknownOutcome } from './errors.ts';

const attemptMillis = 2000;
const concurrentCalls = 64;
const loginsPerCall = 2;
const tokenCommandMillis = 60_000;

interface CallOptions {
  firstAttemptMillis?: number;
  isLogin?: boolean;
}

/** Sends requests, logs in, and fails over. */
export class Transport {
  readonly config: Config;
  readonly #closing = new AbortController();
  readonly #endpoints: Endpoint[];
  #node = 0;
  // Undefined: a login is due. Empty: requests need no token.
  #token: string | undefined;
  #login: Promise<string> | undefined;
  #calls = 0;
  // The calls that wait for a slot, the oldest first.
  readonly #queue = new Set<() => void>();

  constructor(config: Config) {
    this.config = config;
    this.#endpoints = config.endpoints.map(url => new Endpoint(url, config.tls));
    setMaxListeners(0, this.closed);
  }

  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  reporter(): Reporter {
    return new Reporter(this.config.onError);
  }

  async close(): Promise<void> {
    this.#closing.abort(new Closed());
    await Promise.all(this.#endpoints.map(endpoint => endpoint.close()));
  }

  async read<T>(path: string, body?: object): Promise<T> {
    return (await this.#queued<T>(request(body ? 'POST' : 'GET', path, body))).body;
  }

  readWithHeaders<T>(path: string): Promise<Reply<T>> {
    return this.#queued(request('GET', path));
  }

  /** Applies the request at most once. */
  async write<T>(method: string, path: string, body?: object, headers?: Record<string, string>): Promise<T> {
    return (await this.#queued<T>(request(method, path, body, { 'idempotency-key': randomUUID(), ...headers }))).body;
  }

  /** Does not queue behind other calls, and leaves a silent node in time to try the others. */
  async renew(lease: number, ttl: number): Promise<void> {
    const firstAttemptMillis = Math.min(attemptMillis, ttl * 1000 / 5);
    await this.#call(request('POST', `/leases/${lease}/keepalive`), after(ttl), { firstAttemptMillis });
  }

  async revoke(lease: number, timeout: number): Promise<void> {
    try {
      await this.#call(request('DELETE', `/leases/${lease}`), after(Math.min(timeout, this.config.timeout)));
    } catch (error) {
      if (!hasCode(error, 'lease_not_found')) throw error;
    }
  }

  /** Yields the Server-Sent Events of the current node. It ends only with an error. */
  async *stream<T>(path: string, silenceMillis: number, signal: AbortSignal): AsyncGenerator<T> {
    const node = this.#node;
    try {
      yield* this.#endpoints[node]!.stream<T>(path, withToken({}, this.#token), silenceMillis, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof NodeFailure) this.#leave(node);
      throw error;
    }
  }

  async #queued<T>(sent: Request): Promise<Reply<T>> {
    const deadline = after(this.config.timeout);
    if (this.#calls++ >= concurrentCalls) await new Promise<void>(resolve => this.#queue.add(resolve));
    try {
      return await this.#call<T>(sent, deadline);
    } finally {
      this.#calls--;
      const [next] = this.#queue;
      if (next && this.#queue.delete(next)) next();
    }
  }

  async #call<T>(sent: Request, deadline: number, { firstAttemptMillis = attemptMillis, isLogin }: CallOptions = {}): Promise<Reply<T>> {
    const { user, tokenFile, tokenCommand } = this.config;
    const needsToken = !isLogin && Boolean(user || tokenFile || tokenCommand);
    const failures = new Map<Endpoint, NodeFailure>();
    const summary = () => [...failures].map(([endpoint, failure]) => `${endpoint.name}: ${failure.message}`).join('; ');
    let [attempts, logins, mayHaveApplied] = [0, 0, false];
    try {
      while (performance.now() < deadline) {
        this.closed.throwIfAborted();
        const token = needsToken ? this.#token ?? await this.#logIn(deadline) : undefined;
        const [node, rounds] = [this.#node, Math.floor(attempts / this.#endpoints.length)];
        const endpoint = this.#endpoints[node]!;
        try {
          // Every round allows twice the time, so that a slow cluster is not taken for a frozen one.
          const millis = Math.max(1, Math.min(deadline - performance.now(), firstAttemptMillis * 2 ** rounds));
          const reply = await endpoint.send<T>({ ...sent, headers: withToken(sent.headers, token) }, millis);
          if (reply.headers['lutra-degraded']) this.#leave(node);
          return reply;
        } catch (error) {
          if (error instanceof NodeFailure) {
            failures.set(endpoint, error);
            mayHaveApplied ||= error.mayHaveApplied;
            this.#leave(node);
            if (this.#endpoints.every(each => failures.get(each)?.isUntrusted))
              throw new Refused(`No node has a trusted certificate. ${summary()}`, 'untrusted_certificate');
            if (++attempts % this.#endpoints.length === 0)
              await sleep(Math.min(backoff(rounds), deadline - performance.now()), this.closed);
          } else {
            if (!(error instanceof Refused && error.status === 401 && needsToken)) throw error;
            if (this.#token === token) this.#token = undefined;
            if (++logins > loginsPerCall) throw error;
          }
        }
      }
      throw new Unavailable(`No node has served the request in time. ${summary()}`.trim());
    } catch (cause) {
      // Even a refusal says nothing about an earlier attempt.
      if (mayHaveApplied && 'idempotency-key' in sent.headers && !(cause instanceof Conflict))
        throw new UnknownOutcome(`The write may or may not have been applied. ${asError(cause).message}`, { cause });
      throw cause;
    }
  }

  async #logIn(deadline: number): Promise<string> {
    // The margin lets the login end first, because its error names the nodes.
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(new Unavailable('The login has not finished in time.')), deadline - performance.now() + 100);
    try {
      while (true) {
        this.#login ??= this.#fetchToken(deadline).then(token => this.#token = token).finally(() => { this.#login = undefined; });
        try {
          return await abortable(this.#login, late.signal);
        } catch (error) {
          // A call with an earlier deadline may have begun that login.
          if (!(error instanceof Unavailable) || performance.now() >= deadline) throw error;
        }
      }
    } finally {
      clearTimeout(timer);
    }
  }

  async #fetchToken(deadline: number): Promise<string> {
    const { user } = this.config;
    if (!user) return readToken(this.config, this.closed);
    const colon = user.indexOf(':');
    const login = request('POST', '/auth/login', { name: user.slice(0, colon), password: user.slice(colon + 1) });
    try {
      return (await this.#call<{ token: string }>(login, deadline, { isLogin: true })).body.token;
    } catch (error) {
      if (hasCode(error, 'auth_not_enabled')) return '';
      throw error;
    }
  }

  #leave(node: number): void {
    if (this.#node === node) this.#node = (node + 1) % this.#endpoints.length;
  }
}

/** A query parameter that no library or proxy will normalize. */
export function parameter(name: string, text: string): string {
  if (typeof text !== 'string' || !text.isWellFormed()) throw new TypeError(`A ${name} must be a well-formed string.`);
  return `${name}_base64=${Buffer.from(text).toString('base64url')}`;
}

/** In milliseconds. */
export function backoff(failures: number): number {
  return (0.5 + Math.random() / 2) * Math.min(500, 50 * 2 ** failures);
}

/** The value of `performance.now()` after some seconds. */
export function after(seconds: number): number {
  return performance.now() + seconds * 1000;
}

/** Rejects with the signal's own reason. */
export async function sleep(millis: number, signal: AbortSignal): Promise<void> {
  await delay(timerMillis(millis), undefined, { signal }).catch(() => signal.throwIfAborted());
}

/** Node.js would run a longer timer at once. */
export function timerMillis(millis: number): number {
  return Math.min(Math.max(1, Math.ceil(millis)), 2 ** 31 - 1);
}

function request(method: string, path: string, body?: object, headers?: Record<string, string>): Request {
  return { method, path, body: body && JSON.stringify(body), headers: { 'content-type': 'application/json', ...headers } };
}

function withToken(headers: Record<string, string>, token: string | undefined): Record<string, string> {
  return { 'lutra-require-leader': 'true', ...headers, ...token && { authorization: `Bearer ${token}` } };
}

async function readToken({ tokenFile, tokenCommand }: Config, signal: AbortSignal): Promise<string> {
  let token: string;
  try {
    if (tokenCommand) {
      const run = promisify(exec)(tokenCommand, { timeout: tokenCommandMillis, signal, env: { ...process.env, LUTRA_TOKEN_COMMAND: '' } });
      run.child.stdin?.end();
      run.child.stderr?.pipe(process.stderr);
      token = (await run).stdout.trim();
    } else {
      token = (await readFile(tokenFile ?? '', 'utf8')).trim();
    }
  } catch (error) {
    // The command may contain a secret.
    throw new Refused(tokenCommand ? 'The token command has failed.' : `Cannot read the token: ${asError(error).message}`, 'no_token');
  }
  if (!/^[ -~]+$/.test(token)) throw new Refused('The token must be one line of ASCII text.', 'no_token');
  return token;
}
