// Requests to the node that served this page, with the token of the signed-in user. No cookies are used, so no other site can send them.

import { Connection } from './connection.js';

/**
 * @typedef {Record<string, string | number | boolean | null | undefined>} Query
 * @typedef {{ from: string, to?: string, is_prefix: boolean }} Permission Its bounds are base64.
 * @typedef {{ may_write: boolean, request_bytes: number, ranges?: Permission[], writable?: Permission[] }} Caller
 *   Without ranges, all keys may be read and written.
 * @typedef {{ revision: number, create_revision: number, version: number, lease: string }} KeyBody `field` reads its key and value.
 * @typedef {{ revision: number, time?: string, user?: string, type: string, kv: KeyBody, previous?: KeyBody, owner?: string }}
 *   ChangeBody
 *
 * @typedef {object} Request
 * @property {Query} [query]
 * @property {unknown} [json]
 * @property {BodyInit} [body]
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 * @property {number} [patienceMillis] How long the node may be silent.
 * @property {string | null} [bearer] Another token than that of the session.
 * @property {boolean} [isRepeatable] Whether the node can recognize a repeat of this write, and give it the first result.
 * @property {(bytes: number) => void} [onProgress]
 * @property {boolean} [isRead] Whether it changes nothing, although its method is not GET.
 */

const patienceMillisDefault = 20_000;
const statusPatienceMillis = 5000;

// A response that takes longer is a transfer, behind which others may have to wait.
const transferMillis = 1000;

// So is a value in a watch, if it arrives in parts of this size.
const transferBytes = 1000;

// A browser does not tell how far an upload has come, so it gets the time that a link of 16 kbit/s needs.
const uploadBytesPerMilli = 2;

// The date of a response has whole seconds, and is renewed once a second.
const dateErrorMillis = 3000;

// Later, an equal write is meant as a new one.
const repeatMillis = 10 * 60_000;

const root = new URL('..', import.meta.url);
// A proxy may serve several clusters at one origin.
export const tokenName = `lutra-token${root.pathname.slice(0, -1)}`;
/** @type {(() => void)[]} */
const listeners = [];
/** @type {Set<() => void>} Each restarts the timeout of a request. */
const timeouts = new Set();
/** @type {{ request: string, key: string, time: number } | undefined} The last repeatable write, if its outcome is unknown. */
let unconfirmed;

let clockSkewMillis = 0;

/** The time on the node's clock, by which the history is dated. */
export const nodeTime = () => Date.now() + clockSkewMillis;

/** An answer that is an error, with the text that the node gave. */
export class Problem extends Error {
  mayBeApplied = false;

  /**
   * @param {number} status
   * @param {{ detail?: string, title?: string, code?: string } | null} body
   */
  constructor(status, body) {
    super(body?.detail ?? body?.title ?? `The node returned HTTP status ${status}.`);
    this.status = status;
    this.code = body?.code;
  }
}

/** A request without a whole answer. */
export class NoAnswer extends Error {
  mayBeApplied = false;
}

/** @type {(fault: unknown, ...codes: string[]) => boolean} */
export const isProblem = (fault, ...codes) => fault instanceof Problem && codes.includes(fault.code ?? '');

export const token = {
  get: () => sessionStorage.getItem(tokenName),
  /** @param {string | null} value */
  set(value) {
    if (value)
      sessionStorage.setItem(tokenName, value);
    else
      sessionStorage.removeItem(tokenName);
  },
};

/** @param {() => void} listener Called when the node no longer accepts the token. */
export const onSignedOut = listener => listeners.push(listener);

export const connection = new Connection({
  status: () => call('GET', 'status', { patienceMillis: statusPatienceMillis }),
  async watch(query, signal, onMessage) {
    const { body } = await stream('GET', 'watch', { query, signal });
    await body?.pipeTo(new WritableStream({
      write(part) {
        if (part.length >= transferBytes)
          timeouts.forEach(restart => restart());
        onMessage();
      },
    }));
  },
});

/**
 * Begins a response that may take any time.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 */
async function stream(method, path, { query = {}, body, headers = {}, signal, bearer = token.get() }) {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== null)
      url.searchParams.set(name, String(value));
  }
  if (bearer)
    headers = { ...headers, Authorization: `Bearer ${bearer}` };
  if (typeof body === 'string')
    headers = { ...headers, 'Content-Type': 'application/json' };
  const answer = await fetch(url, { method, headers, signal, body, cache: 'no-store' });
  const skew = Date.parse(answer.headers.get('Date') ?? '') - Date.now();
  clockSkewMillis = Math.abs(skew) > dateErrorMillis ? skew : 0;
  if (answer.ok)
    return answer;
  const problem = await answer.json().catch(() => null);
  if (answer.status === 401 && bearer && bearer === token.get() && path !== 'auth/login') {
    token.set(null);
    listeners.forEach(listener => listener());
  }
  throw new Problem(answer.status, problem);
}

/**
 * Reads a whole response, however long that takes while bytes arrive.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 */
export async function receive(method, path, request = {}) {
  const silence = new AbortController();
  const patience = request.patienceMillis ?? patienceMillisDefault;
  const uploadBytes = request.body instanceof Blob ? request.body.size : String(request.body ?? '').length;
  let uploadedAt = Date.now() + uploadBytes / uploadBytesPerMilli;
  let timer = 0;
  const restart = () => {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), patience + Math.max(0, uploadedAt - Date.now()));
  };
  timeouts.add(restart);
  restart();
  try {
    const signal = request.signal ? AbortSignal.any([request.signal, silence.signal]) : silence.signal;
    const { body, headers } = await stream(method, path, { ...request, signal });
    uploadedAt = Date.now();
    restart();
    const parts = [];
    let bytes = 0;
    const reader = body?.getReader();
    for (let part; (part = (await reader?.read())?.value);) {
      parts.push(part);
      bytes += part.length;
      request.onProgress?.(bytes);
      (Date.now() - uploadedAt > transferMillis ? timeouts : [restart]).forEach(each => each());
    }
    return { parts, headers };
  } catch (fault) {
    if (fault instanceof Problem || request.signal?.aborted)
      throw fault;
    throw new NoAnswer(silence.signal.aborted ? 'The node did not respond in time.' : 'The request to this node failed.', { cause: fault });
  } finally {
    timeouts.delete(restart);
    clearTimeout(timer);
  }
}

/**
 * Returns the text of a response. The error of a write says whether it may have been applied.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 */
export async function send(method, path, { json, body = JSON.stringify(json), ...request } = {}) {
  const isWrite = method !== 'GET' && !request.isRead && !request.query?.dry_run;
  const write = request.isRepeatable ? identify(JSON.stringify([method, path, request.query, request.headers, body])) : undefined;
  try {
    const { parts, headers } = await receive(method, path, {
      ...request, body, headers: write ? { ...request.headers, 'Idempotency-Key': write.key } : request.headers,
    });
    unconfirmed = write ? undefined : unconfirmed;
    const decoder = new TextDecoder();
    return { text: parts.map(part => decoder.decode(part, { stream: true })).join(''), headers };
  } catch (fault) {
    if (isWrite && (fault instanceof NoAnswer || (fault instanceof Problem && [500, 502, 504].includes(fault.status)))) {
      fault.mayBeApplied = true;
      fault.message += ' The change may have been applied.';
      unconfirmed = write ?? unconfirmed;
    }
    throw fault;
  }
}

/**
 * Gives a write its idempotency key. Even the first attempt needs one, because a browser repeats a request whose connection breaks.
 * @param {string} request
 */
const identify = request => unconfirmed?.request === request && Date.now() - unconfirmed.time < repeatMillis
  ? unconfirmed : { request, key: crypto.getRandomValues(new Uint32Array(4)).join('-'), time: Date.now() };

/**
 * Returns the JSON of a response. Lease ids have more digits than a number of JavaScript, so they become texts. The pattern cannot match
 * within a JSON string, where a quote is always escaped.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 * @returns {Promise<any>}
 */
export async function call(method, path, request) {
  const { text } = await send(method, path, request);
  return JSON.parse(text.replace(/"lease":(-?\d+)/g, '"lease":"$1"'));
}

/** @type {(path: string, query?: Query, signal?: AbortSignal) => Promise<any>} */
export const get = (path, query, signal) => call('GET', path, { query, signal });

/** @type {(method: string, path: string, json?: unknown, query?: Query) => Promise<any>} */
export const change = (method, path, json, query) => call(method, path, { json, query });

/** @type {(json: unknown) => Promise<any>} A transaction that returns no values, which the node could not keep for a repeat. */
export const transact = json => call('POST', 'txn', { json, isRepeatable: true });
