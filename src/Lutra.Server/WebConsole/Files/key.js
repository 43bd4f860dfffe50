// One key: its value to read and change, its lease, and its earlier versions.

import { change, get, watch } from './api.js';
import { decode, diff, encode, field, show, toBase64, toUrl } from './bytes.js';
import { ask, attempt, confirmDiscard, copyButton, fill, h, tell, update } from './dom.js';
import { confirmJson, renderValue, ValueEditor } from './editor.js';
import { count, duration, size } from './format.js';
import { undo } from './revert.js';
import { isSecret, mask } from './secrets.js';

const versionsAtOnce = 10;
const resumeMillis = 2000;

/** Creates a key that must not exist yet. Returns its bytes. */
export async function createKey(name, value, ttl) {
  const key = encode(name);
  const lease = ttl ? await grantLease(Number(ttl)) : undefined;
  const done = await write(key, encode(value), 0, { lease });
  if (done.succeeded)
    return key;
  if (lease)
    await change('DELETE', `leases/${lease}`);
  throw new Error('This key already exists. Open it to change it.');
}

/** Chooses the id itself, since those that a node chooses may be too large for a number of JavaScript. */
async function grantLease(ttl) {
  const id = 1 + Math.floor(Math.random() * (Number.MAX_SAFE_INTEGER - 1));
  await change('POST', 'leases', { ttl, id });
  return id;
}

/** Writes only where the key still has the revision that the user saw. */
async function write(key, value, revision, { lease, keepsLease } = {}) {
  const name = { key_base64: toBase64(key) };
  const put = { ...name, value_base64: toBase64(value), lease, ignore_lease: keepsLease };
  return change('POST', 'txn', { compare: [{ ...name, revision }], then: [{ put }], else: [{ get: name }] });
}

export class KeyPane {
  constructor(place, caller, key) {
    Object.assign(this, { place, caller, key, known: 0, ended: new AbortController() });
    this.notice = h('div', { class: 'notices', role: 'status' });
    this.versions = h('div', { class: 'versions' });
    update(place, h('p', { class: 'soft' }, 'Reading …'));
    attempt(async () => {
      await this.read();
      this.follow();
    });
  }

  close() {
    this.ended.abort();
    clearInterval(this.countdown);
  }

  get isChanged() {
    return this.editor && this.editor.isChanged();
  }

  /** As after the user's own write, whose event may arrive before its response. */
  get editorHasLatest() {
    return this.latest && this.editor?.has(field(this.latest, 'value'));
  }

  async read() {
    const { keys, revision } = await get('keys', { key_base64: toUrl(this.key) }, this.ended.signal);
    this.learn(keys[0], revision);
    this.showLatest();
  }

  /** Notes the key as it was at a revision of the store. Responses and events arrive in any order: returns false if this is no news. */
  learn(body, revision) {
    if (revision <= this.known)
      return false;
    [this.latest, this.known] = [body, revision];
    return true;
  }

  take(body, editor) {
    clearInterval(this.countdown);
    this.entry = body && { ...body, bytes: field(body, 'value') };
    this.notice.replaceChildren();
    this.versions.replaceChildren();
    this.render(editor);
  }

  /** Watches the key. A watch ends when the node restarts or its first revision was compacted; the key is then read again. */
  async follow() {
    const { signal } = this.ended;
    const name = { key_base64: toUrl(this.key) };
    for (let isResumed = false; !signal.aborted; isResumed = true) {
      try {
        if (isResumed) {
          const { keys, revision } = await get('keys', name, signal);
          this.showNews(keys[0], revision);
        }
        for await (const { events = [] } of watch({ ...name, revision: this.known + 1 }, signal)) {
          const last = events.at(-1);
          if (last)
            this.showNews(last.type === 'delete' ? undefined : last.kv, last.kv.revision);
        }
      } catch {
        // The page stays as it is; a write still compares revisions.
      }
      await new Promise(resolve => setTimeout(resolve, resumeMillis));
    }
  }

  /** Shows a change of others at once, unless the user is editing: then it says so. */
  showNews(body, revision) {
    const isSame = body?.revision === this.latest?.revision;
    if (this.learn(body, revision) && !isSame)
      this.showLatest();
  }

  showLatest() {
    if (!this.isChanged || this.editorHasLatest)
      this.take(this.latest);
    else if (this.latest && this.latest.revision === this.written)
      this.take(this.latest, this.editor); // The user typed on while saving.
    else
      this.warn();
  }

  warn() {
    const { latest } = this;
    update(this.notice, h('div', { class: 'notice warning' },
      h('p', {}, latest ? 'Someone changed this key while you were editing. Nothing was overwritten.' : 'Someone deleted this key while you were editing.'),
      latest && h('details', {}, h('summary', {}, 'Their value'), renderValue(field(latest, 'value'))),
      h('div', { class: 'buttons' },
        h('button', { onclick: () => this.take(latest) }, 'Discard mine'),
        h('button', { onclick: () => this.save(latest?.revision ?? 0) }, 'Overwrite theirs'))));
  }

  render(editor) {
    const { entry, key, caller } = this;
    const head = h('div', { class: 'title' },
      h('a', { class: 'back', href: '#data', 'aria-label': 'Back to the keys' }, '←'),
      h('h2', { class: 'key' }, h('bdi', {}, show(key))),
      decode(key) !== null && copyButton(decode(key), 'Copy the key'),
      h('a', { href: `#history/${toUrl(key)}` }, 'Who changed it'));
    if (!entry) {
      this.editor = null;
      this.place.replaceChildren(head, this.notice, h('p', { class: 'soft' }, 'This key does not exist. It was deleted, or its lease expired.'));
      return;
    }
    const isHidden = !this.isRevealed && !editor && isSecret(key, entry.bytes);
    this.editor = editor ?? new ValueEditor(entry.bytes, caller.may_write);
    const lease = entry.lease !== '0' && h('dd', {}, `lease ${entry.lease}`);
    const fact = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
    fill(this.place, head,
      h('dl', { class: 'facts' },
        fact('Revision', count(entry.revision)),
        fact('Version', `${count(entry.version)}${entry.version === 1 ? '' : `, created at revision ${count(entry.create_revision)}`}`),
        fact('Size', size(entry.bytes.length)),
        lease && h('div', {}, h('dt', {}, 'Deleted'), lease)),
      this.notice,
      isHidden
        ? h('p', { class: 'read' }, `${mask} `, h('button', { onclick: () => this.reveal() }, 'Show the value'))
        : this.editor.element,
      caller.may_write && h('div', { class: 'buttons' },
        !isHidden && h('button', { class: 'primary', onclick: () => this.save(this.entry.revision) }, 'Save'),
        !isHidden && h('button', { onclick: () => this.take(this.latest) }, 'Discard changes'),
        entry.revision === this.written && h('button', { onclick: () => attempt(() => this.undo()) }, 'Undo the save …'),
        h('span', { class: 'space' }),
        h('button', { class: 'danger', onclick: () => this.delete() }, 'Delete …')),
      !isHidden && h('section', { class: 'history' }, h('div', { class: 'title' }, h('h3', {}, 'Earlier versions'),
        entry.version > 1 && h('button', { onclick: event => {
          event.target.remove();
          attempt(() => this.readVersions());
        } }, 'Show them')),
      entry.version === 1 && h('p', { class: 'soft' }, 'This is the first version.'), this.versions));
    if (lease)
      attempt(() => this.countDown(lease));
  }

  reveal() {
    this.isRevealed = true;
    this.take(this.latest);
  }

  async undo() {
    if (!await confirmDiscard(this.isChanged))
      return;
    this.take(this.latest);
    await undo(this.written, { key_base64: toUrl(this.key) });
  }

  async countDown(place) {
    const { ttl } = await get(`leases/${this.entry.lease}`, {}, this.ended.signal);
    const end = performance.now() + ttl * 1000;
    const tick = () => place.textContent = `in ${duration((end - performance.now()) / 1000)}, unless lease ${this.entry.lease} is renewed`;
    tick();
    this.countdown = setInterval(tick, 1000);
  }

  save(revision) {
    return attempt(async () => {
      const { editor } = this;
      const value = editor.value();
      if (this.latest && !await confirmJson([[this.key, field(this.latest, 'value'), value]]))
        return;
      const { succeeded, results, revision: now } = await write(this.key, value, revision, { keepsLease: this.entry?.lease !== '0' && revision !== 0 });
      if (succeeded) {
        [editor.original, this.written, this.isRevealed] = [value, now, true];
      } else {
        this.learn(results[0].get.keys[0], now);
        if (!this.editorHasLatest) {
          this.warn();
          return;
        }
      }
      await this.read();
      tell('Saved.');
    });
  }

  delete() {
    const name = { key_base64: toBase64(this.key) };
    return ask({
      title: 'Delete this key',
      text: show(this.key),
      button: 'Delete',
      isDangerous: true,
      action: async () => {
        const { succeeded, results, revision } = await change('POST', 'txn', { compare: [{ ...name, revision: this.entry.revision }], then: [{ delete: name }], else: [{ get: name }] });
        if (!succeeded) {
          this.learn(results[0].get.keys[0], revision);
          this.warn();
          throw new Error('Someone changed it in the meantime, so it was not deleted. Close this and look at the new value.');
        }
        tell('Deleted.');
      },
    });
  }

  /** Goes back from version to version, as far as the history is kept. */
  async readVersions(before = this.entry, newer = this.entry.bytes) {
    const { compact_revision: oldest } = await get('status');
    const list = this.versions;
    for (let shown = 0; shown < versionsAtOnce; shown++) {
      if (before.version === 1) {
        list.append(h('p', { class: 'soft' }, 'Before this version the key did not exist.'));
        return;
      }
      if (before.revision - 1 < Math.max(oldest, 1)) {
        list.append(h('p', { class: 'soft' }, `Older versions were compacted: the history begins at revision ${count(oldest)}.`));
        return;
      }
      const { keys: [body] } = await get('keys', { key_base64: toUrl(this.key), revision: before.revision - 1 }, this.ended.signal);
      if (!body)
        return;
      list.append(this.renderVersion(body, newer));
      [before, newer] = [body, field(body, 'value')];
    }
    list.append(h('button', { class: 'more', onclick: event => {
      event.target.remove();
      attempt(() => this.readVersions(before, newer));
    } }, 'Show older versions'));
  }

  renderVersion(body, newer) {
    const bytes = field(body, 'value');
    const [from, to] = [decode(bytes), decode(newer)];
    const lines = from !== null && to !== null && from.length < 200_000 ? diff(from, to) : null;
    return h('details', {},
      h('summary', {}, h('strong', {}, `Version ${count(body.version)}`), ` revision ${count(body.revision)}, ${size(bytes.length)} `,
        h('bdi', { class: 'preview' }, isSecret(this.key, bytes) ? mask : show(bytes.subarray(0, 120)))),
      renderValue(bytes),
      lines?.some(line => line.kind !== 'same') && h('div', {}, h('h4', {}, 'Changed by the next version'),
        h('pre', { class: 'diff', tabindex: 0 }, lines.map(line => h('span', { class: line.kind }, `${{ same: ' ', removed: '−', added: '+' }[line.kind]} ${line.text}\n`)))),
      this.caller.may_write && h('button', { onclick: async () => {
        if (!await confirmDiscard(this.isChanged))
          return;
        this.editor.set(bytes);
        this.editor.element.scrollIntoView({ block: 'nearest' });
        tell('The editor now holds this version. Save it to restore it.');
      } }, 'Restore …'));
  }
}
