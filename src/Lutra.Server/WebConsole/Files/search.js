// The keys whose names contain a text.

import { dataAddress } from './address.js';
import { call } from './api.js';
import { urlOf } from './bytes.js';
import { actionButton, h, update } from './dom.js';
import { clock, count, counted } from './format.js';
import { searchPermitted } from './ranges.js';
import { keyLink } from './tree.js';

/** @import { KeyEntry } from './ranges.js' */

const pageEntries = 200;

// A search through more keys is not repeated after every change; only its results are read again.
const repeatedKeysMax = 5000;

export class Search {
  /** @type {Map<string, KeyEntry>} */
  #found = new Map();
  #limit = pageEntries;
  /** @type {{ scanned: number, isComplete: boolean, time: number } | undefined} The last finished search. */
  #last;
  element = h('div', { class: 'results' });

  /**
   * @param {import('./api.js').Caller} caller
   * @param {string} text
   * @param {AbortSignal} signal
   * @param {() => void} onRender
   */
  constructor(caller, text, signal, onRender) {
    this.caller = caller;
    this.text = text;
    this.signal = signal;
    this.onRender = onRender;
    this.#render('Searching …');
  }

  refresh() {
    return this.#last && this.#last.scanned > repeatedKeysMax ? this.#readResults() : this.#search();
  }

  async #search() {
    const found = new Map();
    const run = { scanned: 0, isComplete: true, time: Date.now() };
    for await (const page of searchPermitted('console/search', this.caller, { contains: this.text, limit: pageEntries }, this.signal)) {
      page.entries.forEach(entry => found.set(entry.key, entry));
      run.scanned += page.scanned;
      run.isComplete = page.isLast;
      if (found.size >= this.#limit)
        break;
      if (!this.#last) {
        this.#found = found;
        this.#render(`${counted(found.size, 'key')} of ${count(run.scanned)} searched`);
      }
    }
    this.#found = found;
    this.#last = run;
    this.#render();
  }

  async #readResults() {
    const found = this.#found;
    const all = [...found.keys()];
    while (all.length > 0) {
      const keys = all.splice(0, pageEntries);
      /** @type {KeyEntry[]} */
      const entries = await call('POST', 'console/entries', { json: keys, isRead: true, signal: this.signal });
      const existing = new Set(entries.map(entry => entry.key));
      keys.filter(key => !existing.has(key)).forEach(key => found.delete(key));
      entries.forEach(entry => found.set(entry.key, entry));
    }
    this.#render();
  }

  get #summary() {
    const keys = `${this.#last?.isComplete ? '' : 'The first '}${counted(this.#found.size, 'key')}`;
    return this.#found.size === 0 ? `No key contains "${this.text}".` : `${keys} with "${this.text}"`;
  }

  #render(state = this.#summary) {
    const last = this.#last;
    update(this.element,
      h('p', { class: 'soft', role: 'status' }, state),
      h('small', {}, last && last.scanned > repeatedKeysMax
        && [`Keys created after ${clock(last.time)} are not listed.`, actionButton('Search again', () => this.#search(), 'quiet')]),
      h('ul', { class: 'tree flat' }, [...this.#found.values()].map(entry =>
        h('li', { 'data-key': urlOf(entry.key) }, keyLink(entry, 0, { href: dataAddress(urlOf(entry.key)) })))),
      last && !last.isComplete && actionButton('Search further', () => {
        this.#limit = this.#found.size + pageEntries;
        return this.#search();
      }, 'more'));
    this.onRender();
  }
}
