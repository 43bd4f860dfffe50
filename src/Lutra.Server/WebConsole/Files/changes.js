// What happens in the store, as it happens.

import { keepFilters } from './address.js';
import { connection, get } from './api.js';
import { field, show, toUrl } from './bytes.js';
import { changeOf, renderChange } from './difference.js';
import { h } from './dom.js';
import { clock, count } from './format.js';
import { RangeChooser } from './ranges.js';

/** @import { ChangeBody } from './api.js' */

const rowsMax = 300;
const pastRevisions = 50;

// Bounds what one refresh reads during a flood of changes.
const pagesMax = 8;

export class ChangesPage {
  /** Aborted while the page is paused. */
  #following = new AbortController();
  /** @type {number | undefined} The revision up to which the changes are shown. */
  #shown;

  /**
   * @param {HTMLElement} place
   * @param {import('./api.js').Caller} caller
   */
  constructor(place, caller) {
    this.chooser = new RangeChooser(caller, () => this.#restart());
    this.pause = h('button', { onclick: () => this.#setPaused(!this.#following.signal.aborted) });
    this.state = h('span', { class: 'soft', role: 'status' });
    this.rows = h('tbody', {});
    this.hint = h('p', { class: 'soft' }, 'No changes yet. New ones appear here at once.');
    const headings = ['Time', 'Revision', 'Change', 'Key', 'Value'].map(name => h('th', { scope: 'col' }, name));
    place.append(h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Changes'), this.state),
      h('div', { class: 'tools' }, this.chooser.element, this.pause),
      h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Changes' },
        h('table', { class: 'changes stacked' }, h('thead', {}, h('tr', {}, headings)), this.rows)),
      this.hint));
    this.#restart();
  }

  leave() {
    this.#following.abort();
  }

  #restart() {
    keepFilters(this.chooser.filters);
    this.#shown = undefined;
    this.rows.replaceChildren();
    this.#setPaused(false);
  }

  /** @param {boolean} isPaused */
  #setPaused(isPaused) {
    this.#following.abort();
    this.pause.textContent = isPaused ? 'Resume' : 'Pause';
    this.state.textContent = isPaused ? 'Paused: newer changes are not shown' : '';
    if (isPaused)
      return;
    this.#following = new AbortController();
    const { signal } = this.#following;
    const { range } = this.chooser;
    connection.follow({ signal, keys: range, read: () => this.#read(range, signal) });
  }

  /**
   * @param {import('./ranges.js').Range} range
   * @param {AbortSignal} signal
   */
  async #read(range, signal) {
    const { revision, compact_revision: compacted } = await get('status', {}, signal);
    const shown = this.#shown ?? Math.max(compacted, revision - pastRevisions, 0);
    const after = Math.max(shown, compacted);
    const query = { ...range, from_revision: after + 1, to_revision: revision, descending: true, limit: rowsMax };
    /** @type {ChangeBody[]} */
    const changes = [];
    let page;
    let hasMore = after < revision;
    for (let pages = 0; hasMore && pages < pagesMax && changes.length < rowsMax; pages++) {
      const answer = await get('history', { ...query, page }, signal);
      changes.push(...answer.changes);
      page = answer.next;
      hasMore = Boolean(page);
    }
    this.#shown = revision;
    if (hasMore || after > shown) {
      const gap = hasMore ? 'More changes happened here. They are on the History page.' : 'The changes here have been compacted.';
      this.rows.prepend(h('tr', {}, h('td', { colspan: 5, class: 'soft' }, gap)));
    }
    this.rows.prepend(...changes.map(renderRow));
    [...this.rows.children].slice(rowsMax + 1).forEach(row => row.remove());
    this.hint.hidden = this.rows.children.length > 0;
  }
}

/** @param {ChangeBody} change */
function renderRow({ revision, time, type, kv, previous }) {
  const key = field(kv, 'key');
  const written = kv.version === 1 ? 'created' : 'changed';
  const kind = type === 'put' ? written : 'deleted';
  return h('tr', {},
    h('td', { class: 'soft', title: time }, time ? clock(time) : '–'),
    h('td', { 'data-label': 'Revision' }, count(revision)),
    h('td', {}, h('span', { class: `kind ${kind}` }, kind)),
    h('td', { class: 'name' }, h('a', { href: `#data/${toUrl(key)}` }, h('bdi', {}, show(key)))),
    h('td', { class: 'change' }, type !== 'put' && previous && 'was: ', renderChange(changeOf(previous, type === 'put' ? kv : undefined))));
}
