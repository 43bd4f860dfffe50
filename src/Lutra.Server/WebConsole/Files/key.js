// One key: its value to read and change, who wrote it, and its lease.

import { mayWriteKey } from './access.js';
import { dataAddress, filterOf } from './address.js';
import { change, connection, get, isProblem, transact } from './api.js';
import { decode, encode, field, show, toBase64, toUrl } from './bytes.js';
import { copyButtons } from './copy.js';
import { renderDifference } from './difference.js';
import { actionButton, ask, clearMessages, confirmDiscard, copyButton, fill, h, tell, update } from './dom.js';
import { renderValue, ValueEditor } from './editor.js';
import { selectMatch } from './field.js';
import { count, duration, messageOf } from './format.js';
import { leaseLink } from './leases.js';
import { warnOfLocks } from './locks.js';
import { undo } from './revert.js';
import { confirmValue } from './review.js';
import { isSecret, maskOf } from './secrets.js';
import { authorOf, renderVersions } from './versions.js';

/**
 * @import { Caller, KeyBody } from './api.js'
 * @import { Bytes } from './bytes.js'
 */

/**
 * Creates a key that must not exist yet.
 * @param {Bytes} key
 * @param {string} text
 * @param {string} ttl
 */
export async function createKey(key, text, ttl) {
  if (!await confirmValue({ key, after: encode(text) }))
    throw new Error('The key has not been created yet.');
  const lease = ttl ? await grantLease(Number(ttl)) : undefined;
  const done = await putIfAt(key, 0, { value: text, lease })
    .catch(fault => Promise.reject(isProblem(fault, 'denied') ? new Error('Your roles do not allow you to create this key.') : fault));
  if (done.succeeded)
    return;
  if (lease)
    await change('DELETE', `leases/${lease}`);
  throw new Error('This key already exists. Open it to change it.');
}

/**
 * Chooses the id itself, since those that a node chooses may be too large for a number of JavaScript.
 * @param {number} ttl
 */
async function grantLease(ttl) {
  const id = 1 + Math.floor(Math.random() * (Number.MAX_SAFE_INTEGER - 1));
  await change('POST', 'leases', { ttl, id });
  return id;
}

/**
 * Writes only if the key still has the revision that the user saw. Either way, it returns the key as it is afterwards.
 * @param {Bytes} key
 * @param {number} revision
 * @param {object} fields
 * @returns {Promise<{ succeeded: boolean, revision: number, body?: KeyBody }>}
 */
async function putIfAt(key, revision, fields) {
  const name = { key_base64: toBase64(key) };
  const then = [{ put: { ...name, ...fields } }, { get: name }];
  const done = await change('POST', 'txn', { compare: [{ ...name, revision }], then, else: [{ get: name }] });
  connection.check();
  return { ...done, body: done.results.at(-1).get.keys[0] };
}

/** @param {KeyBody | undefined} body */
const valueOf = body => field(body ?? {}, 'value');

export class KeyPane {
  #ended = new AbortController();
  /** @type {KeyBody | undefined} The version on which the draft is based. It differs from the latest only during a save or conflict. */
  #base;
  /** @type {KeyBody | undefined} The key at revision #known of the store. */
  #latest;
  #known = 0;
  /** @type {{ revision: number, verb: string } | undefined} The user's last write, until somebody else writes. */
  #written;
  #author = { revision: 0, text: '' };
  #expiry = '';
  /** @type {'draft' | 'versions' | null} What is shown below the editor. */
  #detail = null;
  #isRevealed = false;
  #isSaving = false;

  /**
   * @param {HTMLElement} place
   * @param {Caller} caller
   * @param {Bytes} key
   */
  constructor(place, caller, key) {
    this.key = key;
    this.mayWrite = mayWriteKey(caller, key);
    this.range = { key_base64: toUrl(key) };
    this.editor = new ValueEditor(show(key), this.mayWrite, () => this.#showDraft());
    this.about = h('p', { class: 'about' }, 'Reading …');
    this.notice = h('div', { class: 'notices', role: 'status' });
    this.content = h('div', { class: 'content' });
    this.buttons = h('div', { class: 'buttons' });
    this.drawer = h('div', { class: 'drawer' });
    const text = decode(key);
    fill(place,
      h('div', { class: 'title' },
        h('a', { class: 'back', href: dataAddress(), 'aria-label': 'Back to the keys' }, '←'),
        h('h2', { class: 'key' }, h('bdi', {}, show(key))),
        h('span', { class: 'group' }, text !== null && copyButton(text, 'Copy the name'), copyButtons(caller, key, false, this))),
      this.about, this.notice, this.content, this.buttons, this.drawer);
    const { signal } = this.#ended;
    connection.follow({ signal, keys: this.range, read: () => this.#read(), showFault: message => update(this.about, message) });
    connection.follow({ signal, isTimed: true, read: () => this.#readLease() });
  }

  close() {
    this.#ended.abort();
    this.editor.close();
  }

  get isChanged() {
    return this.editor.isChanged;
  }

  get field() {
    return this.editor.field;
  }

  async #read() {
    const { signal } = this.#ended;
    // Most revisions concern other keys, and a value may be large.
    const probe = this.#known > 0 && await get('keys', { ...this.range, keys_only: true }, signal);
    if (!probe || probe.keys[0]?.revision !== this.#latest?.revision) {
      const known = this.#known;
      const { keys, revision } = await get('keys', this.range, signal);
      if (revision < known)
        this.#known = 0; // The store was restored from a snapshot.
      this.#learn(keys[0], revision);
      this.#reconcile();
    }
    this.#renderButtons();
    await this.#readAuthor();
  }

  async #readAuthor() {
    const revision = this.#latest?.revision;
    if (!revision || revision === this.#author.revision)
      return;
    const query = { ...this.range, descending: true, limit: 1, keys_only: true };
    const { changes: [last] } = await get('history', query, this.#ended.signal);
    this.#author = { revision, text: last?.revision === revision ? `Written ${authorOf(last)}` : 'Written before the history begins' };
    this.#renderAbout();
  }

  async #readLease() {
    const lease = this.#latest?.lease ?? '0';
    if (lease === '0')
      return;
    try {
      const { ttl } = await get(`leases/${lease}`, {}, this.#ended.signal);
      this.#expiry = `, which expires in ${duration(ttl)} unless it is renewed`;
    } catch (fault) {
      if (!isProblem(fault, 'lease_not_found', 'denied'))
        throw fault;
      this.#expiry = '';
    }
    this.#renderAbout();
  }

  /**
   * Notes the key as it was at a revision of the store. Responses arrive in any order.
   * @param {KeyBody | undefined} body
   * @param {number} revision
   */
  #learn(body, revision) {
    if (revision <= this.#known)
      return;
    this.#latest = body;
    this.#known = revision;
    if (this.#written && body && body.revision > this.#written.revision)
      this.#written = undefined;
  }

  /** Shows the latest version, unless that would replace a draft. During a save it waits, because the news may be the save itself. */
  #reconcile() {
    if (this.#isSaving || this.#ended.signal.aborted)
      return;
    if (!this.isChanged || (this.#latest && this.editor.has(valueOf(this.#latest))))
      this.#takeLatest();
    else
      this.#render();
  }

  #takeLatest() {
    this.#base = this.#latest;
    this.editor.original = valueOf(this.#base);
    this.editor.set(this.editor.original);
    this.#render();
  }

  get #isEditable() {
    return Boolean(this.#base) && (this.#isRevealed || !isSecret(this.key, this.editor.original));
  }

  #render() {
    if (!this.#base) {
      fill(this.content, h('p', { class: 'soft' }, 'This key does not exist. It was deleted, or its lease expired.'));
    } else if (!this.#isEditable) {
      fill(this.content, h('p', { class: 'read' }, `${maskOf(this.editor.original)} `, actionButton('Show the value', () => {
        this.#isRevealed = true;
        this.#render();
      })));
    } else if (!this.editor.element.isConnected) {
      fill(this.content, this.editor.element);
      if (document.activeElement?.contains(this.content))
        selectMatch(this.field, filterOf('search').trim());
    }
    this.#renderAbout();
    this.#renderConflict();
    this.#showDetail(this.#isEditable ? this.#detail : null);
  }

  #renderAbout() {
    const body = this.#latest;
    update(this.about, h('a', { href: `#history/${toUrl(this.key)}` }, 'Who changed it'), body && [
      h('span', { title: `Created at revision ${count(body.create_revision)}` },
        `Version ${count(body.version)}, revision ${count(body.revision)}`),
      this.#author.revision === body.revision && h('bdi', {}, this.#author.text),
      body.lease !== '0' && h('span', {}, 'Deleted with lease ', leaseLink(body.lease), this.#expiry)]);
  }

  #renderButtons() {
    const mayEdit = this.mayWrite && this.#isEditable;
    const written = this.#written;
    /** @type {(label: string, detail: 'draft' | 'versions') => HTMLElement} */
    const toggle = (label, detail) => h('button', {
      'aria-pressed': String(this.#detail === detail),
      onclick: () => {
        this.#showDetail(this.#detail === detail ? null : detail);
        // On a phone, the drawer is below the screen, and its content arrives later.
        if (this.#detail && this.drawer.getBoundingClientRect().bottom > innerHeight)
          this.buttons.scrollIntoView();
      },
    }, label);
    const save = actionButton(this.#isSaving ? 'Saving …' : 'Save', () => this.save(), 'primary');
    save.disabled = this.#isSaving;
    save.title = 'Ctrl+S or ⌘S';
    update(this.buttons,
      mayEdit && [save, toggle('Show changes', 'draft'), actionButton('Discard changes', () => this.#discard())],
      this.#isEditable && toggle('Versions', 'versions'),
      written && written.revision > connection.compacted
        && actionButton(`Undo the ${written.verb} …`, async () => await this.#discard() && undo(written.revision, this.range)),
      h('span', { class: 'space' }),
      this.mayWrite && this.#base && actionButton('Delete …', () => this.#delete(), 'danger'));
  }

  #renderConflict() {
    const latest = this.#latest;
    const theirs = valueOf(latest);
    const hadLease = !latest && this.#base?.lease !== '0';
    const gone = hadLease ? 'This key expired, or was deleted,' : 'Someone deleted this key';
    fill(this.notice, latest?.revision !== this.#base?.revision && h('div', { class: 'notice warning' },
      h('p', {}, `${latest ? 'Someone changed this key' : gone} while you were editing. Nothing was overwritten.`),
      latest && renderDifference({ key: this.key, before: this.editor.original, after: theirs }, this.#isRevealed),
      latest && h('details', {}, h('summary', {}, 'Their value'), renderValue(theirs)),
      h('div', { class: 'buttons' },
        actionButton('Discard mine', () => this.#takeLatest()),
        actionButton(hadLease ? 'Save it again, without an expiry' : 'Overwrite theirs', () => this.#saveOver(latest)))));
  }

  /** @param {'draft' | 'versions' | null} detail */
  #showDetail(detail) {
    this.#detail = detail;
    this.#renderButtons();
    const restore = this.mayWrite ? this.#restore.bind(this) : undefined;
    fill(this.drawer, detail === 'versions' && renderVersions(this.key, this.#isRevealed, restore));
    this.#showDraft();
  }

  #showDraft() {
    if (this.#detail !== 'draft')
      return;
    try {
      const draft = { key: this.key, before: valueOf(this.#latest), after: this.editor.value() };
      fill(this.drawer, h('h3', {}, 'What a save would change'),
        renderDifference(draft, this.#isRevealed || !isSecret(this.key, draft.before)));
    } catch (fault) {
      fill(this.drawer, h('p', { class: 'fault' }, messageOf(fault)));
    }
  }

  /** @param {Bytes} value */
  async #restore(value) {
    if (!await confirmDiscard(this.isChanged))
      return;
    this.editor.set(value);
    this.#showDetail('draft');
    tell('The editor now holds this version. Save it to restore it.');
  }

  async #discard() {
    const isConfirmed = await confirmDiscard(this.isChanged);
    if (isConfirmed)
      this.#takeLatest();
    return isConfirmed;
  }

  async save() {
    if (this.isChanged)
      await this.#saveOver(this.#base);
    else
      tell('There is no change to save.');
  }

  /** @param {KeyBody | undefined} seen The version to replace. */
  async #saveOver(seen) {
    if (this.#isSaving)
      return;
    const value = this.editor.value();
    clearMessages();
    this.#isSaving = true;
    this.#renderButtons();
    try {
      if (!await confirmValue({ key: this.key, before: seen && valueOf(seen), after: value }))
        return;
      const put = { value_base64: toBase64(value), ignore_lease: seen && seen.lease !== '0' };
      const { succeeded, revision, body } = await putIfAt(this.key, seen?.revision ?? 0, put);
      this.#learn(body, revision);
      if (succeeded) {
        this.#base = body;
        this.editor.original = value;
        this.#written = { revision, verb: 'save' };
        this.#isRevealed ||= isSecret(this.key, value);
      } else if (!body || !this.editor.has(valueOf(body))) {
        throw new Error('Not saved, because the key is no longer the version that you edited.');
      }
      tell('Saved.');
    } catch (fault) {
      throw isProblem(fault, 'denied') ? new Error('Not saved, because your roles do not allow this change.', { cause: fault }) : fault;
    } finally {
      this.#isSaving = false;
      this.#reconcile();
    }
  }

  async #delete() {
    // The pane follows the key while the dialog is open.
    const asked = this.#base;
    if (!asked)
      return;
    await ask({
      title: 'Delete this key',
      text: [
        h('bdi', {}, show(this.key)),
        `Version ${count(asked.version)}${this.isChanged ? ', and your unsaved changes' : ''}`,
        asked.lease !== '0' && await warnOfLocks(this.key, entry => entry.key === toBase64(this.key)),
      ],
      button: 'Delete',
      isDangerous: true,
      action: async () => {
        const name = { key_base64: toBase64(this.key) };
        const { succeeded, revision } = await transact({ compare: [{ ...name, revision: asked.revision }], then: [{ delete: name }] });
        connection.check();
        if (!succeeded)
          throw new Error('Someone changed or deleted it in the meantime, so it was not deleted by you. Close this and look at it again.');
        this.#learn(undefined, revision);
        this.#written = { revision, verb: 'deletion' };
        this.#takeLatest();
        tell('Deleted.');
      },
    });
  }
}
