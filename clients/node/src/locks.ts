import { hostname } from 'node:os';
import { abortable } from './endpoint.ts';
import { asError, Closed, hasCode, LockBusy, LockLost, Unavailable, UnknownOutcome, type Reporter } from './errors.ts';
import { encodeValue, type Compare } from './model.ts';
import { after, sleep, timerMillis, type Transport } from './transport.ts';
import { untilDeleted } from './watch.ts';

// The parts of the time to live after which a lock is renewed, and given up. The rest is the holder's time to stop.
const renewAfter = 0.1;
const lostAfter = 0.75;
const releaseSeconds = 5;

/** A lock that is held. */
export interface Lock extends AsyncDisposable {
  /** The fencing token, which grows with every holder. */
  readonly token: number;
  /** Makes a transaction succeed only while the lock is held. */
  readonly guard: Compare;
  /** Aborts with LockLost a quarter of the time to live before the lock can expire, or when it is taken away or released. */
  readonly signal: AbortSignal;
  /** It consults the clock, as `signal` does, so it is right even if the process was paused or the event loop blocked. */
  readonly held: boolean;
  /** If the store cannot be reached, the error is reported and the lock expires. */
  release(): Promise<void>;
}

interface Queue {
  holder: { key: string; value?: string } | null;
  waiters: { key: string }[];
}

/** A key in the queue of a lock, with a lease that renews itself. The oldest such key holds the lock. */
class Claim implements Lock {
  token = 0;
  readonly #transport: Transport;
  readonly #name: string;
  readonly #key: string;
  readonly #lease: number;
  readonly #ttl: number;
  readonly #loss = new AbortController();
  // When the last successful renewal was sent, which is before the leader began to count.
  #renewedAt: number;
  #expiry: NodeJS.Timeout | undefined;
  #isHolder = false;
  #releasing: Promise<void> | undefined;

  constructor(transport: Transport, name: string, lease: number, ttl: number, askedAt: number) {
    this.#transport = transport;
    this.#name = name;
    this.#key = `${name}/${lease.toString(16)}`;
    this.#lease = lease;
    this.#ttl = ttl;
    this.#renewedAt = askedAt;
    const onClose = () => this.#end('is no longer renewed, because the client is closed');
    transport.closed.addEventListener('abort', onClose, { signal: this.#loss.signal });
    this.#awaitExpiry();
    this.#renew().catch((error: unknown) => this.#lose('could not be renewed', error));
  }

  get guard(): Compare {
    return { key: this.#key, createRevision: this.token };
  }

  get signal(): AbortSignal {
    if (this.#millisLeft() <= 0) this.#lose('was not renewed in time');
    return this.#loss.signal;
  }

  get held(): boolean {
    return !this.signal.aborted;
  }

  /** Joins the queue, and waits until this claim is the first. */
  async hold(value: string, deadline: number, outages: Reporter, stop: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([stop, this.signal]);
    const join = { then: [{ put: { key: this.#key, lease: this.#lease, ...encodeValue(value) } }] };
    this.token = (await abortable(this.#transport.write<{ revision: number }>('POST', '/txn', join), signal)).revision;
    while (true) {
      // Only the node tells the entries from other keys under the name.
      const { holder, waiters } = await abortable(this.#transport.read<Queue>(`/locks/${encodeURIComponent(this.#name)}`), signal);
      const queue = [holder, ...waiters].map(entry => entry?.key);
      const place = queue.indexOf(this.#key);
      if (place < 0) throw new LockLost(`The key ${this.#key} was deleted.`);
      this.signal.throwIfAborted();
      outages.clear();
      if (place === 0) break;
      if (performance.now() >= deadline) throw new LockBusy(`The lock ${this.#name} is held by ${JSON.stringify(holder?.value)}.`);
      await this.#awaitTurn(queue[place - 1]!, deadline, outages, signal);
    }
    this.#isHolder = true;
    untilDeleted(this.#transport, this.#key, this.token, this.#transport.reporter(), this.signal)
      .then(() => this.#lose('was taken away'), (error: unknown) => this.#lose('can no longer be watched', error));
  }

  release(): Promise<void> {
    this.#end('was released');
    return this.#releasing ??= this.#transport.revoke(this.#lease, releaseSeconds).catch((error: unknown) => {
      if (!(error instanceof Closed)) this.#transport.reporter().report(error, `the key ${this.#key} stays until it expires`);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #awaitTurn(ahead: string, deadline: number, outages: Reporter, signal: AbortSignal): Promise<void> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), timerMillis(deadline - performance.now()));
    try {
      await untilDeleted(this.#transport, ahead, this.token, outages, AbortSignal.any([signal, late.signal]));
    } catch (error) {
      if (!late.signal.aborted) throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  #millisLeft(): number {
    return this.#renewedAt + this.#ttl * 1000 * lostAfter - performance.now();
  }

  #awaitExpiry(): void {
    if (this.held) this.#expiry = setTimeout(() => this.#awaitExpiry(), timerMillis(this.#millisLeft()));
  }

  async #renew(): Promise<void> {
    while (this.held) {
      await sleep(this.#renewedAt + this.#ttl * 1000 * renewAfter - performance.now(), this.#loss.signal);
      const sentAt = performance.now();
      await this.#transport.renew(this.#lease, this.#ttl);
      if (this.held) this.#renewedAt = sentAt;
    }
  }

  // A holder that ignores its signal still leaves a trace.
  #lose(reason: string, cause?: unknown): void {
    if (this.#loss.signal.aborted) return;
    this.#end(reason, cause);
    if (this.#isHolder) this.#transport.reporter().report(this.#loss.signal.reason);
  }

  #end(reason: string, cause?: unknown): void {
    clearTimeout(this.#expiry);
    const message = `The lock ${this.#name} ${reason}.`;
    this.#loss.abort(cause ? new LockLost(`${message} ${asError(cause).message}`, { cause }) : new LockLost(message));
  }
}

/** @internal Waits for the lock, also through outages. A claim that is lost meanwhile joins the queue again. */
export async function acquire(
  transport: Transport, name: string, ttl: number, wait: number, value: string | undefined, signal: AbortSignal,
): Promise<Lock> {
  if (!name) throw new TypeError('The name of a lock must not be empty.');
  if (!(wait >= 0)) throw new RangeError('wait must be a number of seconds, and at least 0.');
  const deadline = after(wait);
  const outages = transport.reporter();
  while (true) {
    let claim: Claim | undefined;
    try {
      signal.throwIfAborted();
      const askedAt = performance.now();
      const { lease } = await abortable(transport.write<{ lease: number }>('POST', '/leases', { ttl }), signal);
      claim = new Claim(transport, name, lease, ttl, askedAt);
      await claim.hold(value ?? `${hostname()}:${process.pid}`, deadline, outages, signal);
      return claim;
    } catch (cause) {
      await claim?.release();
      signal.throwIfAborted();
      if (![Unavailable, UnknownOutcome, LockLost].some(kind => cause instanceof kind) && !hasCode(cause, 'lease_not_found')) throw cause;
      const outage = new Unavailable(`Cannot take the lock ${name}. ${asError(cause).message}`, { cause });
      if (performance.now() >= deadline) throw outage;
      outages.report(outage);
    }
  }
}
