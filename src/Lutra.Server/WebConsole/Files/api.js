// Requests to the node that served this page, with the token of the signed-in user. No cookies are used, so no other site can send them.

const root = new URL('..', document.baseURI);
// A proxy may serve several clusters at one origin.
const tokenName = `lutra-token${root.pathname.slice(0, -1)}`;
const listeners = [];

/** An answer that is an error, with the text that the node gave. */
export class Problem extends Error {
  constructor(status, body) {
    super(body?.detail ?? body?.title ?? `The node returned HTTP status ${status}.`);
    this.status = status;
    this.code = body?.code;
  }
}

/** The node does not answer at all. */
class Unreachable extends Error {
  constructor() {
    super('The request to this node failed.');
  }
}

export const token = {
  get: () => sessionStorage.getItem(tokenName),
  set(value) {
    if (value)
      sessionStorage.setItem(tokenName, value);
    else
      sessionStorage.removeItem(tokenName);
  },
};

/** Called when the node no longer accepts the token. */
export const onSignedOut = listener => listeners.push(listener);

export async function send(method, path, { query = {}, json, body = JSON.stringify(json), headers = {}, signal } = {}) {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== null)
      url.searchParams.set(name, value);
  }
  const bearer = token.get();
  if (bearer)
    headers = { ...headers, Authorization: `Bearer ${bearer}` };
  if (body !== undefined)
    headers = { ...headers, 'Content-Type': 'application/json' };
  let answer;
  try {
    answer = await fetch(url, { method, headers, signal, body, cache: 'no-store' });
  } catch (fault) {
    throw fault.name === 'AbortError' ? fault : new Unreachable();
  }
  if (answer.ok)
    return answer;
  const problem = await answer.json().catch(() => null);
  if (answer.status === 401 && bearer && bearer === token.get() && path !== 'auth/login') {
    token.set(null);
    listeners.forEach(listener => listener());
  }
  throw new Problem(answer.status, problem);
}

export async function get(path, query, signal) {
  return parse(await (await send('GET', path, { query, signal })).text());
}

export async function change(method, path, json, query) {
  return parse(await (await send(method, path, { json, query })).text());
}

/** Lease ids have more digits than a number of JavaScript, so they become texts. A quote inside a JSON string is always escaped. */
function parse(text) {
  return JSON.parse(text.replace(/"lease":(-?\d+)/g, '"lease":"$1"'));
}

/** Follows changes until the signal is aborted or the connection ends; yields {revision, events} or {error}. */
export async function* watch(query, signal) {
  const answer = await send('GET', 'watch', { query, signal });
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    while (true) {
      const { done, value } = await reader.read();
      if (done)
        return;
      const messages = (rest + value).split('\n\n');
      rest = messages.pop();
      for (const message of messages) {
        const lines = message.split('\n');
        const data = lines.find(line => line.startsWith('data: '));
        if (data)
          yield lines.includes('event: error') ? { error: JSON.parse(data.slice(6)) } : parse(data.slice(6));
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
