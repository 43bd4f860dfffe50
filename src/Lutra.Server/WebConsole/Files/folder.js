// The keys of a folder as one JSON document, and the actions that concern all of them.

import { mayWriteAll, mayWriteSome } from './access.js';
import { dataAddress } from './address.js';
import { connection, get, isProblem, transact } from './api.js';
import { decode, show, toBase64, toUrl } from './bytes.js';
import { copyButtons } from './copy.js';
import { actionButton, ask, confirmDiscard, fileButton, fill, h, tell, update } from './dom.js';
import { Draft, readDocument } from './draft.js';
import { createField, selectLineOf, setText } from './field.js';
import { count, counted, messageOf } from './format.js';
import { warnOfLocks } from './locks.js';
import { undo } from './revert.js';
import { maskDocument } from './secrets.js';
import { documentKeysMax, exportFolder, importFile } from './transfer.js';

/** @import { Bytes } from './bytes.js' */

/** @param {Bytes} prefix */
export const isDocumentPrefix = prefix => /[/:]$/.test(decode(prefix) ?? '');

/** @type {(node: object | string) => number} */
const keysIn = node => typeof node === 'string' ? 1 : Object.values(node).reduce((sum, child) => sum + keysIn(child), 0);

export class FolderPane {
  #ended = new AbortController();
  /** @type {{ text: string, tag: string } | undefined} What was put into the field; undefined if the folder cannot be a document. */
  #base;
  #isMasked = false;
  #isTooLarge = false;
  #isRevealed = false;
  #isReviewing = false;
  /** The number of the latest read; the responses to earlier ones are dropped. */
  #reads = 0;
  /** The folder's number of keys at the revision of the last refresh. */
  #seen = { revision: 0, count: -1 };
  /** @type {number | undefined} The revision that Undo takes back. */
  #written;

  /**
   * @param {HTMLElement} place
   * @param {import('./api.js').Caller} caller
   * @param {Bytes} prefix
   */
  constructor(place, caller, prefix) {
    this.caller = caller;
    this.prefix = prefix;
    this.mayWrite = mayWriteSome(caller, prefix);
    this.name = decode(prefix) ?? '';
    this.range = { prefix_base64: toUrl(prefix) };
    // Each key keeps to one line, or a single long value would fill the pane.
    this.field = createField({ label: 'The folder as JSON', wraps: false, onInput: () => {} });
    this.value = h('div', { class: 'value', hidden: true }, this.field.element);
    this.state = h('span', { class: 'soft space' }, 'Reading …');
    this.notice = h('p', { class: 'notice', role: 'status' });
    this.fault = h('p', { class: 'fault', role: 'alert' });
    this.buttons = h('div', { class: 'buttons' });
    fill(place,
      h('div', { class: 'title' },
        h('a', { class: 'back', href: dataAddress(), 'aria-label': 'Back to the keys' }, '←'),
        h('h2', { class: 'key' }, h('bdi', {}, show(prefix))),
        h('span', { class: 'group' }, copyButtons(caller, prefix, true, this))),
      this.notice,
      h('div', { class: 'content' }, h('div', { class: 'editor' },
        h('div', { class: 'tools' }, this.state,
          actionButton('Export', () => exportFolder(prefix), 'quiet'),
          this.mayWrite && fileButton('Import', file => this.#import(file))),
        this.value)),
      this.fault, this.buttons);
    connection.follow({ signal: this.#ended.signal, read: () => this.#refresh(), showFault: message => update(this.state, message) });
  }

  close() {
    this.#ended.abort();
    this.field.close?.();
  }

  get isChanged() {
    return this.#base !== undefined && this.field.text() !== this.#base.text;
  }

  /** Reads the document only if a key of the folder was written or deleted. */
  async #refresh() {
    const query = { ...this.range, min_revision: this.#seen.revision + 1, keys_only: true, limit: 1 };
    const { keys, count, revision } = await get('keys', query, this.#ended.signal);
    if (keys.length > 0 || count !== this.#seen.count || revision < this.#seen.revision)
      await this.#read();
    this.#seen = { revision, count };
    this.#render();
  }

  async #read() {
    const read = ++this.#reads;
    try {
      const { text, tag } = await readDocument(this.name, this.#ended.signal);
      if (read !== this.#reads)
        return;
      if (!this.isChanged)
        this.#take(text, tag);
      update(this.notice, tag !== this.#base?.tag && 'This folder has changed since you began to edit it. A save makes only your changes.',
        this.#isTooLarge && this.mayWrite && `A folder of more than ${count(documentKeysMax)} keys cannot be edited as a whole.`);
    } catch (fault) {
      if (!isProblem(fault, 'too_large', 'invalid_argument'))
        throw fault;
      if (!this.isChanged)
        this.#base = undefined;
      update(this.notice, `${messageOf(fault)} The folder can still be exported, imported and deleted.`);
    }
    this.#render();
  }

  /**
   * @param {string} text
   * @param {string} tag
   */
  #take(text, tag) {
    const masked = this.#isRevealed ? null : maskDocument(this.name, text);
    this.#isMasked = masked !== null;
    this.#base = { text: masked ?? text, tag };
    this.fault.textContent = '';
    this.#isTooLarge = keysIn(JSON.parse(text)) > documentKeysMax;
    this.field.configure('json', this.#isMasked || this.#isTooLarge || !this.mayWrite);
    setText(this.field, this.#base.text);
  }

  #render() {
    const mayWrite = this.mayWrite && !this.#isTooLarge;
    const written = this.#written;
    this.value.hidden = !this.#base;
    update(this.state, this.#base && (this.#isMasked ? 'Secrets are hidden' : 'Each value is a key'));
    update(this.buttons,
      this.#base && this.#isMasked && actionButton(mayWrite ? 'Show secrets and edit' : 'Show secrets', () => {
        this.#isRevealed = true;
        return this.#read();
      }, 'primary'),
      this.#base && !this.#isMasked && mayWrite
        && [actionButton('Review and save …', () => this.save(), 'primary'), actionButton('Discard changes', () => this.#discard())],
      written && written > connection.compacted && actionButton('Undo the last change …', async () => {
        if (await this.#discard() && await undo(written, this.range))
          await this.#showWritten(undefined);
      }),
      h('span', { class: 'space' }),
      mayWriteAll(this.caller, this.prefix) && actionButton('Delete the folder …', () => this.#delete(), 'danger'));
  }

  async #discard() {
    if (!await confirmDiscard(this.isChanged))
      return false;
    setText(this.field, this.#base?.text ?? '');
    await this.#read();
    return true;
  }

  /**
   * Shows the folder after a write of the user. If that fails, the write has not, and the next refresh reads again.
   * @param {number | undefined} revision
   */
  #showWritten(revision) {
    this.#written = revision;
    connection.check();
    return this.#read().catch(() => this.#seen.count = -1);
  }

  /** Lets the next read replace what is in the field now, because it was saved or its folder was deleted. */
  #releaseDraft() {
    if (this.#base)
      this.#base.text = this.field.text();
  }

  /** @param {File} file */
  async #import(file) {
    if (await this.#discard())
      await this.#showWritten(await importFile(this.caller, this.prefix, file));
  }

  /** An error stays below the editor, because it may name a line. */
  async save() {
    if (!this.#base || this.#isMasked || this.#isTooLarge || this.#isReviewing)
      return;
    this.fault.textContent = '';
    this.#isReviewing = true;
    try {
      await this.#review(this.#base);
    } catch (fault) {
      this.fault.textContent = messageOf(fault);
      selectLineOf(this.field, messageOf(fault));
    }
    this.#isReviewing = false;
  }

  /**
   * @param {import('./draft.js').Document} base
   * @returns {Promise<void>}
   */
  async #review(base) {
    const text = this.field.text();
    const isCurrent = () => this.field.text() === text;
    const saved = await new Draft(this.name, base, text, this.#ended.signal).save(isCurrent);
    if (!saved)
      return isCurrent() ? undefined : this.#review(base);
    if (isCurrent())
      this.#releaseDraft();
    await this.#showWritten(saved.revision ?? this.#written);
    if (saved.revision)
      tell('Saved.');
  }

  async #delete() {
    const { count, revision } = await get('keys', { ...this.range, count_only: true });
    if (count === 0)
      return tell('The folder has no keys.');
    const keys = { prefix_base64: toBase64(this.prefix) };
    await ask({
      title: `Delete ${counted(count, 'key')}`,
      text: [
        `This deletes all keys that begin with ${show(this.prefix)}${this.isChanged ? ' and discards your unsaved changes' : ''}.`,
        await warnOfLocks(this.prefix),
      ],
      button: 'Delete',
      isDangerous: true,
      action: async () => {
        const done = await transact({ compare: [{ ...keys, revision: revision + 1, is: '<' }], then: [{ delete: keys }] });
        if (!done.succeeded)
          throw new Error('Someone wrote to the folder in the meantime, so nothing was deleted. Cancel and look at it again.');
        const { deleted } = done.results[0].delete;
        this.#releaseDraft();
        await this.#showWritten(deleted > 0 ? done.revision : undefined);
        tell(`Deleted ${counted(deleted, 'key')}.`);
      },
    });
  }
}
