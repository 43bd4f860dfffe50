import { isDeepStrictEqual } from 'node:util';
import { Refused, type Reporter } from './errors.ts';
import type { Batch } from './model.ts';
import { sleep, type Transport } from './transport.ts';
import { watch } from './watch.ts';

const retryMillis = 5000;

/** The keys under a prefix as nested objects. Its shape is up to the store, so the parser must check it. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Document = Record<string, any>;

/** A value that follows the keys under a prefix. `for await` yields it now, and the newest one after each change. */
export interface View<T> extends AsyncIterable<T>, AsyncDisposable {
  /** The last good value. Reading it makes no request. */
  readonly current: T;
  /** Why `current` may be out of date: an outage, a refusal, or the parser's error. */
  readonly error: Error | undefined;
  close(): Promise<void>;
}

/** @internal */
abstract class PrefixView<T> implements View<T> {
  current!: T;
  protected readonly transport: Transport;
  protected readonly prefix: string;
  protected readonly rejection: Reporter;
  // How many values there have been. Until the first, an error ends the view.
  protected count = 0;
  readonly #failure: Reporter;
  readonly #stop = new AbortController();
  #changed = Promise.withResolvers<void>();
  #following: Promise<void> | undefined;
  #hasEnded = false;

  constructor(transport: Transport, prefix: string) {
    if (!prefix) throw new TypeError('The prefix must not be empty.');
    this.transport = transport;
    this.prefix = prefix.endsWith('/') ? prefix : `${prefix}/`;
    this.#failure = transport.reporter();
    this.rejection = transport.reporter();
  }

  get error(): Error | undefined {
    return this.#failure.error ?? this.rejection.error;
  }

  async open(): Promise<this> {
    this.#following = this.#follow(AbortSignal.any([this.#stop.signal, this.transport.closed])).catch((error: unknown) => {
      this.#hasEnded = true;
      if (this.count === 0) this.#changed.reject(error);
      else this.#changed.resolve();
    });
    await this.#changed.promise;
    return this;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T> {
    for (let seen = 0; !this.#hasEnded;) {
      if (seen === this.count) {
        await this.#changed.promise;
      } else {
        seen = this.count;
        yield this.current;
      }
    }
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#following;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  protected abstract apply(batch: Batch): Promise<void> | void;

  protected publish(value: T): void {
    this.current = value;
    this.count++;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async #follow(signal: AbortSignal): Promise<never> {
    while (true) {
      try {
        const batches = watch(this.transport, this.prefix, { mustStart: this.count === 0, outages: this.#failure, signal });
        for await (const batch of batches) await this.apply(batch);
      } catch (error) {
        if (this.count === 0 || signal.aborted) throw error;
        this.#failure.report(error, `${this.prefix} keeps its last value`);
        await sleep(retryMillis, signal);
      }
    }
  }
}

/** @internal */
export class Instances extends PrefixView<ReadonlyMap<string, string>> {
  protected apply({ reset, changes }: Batch): void {
    const instances = new Map(reset ? [] : this.current);
    for (const { key, entry } of changes) {
      const name = key.slice(this.prefix.length);
      if (entry && name) instances.set(name, Buffer.from(entry.bytes).toString());
      else instances.delete(name);
    }
    if (!isDeepStrictEqual(instances, this.current)) this.publish(instances);
  }
}

/** @internal The node maps the keys to a document, so that all languages get the same one. The watch only says when to read it. */
export class Settings<T> extends PrefixView<T> {
  readonly #parse: (document: Document) => T | Promise<T>;
  readonly #path: string;
  // The newest document that was read, in JSON, and the store's revision then.
  #newest = '';
  #readAt = 0;
  // The document of `current`, in JSON.
  #accepted = '';

  constructor(transport: Transport, prefix: string, parse: (document: Document) => T | Promise<T>, typed: boolean) {
    super(transport, prefix);
    this.#parse = parse;
    this.#path = `/config/?prefix=${encodeURIComponent(this.prefix)}&typed=${typed}`;
  }

  protected async apply({ reset, revision }: Batch): Promise<void> {
    if (reset || revision > this.#readAt) await this.#readNewest();
    if (!this.rejection.error || reset || revision >= this.#readAt) return;

    // The read has skipped this version, which may be the last good one.
    try {
      await this.#offer(await this.transport.read<Document>(`${this.#path}&revision=${revision}`)).catch(() => {});
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
    }
  }

  async #readNewest(): Promise<void> {
    const { body, headers } = await this.transport.readWithHeaders<Document>(this.#path);
    this.#readAt = Number(headers['lutra-revision']);
    const text = JSON.stringify(body);
    if (text === this.#newest) return;
    try {
      await this.#offer(body);
      this.rejection.clear();
    } catch (error) {
      if (this.count === 0) throw error;
      this.rejection.report(error, `the parser has rejected the settings under ${this.prefix}, so the last good ones stay`);
    }
    this.#newest = text;
  }

  async #offer(document: Document): Promise<void> {
    const text = JSON.stringify(document);
    if (text === this.#accepted) return;
    this.publish(await this.#parse(document));
    this.#accepted = text;
  }
}
