// Keeps passwords off the screen until the user asks for them. This is no access control: the page has the values.

import { headOf, show } from './bytes.js';
import { h } from './dom.js';

const words = 'passw(or)?d|passphrase|pwd|secret|token|credential|connection[-_.]?string'
  + '|(api|access|account|private|signing|encryption|master|licen[sc]e)[-_./]?key';
const secretName = new RegExp(`${words}|(^|[^a-z])(pass|dsn)($|[^a-z])|[-_.]key$|jwt.key$`, 'i');

// Such a name within JSON, YAML or a connection string; a URL with a password; a key in PEM format.
const secretContent = new RegExp(`(${words})\\w{0,32}["']? ?[:=]|://[^/\\s:@]{0,256}:[^/\\s@]{1,256}@|PRIVATE KEY-----`, 'i');
const lenient = new TextDecoder();
const textOf = value => typeof value === 'string' ? value : lenient.decode(value);

export const mask = '••••••••';

/** Takes text or bytes. */
export const isSecret = (key, value) => value.length > 0 && (secretName.test(textOf(key)) || secretContent.test(textOf(value)));

/** The beginning of a value for a table. */
export function preview(key, value) {
  const text = show(headOf(value, 200));
  return isSecret(key, value) ? concealed(key, () => text) : text;
}

/** A button that reveals what `render` returns. */
export function concealed(key, render) {
  const label = `Show the value of ${show(key)}`;
  const onclick = event => event.target.replaceWith(render());
  return h('button', { type: 'button', class: 'quiet secret', 'aria-label': label, title: label, onclick }, mask);
}

/** A document of /config with its secrets masked; null if it has none. */
export function maskDocument(prefix, text) {
  let hasSecrets = false;
  const visit = (key, node) => {
    if (typeof node === 'object') {
      Object.keys(node).forEach(name => node[name] = visit(`${key}/${name}`, node[name]));
    } else if (isSecret(key, node)) {
      hasSecrets = true;
      return mask;
    }
    return node;
  };
  const parsed = visit(prefix.slice(0, -1), JSON.parse(text));
  return hasSecrets ? JSON.stringify(parsed, null, 2) : null;
}
