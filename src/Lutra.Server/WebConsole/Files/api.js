// Requests to the node that served this page, with the token of the signed-in user. No cookies are used, so no other site can send them.

import { Connection } from './connection.js';

/**
 * @typedef {Record<string, string | number | boolean | null | undefined>} Query
 * @typedef {{ from: string, to?: string, is_prefix: boolean }} Permission Its bounds are base64.
 * @typedef {{ may_write: boolean, request_bytes: number, ranges?: Permission[], writable?: Permission[] }} Caller
 *   Without ranges, all keys may be read and written.
 * @typedef {{ revision: number, create_revision: number, version: number, lease: string }} KeyBody `field` reads its key and value.
 * @typedef {{ revision: number, time?: string, user?: string, type: string, kv: KeyBody, previous?: KeyBody }} ChangeBody
 *
 * @typedef {object} Request
 * @property {Query} [query]
 * @property {unknown} [json]
 * @property {BodyInit} [body]
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 * @property {number} [deadlineMillis]
 * @property {boolean} [isRead] Whether it changes nothing, although its method is not GET.
 */

const requestDeadlineMillis = 20_000;
const statusDeadlineMillis = 5000;

const root = new URL('..', import.meta.url);
// A proxy may serve several clusters at one origin.
const tokenName = `lutra-token${root.pathname.slice(0, -1)}`;
/** @type {(() => void)[]} */
const listeners = [];

/** An answer that is an error, with the text that the node gave. */
export class Problem extends Error {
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
  status: () => call('GET', 'status', { deadlineMillis: statusDeadlineMillis }),
  async watch(query, signal, onMessage) {
    const { body } = await stream('GET', 'watch', { query, signal });
    await body?.pipeTo(new WritableStream({ write: onMessage }));
  },
});

/**
 * Begins a response that may take any time, such as a snapshot.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 */
export async function stream(method, path, { query = {}, json, body = JSON.stringify(json), headers = {}, signal } = {}) {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== null)
      url.searchParams.set(name, String(value));
  }
  const bearer = token.get();
  if (bearer)
    headers = { ...headers, Authorization: `Bearer ${bearer}` };
  if (typeof body === 'string')
    headers = { ...headers, 'Content-Type': 'application/json' };
  const answer = await fetch(url, { method, headers, signal, body, cache: 'no-store' });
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
 * Reads a whole response before its deadline.
 * @param {string} method
 * @param {string} path
 * @param {Request} request
 */
export async function send(method, path, request = {}) {
  const isWrite = method !== 'GET' && !request.isRead && !request.query?.dry_run;
  const deadline = AbortSignal.timeout(request.deadlineMillis ?? requestDeadlineMillis);
  const signal = request.signal ? AbortSignal.any([request.signal, deadline]) : deadline;
  try {
    const answer = await stream(method, path, { ...request, signal });
    return { text: await answer.text(), headers: answer.headers };
  } catch (fault) {
    if (fault instanceof Problem || request.signal?.aborted)
      throw fault;
    const reason = deadline.aborted ? 'The node did not respond in time.' : 'The request to this node failed.';
    throw new Error(isWrite ? `${reason} The change may have been applied.` : reason, { cause: fault });
  }
}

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
