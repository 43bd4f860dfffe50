import { hasCode, type Reporter } from './errors.ts';
import { encodeValue } from './model.ts';
import { parameter, sleep, type Transport } from './transport.ts';

const leaveSeconds = 3;

/** A key that exists until this is closed, or for its time to live after the program has died. */
export interface Registration extends AsyncDisposable {
  /** Why the last renewal has failed. */
  readonly error: Error | undefined;
  /** Removes the key, unless a successor has taken it over. If that fails, the error is reported and the key expires. */
  close(): Promise<void>;
}

/** @internal */
export class LeasedKey implements Registration {
  readonly #transport: Transport;
  readonly #put: { key: string };
  readonly #ttl: number;
  readonly #registry: Set<Registration>;
  readonly #failure: Reporter;
  readonly #stop = new AbortController();
  #closing: Promise<void> | undefined;
  // 0 while there is none.
  #lease = 0;

  constructor(transport: Transport, key: string, value: string, ttl: number, registry: Set<Registration>) {
    this.#transport = transport;
    this.#put = { key, ...encodeValue(value) };
    this.#ttl = ttl;
    this.#registry = registry;
    this.#failure = transport.reporter();
  }

  get error(): Error | undefined {
    return this.#failure.error;
  }

  async open(): Promise<this> {
    try {
      await this.#write(false);
    } catch (error) {
      await this.close();
      throw error;
    }
    this.#registry.add(this);
    void this.#keep(AbortSignal.any([this.#stop.signal, this.#transport.closed]));
    return this;
  }

  close(): Promise<void> {
    this.#stop.abort();
    return this.#closing ??= this.#revoke().finally(() => this.#registry.delete(this));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #keep(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await sleep(this.#ttl * 1000 / 5, signal);
        await this.#renew();
        this.#failure.clear();
      } catch (error) {
        if (!signal.aborted) this.#failure.report(error, `the registration ${this.#put.key} was not renewed`);
      }
    }
  }

  async #renew(): Promise<void> {
    try {
      if (this.#lease) await this.#transport.renew(this.#lease, this.#ttl);
    } catch (error) {
      if (!hasCode(error, 'lease_not_found')) throw error;
      this.#lease = 0;
    }
    // A key that a successor has taken over is left to it.
    const { count } = await this.#transport.read<{ count: number }>(`/keys?count_only&${parameter('key', this.#put.key)}`);
    if (count === 0) await this.#write(true);
  }

  async #write(onlyIfMissing: boolean): Promise<void> {
    this.#lease ||= (await this.#transport.write<{ lease: number }>('POST', '/leases', { ttl: this.#ttl })).lease;
    this.#stop.signal.throwIfAborted(); // `close` may have missed this lease.
    const compare = onlyIfMissing ? [{ key: this.#put.key, version: 0 }] : [];
    await this.#transport.write('POST', '/txn', { compare, then: [{ put: { ...this.#put, lease: this.#lease } }] });
  }

  async #revoke(): Promise<void> {
    try {
      if (this.#lease) await this.#transport.revoke(this.#lease, leaveSeconds);
    } catch (error) {
      this.#failure.report(error, `the registration ${this.#put.key} stays until it expires`);
    }
  }
}
