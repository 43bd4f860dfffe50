// Recognizes JSON and YAML, and finds the saves that break them.

import { call } from './api.js';
import { decode, show } from './bytes.js';
import { jsonFault, withoutExtensions } from './json.js';

/**
 * @import { Bytes } from './bytes.js'
 * @typedef {'json' | 'yaml' | 'text'} Language
 */

export const languageNames = { json: 'JSON', yaml: 'YAML', text: 'Text' };

const checkDeadlineMillis = 10_000;
const faultsShown = 10;

/**
 * Judges by the key's name, or else by the first text that looks like a language.
 * @param {string} key
 * @param {string[]} texts
 * @returns {Language}
 */
export function languageOf(key, ...texts) {
  if (/\.jsonc?$/i.test(key))
    return 'json';
  if (/\.ya?ml$/i.test(key))
    return 'yaml';
  for (const text of texts) {
    const json = /^\s*[[{/]/.test(text) ? withoutExtensions(text) : '';
    if (/^\s*(\{\s*"|\[\s*["{])/.test(json) || (/^\s*[[{]/.test(json) && !jsonFault(json)))
      return 'json';
    const lines = text.split('\n', 200).map(line => line.trim()).filter(line => line && !line.startsWith('#'));
    if (lines.length > 1 && /^(---|-|["']?[\w./-]+["']?:)( |$)/.test(lines[0]))
      return 'yaml';
  }
  return 'text';
}

/**
 * Says why a text is invalid. Null also if the node cannot check it, because that must not prevent a save.
 * @param {Language} language
 * @param {string} text
 * @returns {Promise<string | null>}
 */
export async function faultOf(language, text) {
  if (language !== 'yaml')
    return language === 'json' ? jsonFault(withoutExtensions(text)) : null;
  const checked = call('POST', 'console/yaml', { body: new Blob([text]), isRead: true, deadlineMillis: checkDeadlineMillis });
  return checked.then(({ fault }) => fault ?? null, () => null);
}

/**
 * A sentence for each value that a save would break. Those that were invalid before, such as templates, get none.
 * @param {{ key: Bytes, before?: Bytes, after?: Bytes }[]} changes
 */
export async function syntaxNotes(changes) {
  const notes = [];
  for (const { key, before, after } of changes) {
    if (!after || (!before && after.length === 0) || notes.length === faultsShown)
      continue;
    const old = (before && decode(before)) ?? '';
    const text = new TextDecoder().decode(after);
    const language = languageOf(show(key), old, text);
    const fault = await faultOf(language, text);
    if (fault && !(old && languageOf(show(key), old) === language && await faultOf(language, old)))
      notes.push(`'${show(key)}' is not valid ${languageNames[language]}, so programs may fail to read it. ${fault}`);
    else if (!fault && language === 'json' && !jsonFault(old) && jsonFault(text))
      notes.push(`'${show(key)}' was strict JSON. Many programs refuse comments and trailing commas. ${jsonFault(text)}`);
  }
  return notes;
}
