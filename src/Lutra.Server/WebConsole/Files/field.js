// A field for long text: CodeMirror if the program has it, and otherwise a textarea.

import { h, tell } from './dom.js';

/**
 * @typedef {{ label: string, wraps: boolean, onInput: () => void }} FieldOptions
 * @typedef {{ from: number, to: number, insert: string }} Replacement
 *
 * @typedef {object} Field
 * @property {HTMLElement} element
 * @property {() => string} text Lines end with a line feed.
 * @property {(replacement: Replacement) => void} replace
 * @property {(language: import('./syntax.js').Language, isReadOnly: boolean) => void} configure
 * @property {(from: number, to: number) => void} select
 * @property {() => void} [search]
 * @property {() => void} [close]
 */

export let createField = createPlainField;

export async function loadCodeMirror() {
  try {
    ({ createField } = await import(new URL('codemirror.js', import.meta.url).href));
  } catch {
    tell('The editor could not be loaded, so values are shown in a plain field.', 'failed');
  }
}

/**
 * @param {FieldOptions} options
 * @returns {Field}
 */
function createPlainField({ label, wraps, onInput }) {
  const element = h('textarea', { class: 'field', 'aria-label': label, spellcheck: 'false', wrap: !wraps && 'off', oninput: onInput });
  return {
    element,
    text: () => element.value,
    replace: ({ from, to, insert }) => element.setRangeText(insert, from, to),
    configure(_, isReadOnly) {
      element.readOnly = isReadOnly;
    },
    select(from, to) {
      // Browsers scroll to the cursor when a field gets the focus, but not to a new selection.
      element.blur();
      element.setSelectionRange(to, to);
      element.focus();
      element.setSelectionRange(from, to);
    },
  };
}

/**
 * Replaces only the part that differs, so that the cursor and the scroll position stay.
 * @param {Field} field
 * @param {string} text
 */
export function setText(field, text) {
  const old = field.text();
  if (old === text)
    return;
  const shorter = Math.min(old.length, text.length);
  let head = 0;
  while (head < shorter && old[head] === text[head])
    head++;
  let tail = 0;
  while (head + tail < shorter && old.at(-1 - tail) === text.at(-1 - tail))
    tail++;
  field.replace({ from: head, to: old.length - tail, insert: text.slice(head, text.length - tail) });
}

/**
 * Selects the first place that has a text in any case, if there is one.
 * @param {Field} field
 * @param {string} sought
 */
export function selectMatch(field, sought) {
  const match = new RegExp(RegExp.escape(sought), 'iu').exec(field.text());
  if (match?.[0])
    field.select(match.index, match.index + match[0].length);
}

/**
 * Selects the line that a message names at its beginning, if it does.
 * @param {Field} field
 * @param {string} message
 */
export function selectLineOf(field, message) {
  const number = Number(/^Line (\d+):/.exec(message)?.[1]);
  if (!number)
    return;
  const head = field.text().split('\n', number).join('\n');
  field.select(head.lastIndexOf('\n') + 1, head.length);
}
