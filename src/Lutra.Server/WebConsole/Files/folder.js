// The keys of a folder as one JSON document: edit, import, export and delete them together.

import { change, get, send } from './api.js';
import { decode, field, show, toBase64, toUrl } from './bytes.js';
import { ask, confirmDiscard, download, fileButton, fill, h, tell } from './dom.js';
import { confirmJson } from './editor.js';
import { counted } from './format.js';
import { undo } from './revert.js';
import { maskDocument, preview } from './secrets.js';

/** Whether the keys below this prefix can be a document. */
export const isDocumentPrefix = prefix => /[/:]$/.test(decode(prefix) ?? '');

export class FolderPane {
  constructor(place, caller, prefix) {
    Object.assign(this, { place, caller, prefix, name: decode(prefix), ended: new AbortController() });
    // A proxy may merge the slashes of a path, and so name another folder.
    this.path = `config/?prefix=${encodeURIComponent(this.name)}`;
    this.range = { prefix_base64: toUrl(prefix) };
    this.fault = h('p', { class: 'fault', role: 'alert' });
    this.input = h('textarea', { 'aria-label': 'The folder as JSON', spellcheck: 'false', rows: 20 });
    fill(place, h('p', { class: 'soft' }, 'Reading …'));
    this.read();
  }

  close() {
    this.ended.abort();
  }

  get isChanged() {
    return Boolean(this.stored) && !this.isMasked && this.input.value !== this.stored.text;
  }

  async read() {
    this.input.readOnly = true;
    try {
      const answer = await send('GET', this.path, { signal: this.ended.signal });
      this.stored = { text: (await answer.text()).replaceAll('\r\n', '\n'), tag: tagOf(answer) };
      const masked = this.isRevealed ? null : maskDocument(this.name, this.stored.text);
      this.render(masked ?? this.stored.text, masked !== null);
    } catch (fault) {
      // A folder that is too large or not text can still be deleted.
      this.stored = null;
      this.render('');
      this.fault.textContent = fault.message;
    }
  }

  render(text, isMasked = false) {
    const { stored, input, caller: { may_write: mayWrite } } = this;
    const button = (label, action, kind) => h('button', { class: kind, onclick: () => this.run(action) }, label);
    this.isMasked = isMasked;
    this.fault.textContent = '';
    Object.assign(input, { value: text, readOnly: isMasked || !mayWrite });
    fill(this.place,
      h('div', { class: 'title' },
        h('a', { class: 'back', href: '#data', 'aria-label': 'Back to the keys' }, '←'),
        h('h2', { class: 'key' }, h('bdi', {}, show(this.prefix)))),
      stored && h('div', { class: 'editor' },
        h('div', { class: 'tools' },
          h('span', { class: 'soft space' }, isMasked ? 'Secrets are hidden' : 'Each value is a key'),
          button('Export', () => this.export(), 'quiet'),
          mayWrite && fileButton('Import', file => this.import(file))),
        h('div', { class: 'value' }, input)),
      this.fault,
      h('div', { class: 'buttons' },
        isMasked && button(mayWrite ? 'Show secrets and edit' : 'Show secrets', () => this.reveal(), 'primary'),
        stored && mayWrite && !isMasked && button('Review and save …', () => this.review(), 'primary'),
        button('Reload', async () => await confirmDiscard(this.isChanged) && this.read()),
        this.written && button('Undo the last change …', () => this.undo()),
        h('span', { class: 'space' }),
        mayWrite && button('Delete the folder …', () => this.delete(), 'danger')));
  }

  /** An error stays below the editor, because it may name a line. */
  async run(action) {
    this.fault.textContent = '';
    try {
      await action();
    } catch (fault) {
      this.fault.textContent = fault.message;
      const line = /^Line (\d+):/.exec(fault.message);
      if (line)
        this.selectLine(Number(line[1]));
    }
  }

  selectLine(number) {
    const lines = this.input.value.split('\n', number);
    const end = lines.join('\n').length;
    // Browsers scroll to the cursor when a field gets the focus, but not to a new selection.
    this.input.setSelectionRange(end, end);
    this.input.focus();
    this.input.setSelectionRange(end - lines.at(-1).length, end);
  }

  reveal() {
    this.isRevealed = true;
    this.render(this.stored.text);
  }

  export() {
    const name = this.name.split('/').filter(Boolean).join('-') || 'keys';
    download(`${name}.json`, new Blob([this.isMasked ? this.stored.text : this.input.value]));
  }

  async import(file) {
    const text = decode(new Uint8Array(await file.arrayBuffer()));
    if (text === null || /\.(ya?ml|env)$/i.test(file.name))
      throw new Error(`${file.name} is not JSON in UTF-8. For YAML and .env files, use lutra apply.`);
    if (!await confirmDiscard(this.isChanged))
      return;
    this.render(text.replace(/^\ufeff/, ''));
    await this.run(() => this.review());
  }

  /** Shows what a save would change, and saves only if the folder is then still as it was shown. */
  async review() {
    const body = this.input.value;
    const planned = await send('PUT', this.path, { body, query: { prune: true, dry_run: true }, signal: this.ended.signal });
    const tag = tagOf(planned);
    const { changes, kept } = await planned.json();
    const leased = kept > 0 ? ` The folder keeps ${counted(kept, 'other key')} with a lease.` : '';
    if (this.input.value !== body)
      return this.review();
    if (changes.length === 0) {
      tell(`There is no difference to save.${leased}`);
      return this.read();
    }
    const updates = changes.filter(one => one.type === 'update');
    if (!await confirmJson(updates.map(one => ['key', 'before', 'after'].map(name => field(one, name)))))
      return;
    const isConflict = tag !== this.stored.tag;
    const isSaved = await ask({
      title: `Change ${counted(changes.length, 'key')} in ${show(this.prefix)}`,
      text: isConflict
        ? h('strong', { class: 'fault' }, 'Someone changed this folder while you were editing. Saving replaces their changes, as shown.')
        : `All of them change in one revision.${leased}`,
      content: this.renderChanges(changes),
      button: isConflict ? 'Overwrite theirs' : 'Save',
      isDangerous: isConflict,
      action: async () => {
        const saved = await send('PUT', this.path, { body, query: { prune: true }, headers: { 'If-Match': tag } }).catch(fault => {
          throw fault.status === 412 ? new Error('The folder has just changed, so nothing was saved. Cancel and review it again.') : fault;
        });
        this.written = (await saved.json()).revision;
      },
    });
    if (isSaved) {
      await this.read();
      tell('Saved.');
    }
  }

  renderChanges(changes) {
    const rows = changes.map(one => {
      const key = field(one, 'key');
      const kind = { create: 'created', update: 'changed', delete: 'deleted' }[one.type];
      return h('tr', {},
        h('td', {}, h('span', { class: `kind ${kind}` }, kind)),
        h('td', {}, h('bdi', {}, show(key.subarray(this.prefix.length)))),
        ['before', 'after'].map(side => h('td', { class: 'whole', 'data-label': `${side}:` },
          h('bdi', {}, preview(key, field(one, side), Infinity)))));
    });
    return h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Differences' }, h('table', { class: 'stacked' },
      h('thead', {}, h('tr', {}, ['Change', 'Key', 'Before', 'After'].map(name => h('th', { scope: 'col' }, name)))),
      h('tbody', {}, rows)));
  }

  async undo() {
    if (await confirmDiscard(this.isChanged) && await undo(this.written, this.range)) {
      this.written = null;
      await this.read();
    }
  }

  async delete() {
    const { count, revision } = await get('keys', { ...this.range, count_only: true });
    if (count === 0)
      return tell('The folder has no keys.');
    const keys = { prefix_base64: toBase64(this.prefix) };
    await ask({
      title: `Delete ${counted(count, 'key')}`,
      text: `This deletes all keys that begin with ${show(this.prefix)}${this.isChanged ? ' and discards your unsaved changes' : ''}.`,
      button: 'Delete',
      isDangerous: true,
      action: async () => {
        const done = await change('POST', 'txn', { compare: [{ ...keys, revision: revision + 1, is: '<' }], then: [{ delete: keys }] });
        if (!done.succeeded)
          throw new Error('Someone wrote to the folder in the meantime, so nothing was deleted. Cancel and look at it again.');
        const { deleted } = done.results[0].delete;
        this.written = deleted > 0 && done.revision;
        await this.read();
        tell(`Deleted ${counted(deleted, 'key')}.`);
      },
    });
  }
}

/** A proxy that compresses a response marks its tag as weak, which If-Match would refuse. */
function tagOf(answer) {
  return answer.headers.get('ETag').replace(/^W\//, '');
}
