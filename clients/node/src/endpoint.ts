import type { IncomingHttpHeaders } from 'node:http';
import type { SecureContext } from 'node:tls';
import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { Pool, type Dispatcher } from 'undici';
import { asError, Conflict, LutraError, Refused } from './errors.ts';

export interface Request {
  method: string;
  path: string;
  body?: string;
  headers: Record<string, string>;
}

export interface Reply<T> {
  body: T;
  headers: IncomingHttpHeaders;
}

/** One node could not serve a request, and another may. */
export class NodeFailure extends Error {
  readonly mayHaveApplied: boolean;
  readonly isUntrusted: boolean;

  constructor(message: string, mayHaveApplied = false, isUntrusted = false) {
    super(message);
    this.mayHaveApplied = mayHaveApplied;
    this.isUntrusted = isUntrusted;
  }
}

// The codes with which Node.js refuses a server's certificate.
const untrusted = new Set([
  'CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID', 'CERT_SIGNATURE_FAILURE', 'DEPTH_ZERO_SELF_SIGNED_CERT', 'ERR_TLS_CERT_ALTNAME_INVALID',
  'SELF_SIGNED_CERT_IN_CHAIN', 'UNABLE_TO_GET_ISSUER_CERT', 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** The connections to one node. */
export class Endpoint {
  readonly name: string;
  readonly #base: string;
  readonly #pool: Pool;

  constructor(url: URL, secureContext: SecureContext | undefined) {
    this.#base = url.pathname.replace(/\/$/, '');
    this.name = url.origin + this.#base;
    // With HTTP/1.1, a slow reader or an abandoned request affects only its own connection.
    this.#pool = new Pool(url.origin, { allowH2: false, headersTimeout: 0, bodyTimeout: 0, connect: { secureContext } });
  }

  /** One attempt. Rejects with NodeFailure or Refused. */
  send<T>({ method, path, body, headers }: Request, millis: number): Promise<Reply<T>> {
    return new Promise((resolve, reject) => {
      let started: Dispatcher.DispatchController | undefined;
      let failure: NodeFailure | undefined;
      let status = 0;
      let received: IncomingHttpHeaders = {};
      const chunks: Buffer[] = [];
      const fail = (error: Error & { code?: string }) => {
        clearTimeout(timer);
        reject(failure ??= new NodeFailure(describe(error), started !== undefined, untrusted.has(error.code ?? '')));
      };
      const timer = setTimeout(() => {
        fail(new Error('no response'));
        started?.abort(failure!);
      }, millis);
      this.#pool.dispatch({ method, path: this.#base + path, body, headers }, {
        // A request that has been reported as not applied must never be sent.
        onRequestStart: controller => failure ? controller.abort(failure) : void (started = controller),
        onResponseStart: (_, code, fields) => { [status, received] = [code, fields]; },
        onResponseData: (_, chunk) => { chunks.push(chunk); },
        onResponseError: (_, error) => fail(error),
        onResponseEnd: () => {
          clearTimeout(timer);
          try {
            const text = Buffer.concat(chunks).toString();
            if (status >= 300) reject(errorOf(status, text));
            else resolve({ body: JSON.parse(text) as T, headers: received });
          } catch (error) {
            fail(asError(error));
          }
        },
      });
    });
  }

  /** Yields Server-Sent Events. It ends only with NodeFailure or Refused. Silence counts only while the caller waits. */
  async *stream<T>(path: string, headers: Record<string, string>, silenceMillis: number, stop: AbortSignal): AsyncGenerator<T> {
    const ended = new AbortController();
    const signal = AbortSignal.any([stop, ended.signal]);
    const expect = () => setTimeout(() => ended.abort(new Error('no response')), silenceMillis);
    let timer = expect();
    try {
      const response = await abortable(this.#pool.request({ method: 'GET', path: this.#base + path, headers, signal }), signal);
      if (response.statusCode !== 200) throw errorOf(response.statusCode, await response.body.text());
      const messages: EventSourceMessage[] = [];
      const parser = createParser({ onEvent: message => messages.push(message) });
      const decoder = new TextDecoder();
      for await (const chunk of response.body) {
        clearTimeout(timer);
        parser.feed(decoder.decode(chunk as Buffer, { stream: true }));
        for (const { event, data } of messages.splice(0)) {
          const message = JSON.parse(data) as unknown;
          if (event === 'error') throw errorOf((message as { status: number }).status, data);
          yield message as T;
        }
        timer = expect();
      }
      throw new Error('the stream has ended');
    } catch (error) {
      throw error instanceof Refused ? error : new NodeFailure(`${this.name}: ${describe(asError(error))}`);
    } finally {
      clearTimeout(timer);
      ended.abort();
    }
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }
}

/** Stops waiting when the signal is aborted. The work goes on. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

function errorOf(status: number, text: string): NodeFailure | LutraError {
  let [code, message] = ['http_error', `HTTP status ${status}`];
  try {
    const problem = JSON.parse(text) as { code?: string; title: string; detail?: string };
    if (problem.code) [code, message] = [problem.code, problem.detail ?? problem.title];
  } catch {
    // The response is from a proxy, or another kind of server.
  }
  if ([500, 502, 503, 504].includes(status)) return new NodeFailure(message, status !== 503 || code === 'http_error');
  return new (code === 'compare_failed' ? Conflict : Refused)(message, code, status);
}

function describe(error: Error & { code?: string }): string {
  return error.message.trim() || error.code || error.name;
}
