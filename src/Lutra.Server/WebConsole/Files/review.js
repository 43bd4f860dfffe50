// Asks the node to review a change, with the same code as the command line. A mistake stops the write until the user allows it.

import { call, send } from './api.js';
import { field, toUrl } from './bytes.js';
import { ask, h } from './dom.js';

/**
 * @import { Bytes } from './bytes.js'
 * @import { Change } from './difference.js'
 * @typedef {{ kind: string, text: string }} Mistake
 */

/**
 * What `lutra apply` would change and refuse. A write with the tag makes exactly these changes.
 * @param {string} prefix
 * @param {string} body
 * @param {{ prune: boolean, isDraft?: boolean, signal?: AbortSignal }} options A draft has shown the elements that have a lease.
 */
export async function planDocument(prefix, body, { prune, isDraft, signal }) {
  /** @type {Mistake[]} */
  const mistakes = await call('POST', 'console/document-review', { body, query: { prefix, prune }, signal, isRead: true });
  const query = { prefix, prune, allow: kindsOf(mistakes), dry_run: true, whole_lists: isDraft };
  const planned = await send('PUT', 'config/', { body, query, signal });
  /** @type {{ changes: { type: string }[], kept: number }} */
  const plan = JSON.parse(planned.text);
  /** @type {Change[]} */
  const changes = plan.changes.map(each => ({
    key: field(each, 'key'),
    before: each.type === 'create' ? undefined : field(each, 'before'),
    after: each.type === 'delete' ? undefined : field(each, 'after'),
  }));
  return { changes, mistakes, kept: plan.kept, tag: tagOf(planned.headers) };
}

/**
 * A proxy that compresses a response marks its tag as weak, which If-Match would refuse.
 * @param {Headers} headers
 */
export const tagOf = headers => headers.get('ETag')?.replace(/^W\//, '') ?? '';

/**
 * The parameter that allows these mistakes.
 * @param {Mistake[]} mistakes
 */
export const kindsOf = mistakes => [...new Set(mistakes.map(each => each.kind))].join(',') || undefined;

/** @param {string[]} notes */
export const renderNotes = notes => notes.length > 0 && h('div', { class: 'notice review' }, notes.map(note => h('p', {}, note)));

/**
 * Asks whether to allow the mistakes, if there are any.
 * @param {Mistake[]} mistakes
 */
export const confirmMistakes = async (mistakes, cancel = 'Keep editing') => mistakes.length === 0 || await ask({
  title: `Allow this kind of mistake: ${kindsOf(mistakes)?.replaceAll(',', ', ')}?`,
  content: renderNotes(mistakes.map(each => each.text)),
  button: 'Save anyway',
  cancel,
  isDangerous: true,
});

/**
 * For the action of a dialog: throws unless the user allows the mistakes.
 * @param {Mistake[]} mistakes
 */
export async function requireAllowed(mistakes) {
  if (!await confirmMistakes(mistakes, 'Go back'))
    throw new Error('Nothing was written.');
}

/**
 * Reviews the new value of one key as `lutra edit` does, and asks if it has a mistake.
 * @param {Change & { after: Bytes }} change
 */
export async function confirmValue({ key, before, after }) {
  const query = { key_base64: toUrl(key), before_bytes: before?.length };
  return confirmMistakes(await call('POST', 'console/edit-review', { query, body: new Blob([before ?? '', after]), isRead: true }));
}
