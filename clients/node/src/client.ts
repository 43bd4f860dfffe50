import { configure, refuseUnknown, type Options } from './config.ts';
import { Closed, Conflict, hasCode } from './errors.ts';
import { acquire, type Lock } from './locks.ts';
import { decodeTransaction, encodeTransaction, encodeValue, StoredEntry } from './model.ts';
import type { Batch, Entry, KeyJson, Transaction, TransactionJson, TransactionResult, Value } from './model.ts';
import { LeasedKey, type Registration } from './registration.ts';
import { backoff, parameter, sleep, Transport } from './transport.ts';
import { Instances, Settings, type Document, type View } from './views.ts';
import { watch } from './watch.ts';

export interface PutOptions {
  /** Deletes the key after this many seconds. */
  ttl?: number;
  /** Rejects with Conflict unless the key has this revision, where 0 stands for a missing key. */
  ifRevision?: number;
}

export interface WatchOptions {
  /** Begins after this revision, instead of with the present keys. */
  after?: number;
  /** Watches one key, instead of a prefix. */
  exact?: boolean;
  /** Ends the watch with the signal's reason. */
  signal?: AbortSignal;
}

export interface LockOptions {
  /** In seconds. The default is 30. */
  ttl?: number;
  /** Rejects with LockBusy after this many seconds. By default there is no limit. */
  wait?: number;
  /** Names the holder. The default is HOST:PID. */
  value?: string;
  /** Ends the wait. */
  signal?: AbortSignal;
}

interface Page {
  revision: number;
  keys: KeyJson[];
  more: boolean;
  next?: string;
  next_base64?: string;
}

/** A client of a cluster. It connects when it is first used. Its watches, views, locks and registrations keep the process alive. */
export class Client implements AsyncDisposable {
  readonly #transport: Transport;
  readonly #registrations = new Set<Registration>();
  readonly #lockWaits = new Set<Promise<Lock>>();
  // It aborts while the transport is still open, so that a waiter can leave the queue of its lock.
  readonly #closing = new AbortController();

  constructor(options: Options = {}) {
    this.#transport = new Transport(configure(options));
  }

  /** Resolves to null if the key does not exist. */
  async get(key: string): Promise<Entry | null> {
    try {
      return new StoredEntry(await this.#transport.read<KeyJson>(`/key?${parameter('key', key)}`));
    } catch (error) {
      if (hasCode(error, 'key_not_found')) return null;
      throw error;
    }
  }

  /** Resolves to the new revision. */
  async put(key: string, value: Value, options: PutOptions = {}): Promise<number> {
    refuseUnknown(options, 'ttl', 'ifRevision');
    return this.#put(key, value, options.ttl === undefined ? '' : `&ttl=${checkTtl(options.ttl, 1)}`, options.ifRevision);
  }

  /** Resolves to whether the key existed. */
  async delete(key: string, options: Pick<PutOptions, 'ifRevision'> = {}): Promise<boolean> {
    refuseUnknown(options, 'ifRevision');
    const path = `/key?${parameter('key', key)}`;
    return (await this.#transport.write<{ deleted: number }>('DELETE', path, undefined, condition(options.ifRevision))).deleted > 0;
  }

  /** Resolves to the number of deleted keys. */
  async deletePrefix(prefix: string): Promise<number> {
    return (await this.#transport.write<{ deleted: number }>('DELETE', `/keys?${parameter('prefix', prefix)}`)).deleted;
  }

  /** Yields the keys with a prefix in order, all as of one revision. */
  async *list(prefix: string, options: { pageSize?: number } = {}): AsyncGenerator<Entry, void> {
    refuseUnknown(options, 'pageSize');
    const path = `/keys?${parameter('prefix', prefix)}&limit=${Number(options.pageSize ?? 500)}`;
    let page = await this.#transport.read<Page>(path);
    const { revision } = page;
    while (true) {
      for (const kv of page.keys) yield new StoredEntry(kv);
      if (!page.more) return;
      const after = page.next_base64 ? `after_base64=${encodeURIComponent(page.next_base64)}` : parameter('after', page.next!);
      page = await this.#transport.read<Page>(`${path}&revision=${revision}&${after}`);
    }
  }

  /** Atomically runs `then` if every compare holds, and otherwise `else`. */
  async transaction(transaction: Transaction): Promise<TransactionResult> {
    const body = encodeTransaction(transaction);
    const onlyReads = [...transaction.then ?? [], ...transaction.else ?? []].every(operation => 'get' in operation);
    const reply: Promise<TransactionJson> = onlyReads ? this.#transport.read('/txn', body) : this.#transport.write('POST', '/txn', body);
    return decodeTransaction(await reply);
  }

  /** Replaces the value by `change(value)` and resolves to that. After a conflict, `change` is called again. A time to live stays. */
  async update<V extends Value>(key: string, change: (value: string | null) => V | Promise<V>): Promise<V> {
    for (let conflicts = 0; ; conflicts++) {
      const entry = await this.get(key);
      const value = await change(entry && entry.value);
      try {
        await this.#put(key, value, entry ? '&ignore_lease' : '', entry?.revision ?? 0);
        return value;
      } catch (error) {
        if (!(error instanceof Conflict)) throw error;
      }
      await sleep(backoff(conflicts) / 5, this.#transport.closed);
    }
  }

  /** Yields the present keys as a reset, and then every change once. It ends when the client is closed. */
  async *watch(prefix: string, options: WatchOptions = {}): AsyncGenerator<Batch, void> {
    refuseUnknown(options, 'after', 'exact', 'signal');
    if (options.after !== undefined) checkRevision(options.after);
    this.#transport.closed.throwIfAborted();
    try {
      const plan = { ...options, mustStart: true, outages: this.#transport.reporter(), signal: this.#orClosed(options.signal) };
      yield* watch(this.#transport, prefix, plan);
    } catch (error) {
      if (!(error instanceof Closed)) throw error;
    }
  }

  /** Follows a prefix as a document, and keeps the last version for which `parse` did not throw. The first must be good. */
  async settings<T>(prefix: string, parse: (document: Document) => T | Promise<T>, options: { typed?: boolean } = {}): Promise<View<T>> {
    refuseUnknown(options, 'typed');
    return new Settings(this.#transport, prefix, parse, Boolean(options.typed)).open();
  }

  /** Follows the registrations under a prefix, as a map from the rest of each key to its value. */
  async instances(prefix: string): Promise<View<ReadonlyMap<string, string>>> {
    return new Instances(this.#transport, prefix).open();
  }

  /** Writes the key, and keeps it there until the registration or the client is closed. `ttl` is 10 seconds by default. */
  async register(key: string, value: string, options: { ttl?: number } = {}): Promise<Registration> {
    refuseUnknown(options, 'ttl');
    return new LeasedKey(this.#transport, key, value, checkTtl(options.ttl ?? 10, 2), this.#registrations).open();
  }

  /** Waits for a lock. Pass its `signal` to the work that it protects. */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    refuseUnknown(options, 'ttl', 'wait', 'value', 'signal');
    const { ttl = 30, wait = Infinity, value, signal } = options;
    const turn = acquire(this.#transport, name, checkTtl(ttl, 2), wait, value, this.#orClosed(signal));
    this.#lockWaits.add(turn);
    return turn.finally(() => this.#lockWaits.delete(turn));
  }

  /** Removes the registrations, and ends all else. A lock that is still held signals its loss, and expires. */
  async close(): Promise<void> {
    this.#closing.abort(new Closed());
    await Promise.all([Promise.allSettled(this.#lockWaits), ...[...this.#registrations].map(registration => registration.close())]);
    await this.#transport.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #put(key: string, value: Value, query: string, ifRevision: number | undefined): Promise<number> {
    const path = `/key?${parameter('key', key)}${query}`;
    return (await this.#transport.write<{ revision: number }>('PUT', path, encodeValue(value), condition(ifRevision))).revision;
  }

  #orClosed(signal: AbortSignal | undefined): AbortSignal {
    return AbortSignal.any(signal ? [signal, this.#closing.signal] : [this.#closing.signal]);
  }
}

function checkTtl(ttl: number, least: number): number {
  if (!Number.isSafeInteger(ttl) || ttl < least) throw new RangeError(`ttl must be a whole number of seconds, and at least ${least}.`);
  return ttl;
}

function checkRevision(revision: number): void {
  if (!Number.isSafeInteger(revision) || revision < 0) throw new RangeError('A revision must be a whole number, and at least 0.');
}

function condition(revision: number | undefined): Record<string, string> | undefined {
  if (revision === undefined) return undefined;
  checkRevision(revision);
  return revision ? { 'if-match': `"${revision}"` } : { 'if-none-match': '*' };
}
