// Saves the draft of a folder beside what others have changed since it began.

import { call, send } from './api.js';
import { encode, toBase64 } from './bytes.js';
import { describeChanges, renderChanges } from './difference.js';
import { ask, tell } from './dom.js';
import { counted } from './format.js';
import { contentOf, documentOf, merge } from './merge.js';
import { confirmMistakes, kindsOf, planDocument, tagOf } from './review.js';

/**
 * @import { Change } from './difference.js'
 * @import { Settings } from './merge.js'
 * @typedef {{ text: string, tag: string }} Document
 * @typedef {{ name: string, theirs: string, changes: Change[] }} Conflict A key or a list, with what the draft would do to it.
 */

const attemptsMax = 5;

/**
 * A proxy may merge the slashes of a path, so the prefix is in the query.
 * @type {(prefix: string, signal: AbortSignal) => Promise<Document>}
 */
export async function readDocument(prefix, signal) {
  const { text, headers } = await send('GET', 'config/', { query: { prefix }, signal });
  return { text: text.replaceAll('\r\n', '\n'), tag: tagOf(headers) };
}

/** @param {Change[]} changes */
const fingerprintOf = changes => JSON.stringify(changes.map(({ key, before, after }) =>
  [key, before, after].map(bytes => bytes && toBase64(bytes))));

export class Draft {
  /** @type {Map<string, { theirs: string, keepsMine: boolean }>} The user's choices, each for the value that they were shown. */
  #choices = new Map();

  /**
   * @param {string} prefix
   * @param {Document} base
   * @param {string} text
   * @param {AbortSignal} signal
   */
  constructor(prefix, base, text, signal) {
    this.prefix = prefix;
    this.base = base;
    this.text = text;
    this.signal = signal;
  }

  /**
   * Shows what a save would change, and makes exactly those changes.
   * @param {() => boolean} isCurrent Whether the editor still has this draft.
   * @returns {Promise<{ revision?: number } | undefined>} Undefined if the draft is still needed.
   */
  async save(isCurrent) {
    let plan = await this.#plan();
    while (plan.conflicts.length > 0) {
      if (!await this.#resolve(plan.conflicts))
        return undefined;
      plan = await this.#plan();
    }
    if (!await confirmMistakes(plan.mistakes) || !isCurrent())
      return undefined;
    const { changes, kept, mistakes } = plan;
    const leased = kept > 0 ? ` The folder keeps ${counted(kept, 'other key')} with a lease.` : '';
    if (changes.length === 0) {
      tell(`There is no difference to save.${leased}`);
      return {};
    }
    /** @type {{ revision: number } | undefined} */
    let saved;
    await ask({
      title: `${describeChanges(changes)} in ${this.prefix}`,
      text: [`All of them change in one revision.${leased}`, plan.tag !== this.base.tag && 'What others changed in other keys stays.'],
      content: renderChanges(changes, encode(this.prefix).length),
      button: 'Save',
      action: async () => {
        const query = { prefix: this.prefix, prune: true, whole_lists: true, allow: kindsOf(mistakes) };
        for (let attempt = 0; attempt < attemptsMax; attempt++) {
          saved = await call('PUT', 'config/', { body: plan.body, query, headers: { 'If-Match': plan.tag }, isRepeatable: true })
            .catch(fault => fault.status === 412 ? undefined : Promise.reject(fault));
          if (saved)
            return;
          const again = await this.#plan();
          if (again.conflicts.length > 0 || fingerprintOf(again.changes) !== fingerprintOf(changes))
            break;
          plan = again;
        }
        throw new Error('Someone has just changed these keys, so nothing was saved. Cancel and review your draft again.');
      },
    });
    return saved;
  }

  /** Plans the draft, joined with the folder as it is now. */
  async #plan() {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const current = await readDocument(this.prefix, this.signal);
      const { body, conflicts } = current.tag === this.base.tag ? { body: this.text, conflicts: [] } : await this.#join(current.text);
      const plan = await planDocument(this.prefix, body, { prune: true, isDraft: true, signal: this.signal });
      if (plan.tag === current.tag)
        return { ...plan, body, conflicts };
    }
    throw new Error('Others keep changing this folder. Try again, or edit its keys one by one.');
  }

  /** @param {string} text The current document. */
  async #join(text) {
    /** @type {Settings[]} */
    const [draft, base, current] = await Promise.all([this.text, this.base.text, text].map(async body => new Map(Object.entries(
      await call('POST', 'console/settings', { query: { prefix: this.prefix }, body, isRead: true, signal: this.signal })))));
    /** @type {Conflict[]} */
    const conflicts = [];
    const bytesOf = (/** @type {string | undefined} */ value) => value === undefined ? undefined : encode(value);
    const merged = merge(base, draft, current, (name, paths) => {
      const theirs = contentOf(current, paths);
      const choice = this.#choices.get(name);
      if (choice?.theirs === theirs)
        return choice.keepsMine;
      const changes = paths.filter(path => draft.get(path) !== current.get(path))
        .map(path => ({ key: encode(this.prefix + path), before: bytesOf(current.get(path)), after: bytesOf(draft.get(path)) }));
      conflicts.push({ name, theirs, changes });
      return false;
    });
    return { body: documentOf(merged), conflicts };
  }

  /** @param {Conflict[]} conflicts */
  #resolve(conflicts) {
    const changes = conflicts.flatMap(each => each.changes);
    const options = [['', 'Choose'], ['theirs', 'Leave them as they are now'], ['mine', 'Overwrite them with my draft']];
    return ask({
      title: `Someone else changed ${counted(conflicts.length, 'key or list', 'keys or lists')} that you edited`,
      text: [
        'This is what your draft would do to them. A list is kept or overwritten as a whole.',
        changes.some(each => !each.before) && 'A key that was deleted or has expired would be created again, without a lease.',
      ],
      content: renderChanges(changes, encode(this.prefix).length),
      fields: [{ name: 'whose', label: 'These keys', options, required: true }],
      button: 'Next',
      action: ({ whose }) => conflicts.forEach(({ name, theirs }) => this.#choices.set(name, { theirs, keepsMine: whose === 'mine' })),
    });
  }
}
