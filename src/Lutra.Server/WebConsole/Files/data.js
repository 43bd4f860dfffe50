// The keys as a tree of folders or as the results of a search, and beside them the selected key or folder.

import { mayWriteSome } from './access.js';
import { dataAddress, filterOf, keepFilters } from './address.js';
import { connection } from './api.js';
import { decode, encode, fromBase64, toUrl } from './bytes.js';
import { ask, attempt, clearFailures, fill, h } from './dom.js';
import { FolderPane, isDocumentPrefix } from './folder.js';
import { createKey, KeyPane } from './key.js';
import { Search } from './search.js';
import { Tree } from './tree.js';

const searchLabel = 'Search keys and values';
const delimiterName = 'lutra-delimiter';
const delimiters = ['/', ':', '.', '-', '_', ''];

/**
 * The letter that is pressed with Ctrl or ⌘. On a keyboard without Latin letters, it is that of the key's position.
 * @param {KeyboardEvent} event
 */
export function shortcutOf({ ctrlKey, metaKey, altKey, key, code }) {
  if (!(ctrlKey || metaKey) || altKey)
    return null;
  return (/^[ -~]/.test(key) ? key : code.replace('Key', '')).toLowerCase();
}

export class DataPage {
  #ended = new AbortController();
  /** Ends the following of the tree or the search, whichever is shown. */
  #listing = new AbortController();
  /** @type {KeyPane | FolderPane | undefined} */
  #selected;
  /** The selected key, or the prefix of the selected folder. */
  #name = new Uint8Array();
  #path = '';

  /**
   * @param {HTMLElement} place
   * @param {import('./api.js').Caller} caller
   * @param {string[]} parts
   */
  constructor(place, caller, parts) {
    this.place = place;
    this.caller = caller;
    this.tree = new Tree(caller, localStorage.getItem(delimiterName) ?? '/', () => this.#mark());
    this.list = h('div', { class: 'list' });
    this.search = h('input', { type: 'search', 'aria-label': searchLabel, placeholder: searchLabel, spellcheck: 'false' });
    this.search.oninput = () => {
      keepFilters({ search: this.search.value });
      this.#showList();
    };
    const separator = h('select', { 'aria-label': 'Folder separator', title: 'Folder separator' }, delimiters.map(value =>
      h('option', { value, selected: value === this.tree.delimiter }, value === '' ? 'no folders' : `folders by ${value}`)));
    separator.onchange = () => this.#separate(separator.value);
    this.pane = h('section', { class: 'pane', 'aria-label': 'The selected key or folder', tabindex: -1 });
    place.append(
      h('section', { class: 'browser', 'aria-label': 'All keys' }, h('h1', { class: 'unseen' }, 'Data'),
        h('div', { class: 'tools' }, this.search, separator,
          caller.may_write && h('button', { onclick: () => this.#createKey() }, 'New key'),
          caller.may_write && h('button', { onclick: () => this.#createFolder() }, 'New folder')),
        this.list),
      this.pane);
    addEventListener('keydown', event => this.#runShortcut(event), { signal: this.#ended.signal });
    this.show(parts);
  }

  leave() {
    this.#ended.abort();
    this.#listing.abort();
    this.#selected?.close();
  }

  get isChanged() {
    return this.#selected?.isChanged;
  }

  /** @param {string[]} parts A key, or a prefix and "folder". */
  show(parts) {
    this.#name = fromBase64(parts[0] ?? '');
    this.#path = parts.join('/');
    this.#selected?.close();
    this.#selected = undefined;
    clearFailures();
    this.place.classList.toggle('has-key', this.#name.length > 0);
    if (this.#name.length > 0) {
      const Pane = parts[1] === 'folder' && isDocumentPrefix(this.#name) ? FolderPane : KeyPane;
      this.#selected = new Pane(this.pane, this.caller, this.#name);
      // Unlike the tree, which is one stop for the Tab key, every result of a search is one.
      if (this.search.value && this.list.contains(document.activeElement))
        this.pane.focus();
    } else {
      const hint = 'Select a key, or open a folder to see its keys as one document.';
      fill(this.pane, h('p', { class: 'empty' }, hint));
    }
    // A large search does not find new keys by itself, such as one that the user has just renamed.
    const isUnlisted = this.#selected && !this.list.querySelector(`[data-key="${CSS.escape(this.#path)}"]`);
    if (!this.search.value || this.search.value !== filterOf('search') || isUnlisted) {
      this.search.value = filterOf('search');
      this.#showList();
    }
    this.#mark();
  }

  #showList() {
    this.#listing.abort();
    this.#listing = new AbortController();
    const { signal } = this.#listing;
    const view = this.search.value ? new Search(this.caller, this.search.value, signal, () => this.#mark()) : this.tree;
    this.tree.wanted = this.#name;
    if (!view.element.isConnected)
      fill(this.list, view.element);
    connection.follow({ signal, read: () => view.refresh() });
  }

  #mark() {
    for (const item of this.list.querySelectorAll('li[data-key]')) {
      const state = item.matches('[role=treeitem]') ? 'aria-selected' : 'aria-current';
      item.setAttribute(state, String(item.getAttribute('data-key') === this.#path));
    }
  }

  /** @param {string} delimiter */
  #separate(delimiter) {
    localStorage.setItem(delimiterName, delimiter);
    this.tree = new Tree(this.caller, delimiter, () => this.#mark());
    this.#showList();
  }

  /** @param {KeyboardEvent} event */
  #runShortcut(event) {
    const pane = this.#selected;
    if (!pane || event.defaultPrevented)
      return;
    const letter = shortcutOf(event);
    const isAsking = document.querySelector('dialog[open]');
    if (letter === 's') {
      event.preventDefault();
      if (pane.mayWrite && !event.repeat && !isAsking)
        attempt(() => pane.save());
    } else if (letter === 'f' && pane.field.search && pane.field.element.offsetParent && !isAsking) {
      // The browser's own search would miss the lines that CodeMirror has not drawn.
      event.preventDefault();
      pane.field.search();
    }
  }

  /** The folder of the selection, if the user may create keys in it. */
  get #folder() {
    const name = decode(this.#name) ?? '';
    const folder = name.slice(0, name.lastIndexOf(this.tree.delimiter || '/') + 1);
    return mayWriteSome(this.caller, encode(folder)) ? folder : '';
  }

  #createKey() {
    return ask({
      title: 'New key',
      fields: [
        { name: 'key', label: 'Key', required: true, value: this.#folder },
        { name: 'value', label: 'Value', type: 'textarea' },
        { name: 'ttl', label: 'Time to live', type: 'number', hint: 'Seconds until the key is deleted. Empty: never.' },
      ],
      button: 'Create',
      action: async ({ key, value, ttl }) => {
        await createKey(encode(key), value, ttl);
        location.hash = dataAddress(toUrl(encode(key)));
      },
    });
  }

  #createFolder() {
    return ask({
      title: 'New folder',
      text: 'In the next step, write its keys as JSON or import a file.',
      fields: [{ name: 'folder', label: 'Folder', required: true, value: this.#folder, placeholder: 'shop/' }],
      button: 'Next',
      action: ({ folder }) => {
        location.hash = dataAddress(toUrl(encode(folder.endsWith('/') ? folder : `${folder}/`)), 'folder');
      },
    });
  }
}
