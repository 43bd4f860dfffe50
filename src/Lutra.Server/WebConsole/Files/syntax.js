// Recognizes JSON and YAML, and warns before a save breaks them.

import { call } from './api.js';
import { decode, show } from './bytes.js';
import { ask, h } from './dom.js';
import { jsonFault } from './json.js';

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
  if (/\.json$/i.test(key))
    return 'json';
  if (/\.ya?ml$/i.test(key))
    return 'yaml';
  for (const text of texts) {
    if (/^\s*(\{\s*"|\[\s*["{])/.test(text) || (/^\s*[[{]/.test(text) && !jsonFault(text)))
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
    return language === 'json' ? jsonFault(text) : null;
  const checked = call('POST', 'console/yaml', { body: new Blob([text]), isRead: true, deadlineMillis: checkDeadlineMillis });
  return checked.then(({ fault }) => fault ?? null, () => null);
}

/**
 * Asks before invalid values are saved. It does not ask about those that were invalid before, such as templates.
 * @param {{ key: Bytes, before?: Bytes, after?: Bytes }[]} changes
 */
export async function confirmSyntax(changes) {
  const broken = [];
  for (const { key, before, after } of changes) {
    if (!after || broken.length === faultsShown)
      continue;
    const old = (before && decode(before)) ?? '';
    const text = new TextDecoder().decode(after);
    const language = languageOf(show(key), old, text);
    const fault = await faultOf(language, text);
    if (fault && !(old && languageOf(show(key), old) === language && await faultOf(language, old)))
      broken.push({ key, fault, name: languageNames[language] });
  }
  return broken.length === 0 || await ask({
    title: `Save invalid ${[...new Set(broken.map(each => each.name))].join(' and ')}?`,
    text: ['Programs may fail to read:', ...broken.map(({ key, fault }) => [h('bdi', {}, show(key)), h('small', {}, fault)])],
    button: 'Save anyway',
    cancel: 'Keep editing',
    isDangerous: true,
  });
}
