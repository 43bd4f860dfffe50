// Keeps passwords off the screen until the user asks for them. This is no access control: the page has the values.

import { headOf, show } from './bytes.js';
import { h } from './dom.js';

// The node sends the patterns with which the command line masks values. Until then, everything is a secret.
let secretName = /^/;
let secretContent = /^/;
let measureName = /(?!)/;
const marker = 'lutra:jwe:';
const lenient = new TextDecoder();
const textOf = value => typeof value === 'string' ? value : lenient.decode(value);

export const mask = '••••••••';

/** @param {{ secret_name: string, secret_content: string, measure_name: string }} caller */
export function useSecretPatterns(caller) {
  secretName = new RegExp(caller.secret_name, 'im');
  secretContent = new RegExp(caller.secret_content, 'im');
  measureName = new RegExp(`${caller.measure_name}$`, 'i');
}

/** Whether the whole value of this key is a secret. Takes text or bytes. */
export const isSecretName = key => secretName.test(textOf(key));

const isHarmless = (key, value) => value.length <= 'false'.length
  && (/^(true|false|)$/i.test(textOf(value)) || (/^[0-9]{1,3}$/.test(textOf(value)) && measureName.test(textOf(key))));

/** Whether the value is a secret or contains one. Takes text or bytes. */
export const isSecret = (key, value) => !isHarmless(key, value) && (isSecretName(key) || secretContent.test(textOf(value)));

export const isEncrypted = value => textOf(value.slice(0, marker.length)) === marker;

/** What stands for a secret. It tells an encrypted one from a plain one, which may be a mistake. */
export const maskOf = value => isEncrypted(value) ? '(encrypted)' : mask;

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

/** An element in which secrets are masked, with a button that replaces it by what `render` returns. */
export function partlyConcealed(key, masked, render) {
  const onclick = () => place.replaceWith(render());
  const place = h('div', {}, masked,
    h('button', { type: 'button', class: 'quiet secret', 'aria-label': `Show secrets of ${show(key)}`, onclick }, 'Show secrets'));
  return place;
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
