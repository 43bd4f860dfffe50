// The keys as a tree of folders, each of which is read when it is opened.

import { whenSteady } from './aim.js';
import { get } from './api.js';
import { areEqual, encode, fromBase64, headOf, show, startsWith, toBase64, toUrl, urlOf } from './bytes.js';
import { actionButton, attempt, h, update } from './dom.js';
import { isDocumentPrefix } from './folder.js';
import { count, size } from './format.js';
import { describeRange, rangeOf } from './ranges.js';
import { isEncrypted, isSecret, isSecretName, maskOf } from './secrets.js';

/**
 * @import { Bytes } from './bytes.js'
 * @import { KeyEntry, Range } from './ranges.js'
 * @typedef {KeyEntry | { folder: string, keys: number }} Entry
 */

const pageEntries = 200;

export class Tree {
  /** @type {Bytes | undefined} A key or folder that the next refresh brings into view. */
  wanted;

  /**
   * @param {import('./api.js').Caller} caller
   * @param {string} delimiter
   * @param {() => void} onRender
   */
  constructor(caller, delimiter, onRender) {
    this.delimiter = delimiter;
    this.onRender = onRender;
    /** @type {Folder[]} */
    this.roots = (caller.ranges?.map(rangeOf) ?? [{ prefix_base64: '' }]).map(range => new Folder(this, range, 0));
    this.element = h('ul', { class: 'tree', role: 'tree', 'aria-label': 'Keys' }, this.roots.map(root => root.element),
      this.roots.length === 0 && h('li', { role: 'none', class: 'empty' }, 'You have no permission to read keys.'));
    this.element.onkeydown = event => this.#moveFocus(event);
    this.roots[0]?.row.setAttribute('tabindex', '0');
    this.roots.forEach(root => root.setOpen(true));
  }

  async refresh() {
    const { wanted } = this;
    this.wanted = undefined;
    for (const root of this.roots)
      await root.refresh();
    if (wanted?.length)
      await this.roots.find(root => root.isPrefix && startsWith(wanted, root.prefix))?.reveal(wanted);
  }

  /**
   * The keys of trees: up and down, right opens, left closes or goes to the folder.
   * @param {KeyboardEvent} event
   */
  #moveFocus(event) {
    const rows = [...this.element.querySelectorAll('a')].filter(link => link.matches('.row') && link.offsetParent);
    const at = rows.findIndex(row => row === document.activeElement);
    const item = rows[at]?.parentElement;
    const isOpen = item?.getAttribute('aria-expanded');
    const move = {
      ArrowDown: () => rows[at + 1]?.focus(),
      ArrowUp: () => rows[at - 1]?.focus(),
      Home: () => rows[0].focus(),
      End: () => rows.at(-1)?.focus(),
      ArrowRight: () => isOpen === 'false' ? rows[at].click() : rows[at + 1]?.focus(),
      ArrowLeft: () => isOpen === 'true' ? rows[at].click() : item?.parentElement?.closest('li')?.querySelector('a')?.focus(),
    }[event.key];
    if (!item || !move || event.altKey)
      return;
    event.preventDefault();
    move();
  }
}

class Folder {
  /** @type {Map<string, Folder>} */
  #folders = new Map();
  /** @type {Map<string, { revision: number, item: HTMLElement }>} */
  #keys = new Map();
  /** @type {string | undefined} Where the shown entries begin, if a link led far into the folder. */
  #start;
  #limit = pageEntries;
  #hasMore = false;
  #isRead = false;
  /** @type {Promise<unknown>} Reads take turns, so that an older response never replaces a newer one. */
  #reading = Promise.resolve();

  /**
   * @param {Tree} tree
   * @param {Range} range A permission need not be for a prefix; then its keys are one list.
   * @param {number} parentLength
   */
  constructor(tree, range, parentLength) {
    this.tree = tree;
    this.range = range;
    this.isPrefix = range.prefix_base64 !== undefined;
    this.prefix = fromBase64(range.prefix_base64 ?? '');
    this.total = h('span', { class: 'count' });
    const name = this.isPrefix ? show(this.prefix.subarray(parentLength)) || 'All keys' : describeRange(range);
    this.row = h('a', { class: 'row folder', tabindex: -1, href: '#data' }, h('bdi', { class: 'name' }, name), this.total);
    this.group = h('ul', { role: 'group', hidden: true });
    const path = `${toUrl(this.prefix)}/folder`;
    const links = isDocumentPrefix(this.prefix)
      ? [h('a', { class: 'open', tabindex: -1, href: `#data/${path}`, 'aria-label': `Open ${show(this.prefix)} as a document` }, 'Open')]
      : [];
    this.element = h('li', { role: 'treeitem', 'aria-expanded': 'false', 'data-key': path }, this.row, links, this.group);
    this.row.onclick = event => {
      event.preventDefault();
      this.setOpen(Boolean(this.group.hidden));
      attempt(() => this.refresh());
    };
    this.row.onfocus = () => {
      tree.element.querySelectorAll('[tabindex="0"]').forEach(stop => stop.setAttribute('tabindex', '-1'));
      [this.row, ...links].forEach(stop => stop.setAttribute('tabindex', '0'));
    };
  }

  /** @param {boolean} isOpen */
  setOpen(isOpen) {
    this.group.hidden = !isOpen;
    this.element.setAttribute('aria-expanded', String(isOpen));
  }

  async refresh() {
    if (this.group.hidden)
      return;
    const read = () => this.#read();
    this.#reading = this.#reading.then(read, read);
    await this.#reading;
    for (const folder of this.#folders.values())
      await folder.refresh();
  }

  /**
   * Opens the folders down to a key or folder within this one.
   * @param {Bytes} name
   */
  async reveal(name) {
    if (this.group.hidden) {
      this.setOpen(true);
      await this.refresh();
    }
    if (areEqual(name, this.prefix)) {
      this.row.scrollIntoView({ block: 'nearest' });
      return;
    }
    const end = name.indexOf(this.tree.delimiter.charCodeAt(0), this.prefix.length);
    const entry = toBase64(end < 0 ? name : name.subarray(0, end + 1));
    if (!this.#folders.has(entry) && !this.#keys.has(entry) && (this.#hasMore || this.#start))
      await this.#showFrom(entry, pageEntries);
    this.#keys.get(entry)?.item.scrollIntoView({ block: 'nearest' });
    await this.#folders.get(entry)?.reveal(name);
  }

  /**
   * @param {string | undefined} start
   * @param {number} limit
   */
  #showFrom(start, limit) {
    this.#start = start;
    this.#limit = limit;
    return this.refresh();
  }

  async #read() {
    /** @type {Entry[]} */
    const entries = [];
    let next = this.#start;
    do {
      const query = { ...this.range, delimiter: this.isPrefix ? this.tree.delimiter : '', limit: this.#limit - entries.length };
      const page = await get('console/tree', next ? { ...query, from_base64: urlOf(next) } : query);
      if (entries.length === 0)
        this.total.textContent = count(page.count);
      entries.push(...page.entries);
      next = page.next;
    } while (next && entries.length < this.#limit);
    this.#hasMore = Boolean(next);
    this.#render(entries);

    // A folder that holds nothing but a folder opens it as well.
    if (!this.#isRead && entries.length === 1)
      this.#folders.forEach(only => only.setOpen(true));
    this.#isRead = true;
  }

  /** @param {Entry[]} entries */
  #render(entries) {
    const items = entries.map(entry => 'folder' in entry ? this.#folderItem(entry) : this.#keyItem(entry));
    const names = new Set(entries.map(entry => 'folder' in entry ? entry.folder : entry.key));
    this.#folders = new Map([...this.#folders].filter(([name]) => names.has(name)));
    this.#keys = new Map([...this.#keys].filter(([name]) => names.has(name)));
    /** @param {Node | string} content */
    const note = content => h('li', { role: 'none', class: 'empty' }, content);
    if (this.#start)
      items.unshift(note(actionButton('Show from the beginning', () => this.#showFrom(undefined, pageEntries))));
    if (this.#hasMore)
      items.push(note(actionButton('Show more', () => this.#showFrom(this.#start, this.#limit + pageEntries))));
    if (items.length === 0)
      items.push(note(this.range.prefix_base64 === '' ? 'The store is empty. Add a key, or: lutra put name otter' : 'No keys'));
    const moves = items.length !== this.group.children.length || items.some((item, at) => !item.isEqualNode(this.group.children[at]));
    whenSteady(this.group, () => {
      place(this.group, items);
      this.tree.onRender();
    }, moves && this.#isRead);
  }

  /** @param {{ folder: string, keys: number }} entry */
  #folderItem(entry) {
    const folder = this.#folders.get(entry.folder) ?? new Folder(this.tree, { prefix_base64: urlOf(entry.folder) }, this.prefix.length);
    this.#folders.set(entry.folder, folder);
    folder.total.textContent = count(entry.keys);
    return folder.element;
  }

  /** @param {KeyEntry} entry */
  #keyItem(entry) {
    const known = this.#keys.get(entry.key);
    const item = known?.item ?? h('li', { role: 'treeitem', 'data-key': urlOf(entry.key) });
    if (known?.revision !== entry.revision) {
      update(item, keyLink(entry, this.prefix.length, { href: `#data/${urlOf(entry.key)}`, tabindex: -1 }));
      item.classList.toggle('changed', Boolean(known));
      item.onanimationend = () => item.classList.remove('changed');
      this.#keys.set(entry.key, { revision: entry.revision, item });
    }
    return item;
  }
}

/**
 * Puts the items in their place without moving those that are already there, so that the focus stays.
 * @param {Element} group
 * @param {Element[]} items
 */
function place(group, items) {
  const wanted = new Set(items);
  [...group.children].filter(item => !wanted.has(item)).forEach(item => item.remove());
  let next = group.firstElementChild;
  for (const item of items) {
    if (item === next)
      next = item.nextElementSibling;
    else
      group.insertBefore(item, next);
  }
}

/**
 * @param {KeyEntry} entry
 * @param {number} prefixLength
 * @param {{ href: string, tabindex?: number }} attributes
 * @param {string} [sought] The text of a search.
 */
export function keyLink(entry, prefixLength, attributes, sought = '') {
  const key = fromBase64(entry.key);
  const preview = fromBase64(entry.preview);
  const value = preview.length < entry.size ? headOf(preview, preview.length - 1) : preview;
  // The node has masked the secrets within a match.
  const isMasked = isSecret(key, value) && (entry.match === undefined || isSecretName(key) || isEncrypted(value));
  return h('a', { class: 'row', title: show(key), ...attributes },
    h('bdi', { class: 'name' }, marked(show(key.subarray(prefixLength)) || '(the folder itself)', sought)),
    h('bdi', { class: 'preview' }, isMasked ? maskOf(value) : marked(show(entry.match ? encode(entry.match) : value), sought)),
    h('span', { class: 'count' }, size(entry.size)));
}

/** @type {(text: string, sought: string) => unknown} */
function marked(text, sought) {
  const parts = sought ? text.split(new RegExp(`(${RegExp.escape(sought)})`, 'iu')) : [text];
  return parts.map((part, at) => at % 2 ? h('mark', {}, part) : part);
}
