// Highlights JSON and YAML, and shows their errors during an edit. The node decides whether a save breaks them.

import { call } from './api.js';
import { jsonFault, withoutExtensions } from './json.js';

/** @typedef {'json' | 'yaml' | 'text'} Language */

export const languageNames = { json: 'JSON', yaml: 'YAML', text: 'Text' };

const checkPatienceMillis = 10_000;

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
    if (/^\s*(\{|\[|\[\s*\{)\s*"/.test(json) || (/^\s*[[{]/.test(json) && !jsonFault(json)))
      return 'json';
    const lines = text.split('\n', 200).map(line => line.trim()).filter(line => line && !line.startsWith('#'));
    if (lines.length > 1 && /^(---|-|["']?[\w./-]+["']?:)( |$)/.test(lines[0]))
      return 'yaml';
  }
  return 'text';
}

/**
 * Says why a text is invalid. Null also if the node cannot check it.
 * @param {Language} language
 * @param {string} text
 * @returns {Promise<string | null>}
 */
export async function faultOf(language, text) {
  if (language !== 'yaml')
    return language === 'json' ? jsonFault(withoutExtensions(text)) : null;
  const checked = call('POST', 'console/yaml', { body: new Blob([text]), isRead: true, patienceMillis: checkPatienceMillis });
  return checked.then(({ fault }) => fault ?? null, () => null);
}
