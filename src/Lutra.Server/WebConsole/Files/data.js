// The keys as a tree of folders, a search, and beside them the chosen key.

import { get } from './api.js';
import { encode, fromBase64, show, toUrl, urlOf } from './bytes.js';
import { ask, attempt, h, update } from './dom.js';
import { FolderPane, isDocumentPrefix } from './folder.js';
import { count, counted, size } from './format.js';
import { createKey, KeyPane } from './key.js';
import { isSecret, mask } from './secrets.js';

const pageEntries = 200;
const entriesMax = 1000;
const refreshMillis = 2500;
const delimiterName = 'lutra-delimiter';
const noBytes = new Uint8Array();

export class DataPage {
  constructor(place, caller, path) {
    this.caller = caller;
    this.delimiter = localStorage.getItem(delimiterName) ?? '/';
    this.tree = h('ul', { class: 'tree', role: 'tree', 'aria-label': 'Keys', onkeydown: event => this.move(event) });
    this.results = h('div', { class: 'results', hidden: true });
    this.search = h('input', { type: 'search', 'aria-label': 'Search in keys', placeholder: 'Search in keys', spellcheck: 'false', oninput: () => this.find() });
    this.pane = h('section', { class: 'pane', 'aria-label': 'The selected key or folder' });
    const delimiters = ['/', ':', '.', '-', '_', ''];
    place.append(
      h('section', { class: 'browser', 'aria-label': 'All keys' }, h('h1', { class: 'unseen' }, 'Data'),
        h('div', { class: 'tools' }, this.search,
          h('select', { 'aria-label': 'Folder separator', title: 'Folder separator', onchange: event => this.separate(event.target.value) },
            delimiters.map(one => h('option', { value: one, selected: one === this.delimiter }, one === '' ? 'no folders' : `folders by ${one}`))),
          caller.may_write && h('button', { onclick: () => this.create() }, 'New key'),
          caller.may_write && h('button', { onclick: () => this.createFolder() }, 'New folder')),
        this.results, this.tree),
      this.pane);
    this.build();
    this.show(path);
    this.refresh();
  }

  leave() {
    clearTimeout(this.timer);
    this.searching?.abort();
    this.selected?.close();
    this.hasLeft = true;
  }

  get isChanged() {
    return this.selected?.isChanged;
  }

  /** Opens the key or folder of a link, in a new element, so that a late response to the previous one cannot replace it. */
  show([encoded, kind]) {
    this.selected?.close();
    this.selected = null;
    this.pane.replaceWith(this.pane = this.pane.cloneNode());
    this.opened = kind ? `${encoded}/${kind}` : encoded;
    document.querySelector('.page.data').classList.toggle('has-key', Boolean(encoded));
    this.mark();
    if (encoded) {
      const name = fromBase64(encoded);
      const Pane = kind === 'folder' && isDocumentPrefix(name) ? FolderPane : KeyPane;
      this.selected = new Pane(this.pane, this.caller, name);
    } else {
      update(this.pane, h('div', { class: 'empty' }, h('p', {}, 'Select a key, or open a folder to see its keys as one document.')));
    }
  }

  mark() {
    for (const row of this.tree.querySelectorAll('[aria-selected]'))
      row.setAttribute('aria-selected', String(Boolean(this.opened) && (row.dataset.key ?? row.dataset.path) === this.opened));
  }

  separate(delimiter) {
    this.delimiter = delimiter;
    localStorage.setItem(delimiterName, delimiter);
    this.build();
  }

  /** One root for all keys, or one for each range that the user may read. */
  build() {
    this.roots = this.caller.ranges
      ? this.caller.ranges.map(range => new Folder(this, fromBase64(range.from), { range: range.is_prefix ? null : range }))
      : [new Folder(this, noBytes, {})];
    this.tree.replaceChildren(...this.roots.map(root => root.element));
    if (this.roots.length === 0)
      this.tree.append(h('li', { role: 'none', class: 'empty' }, 'You have no permission to read keys.'));
    this.roots[0]?.row.setAttribute('tabindex', '0');
    this.roots.forEach(root => root.open());
  }

  /** Follows the store: when its revision has changed, the open folders are read again. */
  async refresh() {
    if (!document.hidden && !this.hasLeft) {
      try {
        const { revision } = await get('status');
        if (this.revision !== undefined && revision !== this.revision) {
          for (const root of this.roots)
            await root.refresh();
        }
        this.revision = revision;
      } catch {
        // The next try may succeed; the cluster page tells what is wrong.
      }
    }
    if (!this.hasLeft)
      this.timer = setTimeout(() => this.refresh(), refreshMillis);
  }

  find() {
    this.searching?.abort();
    const text = this.search.value;
    this.results.hidden = text === '';
    this.tree.hidden = text !== '';
    if (text === '')
      return;
    this.searching = new AbortController();
    attempt(() => this.lookFor(text, this.searching.signal));
  }

  /** Reads on until a page of matches is there or the store ends, and says how far it is. */
  async lookFor(text, signal, { range, next } = { range: 0 }, found = [], scanned = 0) {
    const state = h('p', { class: 'soft', role: 'status' }, 'Searching …');
    const rows = h('ul', { class: 'tree flat' });
    this.results.replaceChildren(state, rows);
    const wanted = found.length + pageEntries;
    const prefixes = this.caller.ranges ? this.caller.ranges.filter(one => one.is_prefix).map(one => one.from) : [undefined];
    while (range < prefixes.length && found.length < wanted) {
      const prefix = prefixes[range];
      const page = await get('console/search', { contains: text, prefix_base64: prefix && urlOf(prefix), from_base64: next && urlOf(next), limit: pageEntries }, signal);
      scanned += page.scanned;
      found.push(...page.entries);
      next = page.next;
      if (!next)
        range++;
      rows.replaceChildren(...found.map(entry => h('li', {}, keyLink(entry, noBytes))));
      state.textContent = `${counted(found.length, 'key')} of ${count(scanned)} searched`;
    }
    const isEnd = range === prefixes.length;
    state.textContent = found.length === 0 ? `No key contains "${text}".` : `${isEnd ? '' : 'The first '}${counted(found.length, 'key')} with "${text}"`;
    if (!isEnd)
      this.results.append(h('button', { class: 'more', onclick: () => attempt(() => this.lookFor(text, signal, { range, next }, found, scanned)) }, 'Search further'));
  }

  create() {
    let made;
    return ask({
      title: 'New key',
      fields: [
        { name: 'key', label: 'Key', required: true, value: this.currentFolder() },
        { name: 'value', label: 'Value', type: 'textarea' },
        { name: 'ttl', label: 'Time to live', type: 'number', hint: 'Seconds until the key is deleted. Empty: never.' },
      ],
      button: 'Create',
      action: async ({ key, value, ttl }) => {
        made = await createKey(key, value, ttl);
      },
    }).then(isDone => {
      if (isDone)
        location.hash = `data/${toUrl(made)}`;
    });
  }

  async createFolder() {
    let prefix;
    const isNamed = await ask({
      title: 'New folder',
      text: 'In the next step, write its keys as JSON or import a file.',
      fields: [{ name: 'folder', label: 'Folder', required: true, value: this.currentFolder(), placeholder: 'shop/' }],
      button: 'Next',
      action: ({ folder }) => prefix = encode(folder.endsWith('/') ? folder : `${folder}/`),
    });
    if (isNamed)
      location.hash = `data/${toUrl(prefix)}/folder`;
  }

  currentFolder() {
    const row = this.tree.querySelector('[tabindex="0"]');
    return row?.dataset.folder ?? '';
  }

  /** The keys of trees: up and down, right opens, left closes or goes to the folder. */
  move(event) {
    const rows = [...this.tree.querySelectorAll('.row')].filter(row => row.offsetParent);
    const at = rows.indexOf(document.activeElement);
    if (at < 0)
      return;
    const row = rows[at];
    const isOpen = row.parentElement.getAttribute('aria-expanded');
    const parent = row.parentElement.parentElement.closest('li')?.querySelector('.row');
    const to = {
      ArrowDown: () => rows[at + 1],
      ArrowUp: () => rows[at - 1],
      Home: () => rows[0],
      End: () => rows.at(-1),
      ArrowRight: () => isOpen === 'false' ? row.click() : rows[at + 1],
      ArrowLeft: () => isOpen === 'true' ? row.click() : parent,
    }[event.key];
    if (!to)
      return;
    event.preventDefault();
    to()?.focus();
  }
}

/** A folder of the tree, which reads its entries when it is opened. */
class Folder {
  constructor(page, prefix, { parent, keys, range }) {
    Object.assign(this, { page, prefix, parent, range, entries: [], children: new Map(), isOpen: false });
    this.total = h('span', { class: 'count' }, keys === undefined ? '' : count(keys));
    const name = prefix.length === 0 ? 'All keys' : show(parent ? prefix.subarray(parent.prefix.length) : prefix);
    this.row = h('a', { class: 'row folder', tabindex: -1, 'data-folder': show(prefix), href: `#data`, onclick: event => {
      event.preventDefault();
      this.toggle();
    } }, h('bdi', { class: 'name' }, range ? `from ${name}` : name), this.total);
    this.group = h('ul', { role: 'group', hidden: true });
    const path = `${toUrl(prefix)}/folder`;
    const link = !range && isDocumentPrefix(prefix)
      && h('a', { class: 'open', tabindex: -1, href: `#data/${path}`, 'aria-label': `Open ${show(prefix)} as a document` }, 'Open');
    this.element = h('li', { role: 'treeitem', 'aria-expanded': 'false', 'aria-selected': 'false', 'data-path': path },
      this.row, link, this.group);
    this.row.addEventListener('focus', () => {
      this.page.tree.querySelectorAll('[tabindex="0"]').forEach(stop => stop.tabIndex = -1);
      [this.row, link].filter(Boolean).forEach(stop => stop.tabIndex = 0);
    });
  }

  toggle() {
    return this.isOpen ? this.close() : attempt(() => this.open());
  }

  close() {
    this.isOpen = false;
    this.group.hidden = true;
    this.element.setAttribute('aria-expanded', 'false');
  }

  async open() {
    this.isOpen = true;
    this.group.hidden = false;
    this.element.setAttribute('aria-expanded', 'true');
    await this.read(Math.max(pageEntries, this.entries.length));

    // A folder that holds nothing but a folder opens it as well.
    if (this.entries.length === 1 && this.entries[0].folder)
      await [...this.children.values()][0].open();
  }

  async refresh() {
    if (!this.isOpen)
      return;
    await this.read(Math.min(entriesMax, Math.max(pageEntries, this.entries.length)), true);
    for (const child of this.children.values())
      await child.refresh();
  }

  async read(limit, isRefresh = false) {
    const answer = await get('console/tree', { ...this.query(), limit });
    this.take(answer, answer.entries, isRefresh);
  }

  /** A permission need not be for a whole folder; then its keys are one list. */
  query() {
    return this.range
      ? { from_base64: urlOf(this.range.from), to_base64: this.range.to && urlOf(this.range.to), delimiter: '' }
      : { prefix_base64: toUrl(this.prefix), delimiter: this.page.delimiter };
  }

  async readMore() {
    const answer = await get('console/tree', { ...this.query(), limit: pageEntries, from_base64: urlOf(this.next) });
    this.take(answer, [...this.entries, ...answer.entries], false);
  }

  take(answer, entries, isRefresh) {
    const before = new Map(this.entries.map(entry => [entry.folder ?? entry.key, entry.revision ?? entry.keys]));
    Object.assign(this, { entries, next: answer.next });
    this.total.textContent = count(answer.count);
    const kept = new Map();
    const rows = entries.map(entry => {
      if (entry.folder) {
        const child = this.children.get(entry.folder) ?? new Folder(this.page, fromBase64(entry.folder), { parent: this, keys: entry.keys });
        child.total.textContent = count(entry.keys);
        kept.set(entry.folder, child);
        return child.element;
      }
      const isNew = isRefresh && before.get(entry.key) !== entry.revision;
      const row = h('li', { role: 'treeitem', 'aria-selected': 'false', 'data-key': urlOf(entry.key), class: isNew ? 'changed' : null }, keyLink(entry, this.prefix));
      row.firstChild.tabIndex = -1;
      return row;
    });
    this.children = kept;
    if (answer.next) {
      rows.push(h('li', { role: 'none' }, h('button', { class: 'more', onclick: () => attempt(() => this.readMore()) },
        'Show more')));
    }
    if (entries.length === 0)
      rows.push(h('li', { role: 'none', class: 'empty' }, this.prefix.length === 0 ? 'The store is empty. Add a key, or: lutra put name otter' : 'No keys'));
    place(this.group, rows);
    this.page.mark();
  }
}

/** Puts the rows in their place without touching those that are already there, so that the focus stays. */
function place(group, rows) {
  rows.forEach((row, at) => {
    const have = group.children[at];
    if (have === row)
      return;
    if (have && row.dataset.key && have.dataset.key === row.dataset.key) {
      update(have.firstChild, ...row.firstChild.childNodes);
      have.className = '';
      void have.offsetWidth;
      have.className = row.className;
    } else {
      group.insertBefore(row, have ?? null);
    }
  });
  while (group.children.length > rows.length)
    group.lastChild.remove();
}

function keyLink(entry, prefix) {
  const bytes = fromBase64(entry.key);
  const value = trimmed(fromBase64(entry.preview), entry.size);
  return h('a', { class: 'row', href: `#data/${urlOf(entry.key)}`, title: show(bytes) },
    h('bdi', { class: 'name' }, show(bytes.subarray(prefix.length)) || '(the folder itself)'),
    h('bdi', { class: 'preview' }, isSecret(bytes, value) ? mask : show(value)),
    h('span', { class: 'count' }, size(entry.size)));
}

/** The preview may end within a letter. */
function trimmed(bytes, total) {
  if (bytes.length === total)
    return bytes;
  let end = bytes.length;
  while (end > 0 && (bytes[end - 1] & 0xc0) === 0x80)
    end--;
  return bytes.subarray(0, bytes.length - end > 3 ? bytes.length : Math.max(0, end - 1));
}
