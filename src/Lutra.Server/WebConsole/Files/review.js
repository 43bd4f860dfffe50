// Asks the node to review a change, with the same code as the command line. A mistake stops the write until the user allows it.

import { call, send } from './api.js';
import { encode, field, toUrl } from './bytes.js';
import { ask, h } from './dom.js';
import { isEncrypted } from './secrets.js';

/**
 * @import { Caller } from './api.js'
 * @import { Bytes } from './bytes.js'
 * @import { Change } from './difference.js'
 * @import { Pair } from './exports.js'
 * @typedef {{ kind: string, text: string }} Mistake
 */

const lenient = new TextDecoder();

// More keys are data, and no settings.
const settingsMax = 16_384;
const secretsAtOnce = 100;

/** @type {(key: Bytes, value: Bytes) => object} A review needs no plain value. */
const describe = (key, value) => ({ name: lenient.decode(key), secret: isEncrypted(value) ? lenient.decode(value) : undefined });

/**
 * The mistakes that `lutra import` would find.
 * @param {Caller} caller
 * @param {Change[]} changes
 * @param {Pair[]} unchanged The keys of the file that the folder already has.
 * @param {Pair[]} kept The other keys of the folder.
 * @returns {Promise<Mistake[]>}
 */
export async function reviewImport(caller, changes, unchanged, kept) {
  /** @type {(some: Change[], same?: Pair[], others?: Pair[]) => string} */
  const bodyOf = (some, same = [], others = []) => JSON.stringify({
    written: some.flatMap(({ key, after }) => after ? describe(key, after) : []),
    replaced: some.flatMap(({ key, before }) => before ? describe(key, before) : []),
    unchanged: same.map(({ key, value }) => describe(key, value)),
    kept: others.map(({ key, value }) => describe(key, value)),
  });
  const review = (/** @type {string} */ body) => call('POST', 'console/review', { body, isRead: true });
  const whole = changes.length + unchanged.length <= settingsMax && bodyOf(changes, unchanged, kept.slice(0, settingsMax));
  if (whole && encode(whole).length <= 2 * caller.request_bytes)
    return review(whole);
  const secrets = changes.filter(({ before, after }) => isEncrypted(before ?? '') || isEncrypted(after ?? ''));
  const mistakes = [];
  for (let at = 0; at < secrets.length; at += secretsAtOnce)
    mistakes.push(...await review(bodyOf(secrets.slice(at, at + secretsAtOnce))));
  return mistakes;
}

/**
 * What `lutra apply` would change and refuse. A write with the tag makes exactly these changes.
 * @param {string} prefix
 * @param {string} body
 * @param {{ prune: boolean, isEdit?: boolean, signal?: AbortSignal }} options Only an edit is checked for the syntax of its values.
 */
export async function planDocument(prefix, body, { prune, isEdit, signal }) {
  /** @type {Mistake[]} */
  const mistakes = await call('POST', 'console/document-review', { body, query: { prefix, prune, is_edit: isEdit }, signal, isRead: true });
  const planned = await send('PUT', 'config/', { body, query: { prefix, prune, allow: kindsOf(mistakes), dry_run: true }, signal });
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
