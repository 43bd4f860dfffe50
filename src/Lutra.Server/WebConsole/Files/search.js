// The keys whose names or values contain a text.

import { dataAddress } from './address.js';
import { call } from './api.js';
import { urlOf } from './bytes.js';
import { actionButton, h, update } from './dom.js';
import { clock, count, counted } from './format.js';
import { searchPermitted } from './ranges.js';
import { keyLink } from './tree.js';

/** @import { KeyEntry } from './ranges.js' */

const pageEntries = 200;

// A search through more than this is not repeated after every change; only its results are read again.
const repeatedKeysMax = 5000;
const repeatedBytesMax = 4 * 1024 * 1024;

export class Search {
  /** @type {Map<string, KeyEntry>} */
  #found = new Map();
  #limit = pageEntries;
  /** @type {{ isRepeated: boolean, isComplete: boolean, time: number } | undefined} The last finished search. */
  #last;
  #isStopped = false;
  element = h('div', { class: 'results' });

  /**
   * @param {import('./api.js').Caller} caller
   * @param {string} text
   * @param {AbortSignal} signal
   * @param {() => void} onRender
   */
  constructor(caller, text, signal, onRender) {
    this.caller = caller;
    this.text = text.trim() || text;
    this.signal = signal;
    this.onRender = onRender;
    this.#renderList('Searching …');
  }

  refresh() {
    return this.#last && !this.#last.isRepeated ? this.#readResults() : this.#search();
  }

  async #search() {
    const found = new Map();
    const run = { keys: 0, bytes: 0, isComplete: true, time: Date.now() };
    const showsProgress = !this.#last?.isRepeated;
    this.#isStopped = false;
    for await (const page of searchPermitted('console/search', this.caller, { contains: this.text, limit: pageEntries }, this.signal)) {
      page.entries.forEach(entry => found.set(entry.key, entry));
      run.keys += page.scanned;
      run.bytes += page.scanned_bytes;
      run.isComplete = page.isLast;
      if (found.size >= this.#limit || this.#isStopped)
        break;
      if (showsProgress) {
        this.#found = found;
        this.#renderProgress(run.keys);
      }
    }
    const isRepeated = !this.#isStopped && run.keys <= repeatedKeysMax && run.bytes <= repeatedBytesMax;
    this.#found = found;
    this.#last = { isRepeated, isComplete: run.isComplete, time: run.time };
    this.#render();
  }

  async #readResults() {
    const found = this.#found;
    const all = [...found.keys()];
    const query = { contains: this.text };
    while (all.length > 0) {
      const keys = all.splice(0, pageEntries);
      /** @type {KeyEntry[]} */
      const entries = await call('POST', 'console/entries', { query, json: keys, isRead: true, signal: this.signal });
      const matching = new Set(entries.map(entry => entry.key));
      keys.filter(key => !matching.has(key)).forEach(key => found.delete(key));
      entries.forEach(entry => found.set(entry.key, entry));
    }
    this.#render();
  }

  get #summary() {
    const isComplete = this.#last?.isComplete;
    if (this.#found.size > 0)
      return `${isComplete ? '' : 'The first '}${counted(this.#found.size, 'key')} with "${this.text}"`;
    return isComplete ? `No key or value contains "${this.text}".` : `None of the keys searched so far contains "${this.text}".`;
  }

  /** @param {number} scanned */
  #renderProgress(scanned) {
    const stop = actionButton('Stop', () => this.#isStopped = true, 'quiet');
    stop.dataset.key = 'stop';
    this.#renderList(`${counted(this.#found.size, 'key')} of ${count(scanned)} searched`, stop);
  }

  #render() {
    const last = this.#last;
    const age = last && !last.isRepeated
      && [`Keys written after ${clock(last.time)} may be missing.`, actionButton('Search again', () => this.#search(), 'quiet')];
    this.#renderList(this.#summary, age, last && !last.isComplete && actionButton('Search further', () => {
      this.#limit = this.#found.size + pageEntries;
      return this.#search();
    }, 'more'));
  }

  /**
   * @param {string} state
   * @param {unknown} [above]
   * @param {unknown} [below]
   */
  #renderList(state, above, below) {
    update(this.element,
      h('p', { class: 'soft', role: 'status' }, state),
      h('small', {}, above),
      h('ul', { class: 'tree flat' }, [...this.#found.values()].map(entry =>
        h('li', { 'data-key': urlOf(entry.key) }, keyLink(entry, 0, { href: dataAddress(urlOf(entry.key)) }, this.text)))),
      below);
    this.onRender();
  }
}
