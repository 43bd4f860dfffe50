// Asks the node to review a change, with the same code as the command line, and shows its notes.

import { call, get, send } from './api.js';
import { encode, field, startsWith, toUrl } from './bytes.js';
import { ask, h } from './dom.js';
import { messageOf } from './format.js';
import { syntaxNotes } from './syntax.js';

/**
 * @import { KeyBody } from './api.js'
 * @import { Bytes } from './bytes.js'
 * @import { Change } from './difference.js'
 * @typedef {{ key: Bytes, value: Bytes }} Pair
 */

const secretMarker = encode('lutra:jwe:');
const [slash] = encode('/');
const lenient = new TextDecoder();

/**
 * The notes on a change. If the node cannot review it, that is the note, because it must not prevent a save.
 * @param {Pair[]} written
 * @param {Pair[]} replaced The stored keys that the change sets or deletes.
 * @param {Pair[]} kept The other keys of the folder.
 * @param {Pair[]} beside Keys that are compared only for their spelling.
 * @returns {Promise<string[]>}
 */
export async function reviewKeys(written, replaced, kept, beside = []) {
  /** @param {Pair[]} pairs A review needs no plain value. */
  const describe = pairs => pairs.map(({ key, value }) =>
    ({ name: lenient.decode(key), secret: startsWith(value, secretMarker) ? lenient.decode(value) : undefined }));
  const json = { written: describe(written), replaced: describe(replaced), kept: describe(kept), beside: describe(beside) };
  if (kept.length + beside.length === 0 && ![...json.written, ...json.replaced].some(each => each.secret))
    return [];
  return call('POST', 'console/review', { json, isRead: true })
    .catch(fault => [`The change was not compared with the stored secrets and lists. ${messageOf(fault)}`]);
}

/**
 * What `lutra apply` would change and note. A write with the tag makes exactly these changes.
 * @param {string} prefix
 * @param {string} body
 * @param {boolean} prune
 * @param {AbortSignal} [signal]
 */
export async function planDocument(prefix, body, prune, signal) {
  const planned = await send('PUT', 'config/', { body, query: { prefix, prune, dry_run: true }, signal });
  /** @type {{ changes: { type: string }[], kept: number }} */
  const plan = JSON.parse(planned.text);
  /** @type {Change[]} */
  const changes = plan.changes.map(each => ({
    key: field(each, 'key'),
    before: each.type === 'create' ? undefined : field(each, 'before'),
    after: each.type === 'delete' ? undefined : field(each, 'after'),
  }));
  /** @type {string[]} */
  const notes = await call('POST', 'console/document-review', { body, query: { prefix, prune }, signal, isRead: true });
  return { changes, notes, kept: plan.kept, tag: tagOf(planned.headers) };
}

/**
 * A proxy that compresses a response marks its tag as weak, which If-Match would refuse.
 * @param {Headers} headers
 */
export const tagOf = headers => headers.get('ETag')?.replace(/^W\//, '') ?? '';

/** @param {string[]} notes */
export const renderNotes = notes => notes.length > 0 && h('div', { class: 'notice review' }, notes.map(note => h('p', {}, note)));

/**
 * Asks before a save that has notes.
 * @param {string[]} notes
 */
export const confirmNotes = async notes => notes.length === 0 || await ask({
  title: 'Save this anyway?', content: renderNotes(notes), button: 'Save anyway', cancel: 'Keep editing', isDangerous: true,
});

/**
 * The first keys of a key's folder, without their values.
 * @param {Bytes} key
 * @returns {Promise<Pair[]>}
 */
async function readBeside(key) {
  const folder = key.subarray(0, key.lastIndexOf(slash) + 1);
  // The folder may be wider than the user's permissions.
  const page = await get('keys', { prefix_base64: toUrl(folder), keys_only: true }).catch(() => ({ keys: [] }));
  return page.keys.map((/** @type {KeyBody} */ body) => ({ key: field(body, 'key'), value: new Uint8Array() }));
}

/**
 * Reviews the new value of one key, and asks if there are notes.
 * @param {Change & { after: Bytes }} change
 */
export async function confirmValue(change) {
  const { key, before, after } = change;
  const replaced = before ? [{ key, value: before }] : [];
  const notes = await reviewKeys([{ key, value: after }], replaced, [], before ? [] : await readBeside(key));
  return confirmNotes([...notes, ...await syntaxNotes([change])]);
}
