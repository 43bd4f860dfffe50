// What happens in the store, as it happens.

import { keepFilters } from './address.js';
import { whenSteady } from './aim.js';
import { call, connection, get } from './api.js';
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
  /** @type {number | undefined} The revision up to which the changes have been read. */
  #shown;
  /** The list has every change after this revision, or a row that says that it has not. */
  #since = 0;
  /** @type {{ revision: number, element: HTMLElement }[]} Newest first. */
  #rows = [];
  /** The range of the rows, as JSON. */
  #range = '';

  /**
   * @param {HTMLElement} place
   * @param {import('./api.js').Caller} caller
   * @param {string[]} parts
   * @param {ChangesPage} [previous] Its list continues after a new sign-in or a change of roles.
   */
  constructor(place, caller, parts, previous) {
    this.chooser = new RangeChooser(caller, () => this.#restart());
    this.pause = h('button', { onclick: () => this.#setPaused(!this.#following.signal.aborted) });
    this.state = h('span', { class: 'soft', role: 'status' });
    this.rows = h('tbody', {});
    this.hint = h('p', { class: 'soft' });
    const headings = ['Time', 'Revision', 'Change', 'Key', 'Value'].map(name => h('th', { scope: 'col' }, name));
    place.append(h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Changes'), this.state),
      h('div', { class: 'tools' }, this.chooser.element, this.pause),
      h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Changes' },
        h('table', { class: 'changes stacked' }, h('thead', {}, h('tr', {}, headings)), this.rows)),
      this.hint));
    this.#restart(previous);
  }

  leave() {
    this.#following.abort();
  }

  /** @param {ChangesPage} [previous] */
  #restart(previous) {
    keepFilters(this.chooser.filters);
    this.#range = JSON.stringify(this.chooser.range);
    const continues = previous && previous.#range === this.#range;
    [this.#shown, this.#since, this.#rows] = continues ? [previous.#shown, previous.#since, previous.#rows] : [undefined, 0, []];
    this.rows.replaceChildren(...this.#rows.map(row => row.element));
    this.hint.textContent = 'Reading …';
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
    const showFault = (/** @type {string} */ message) => this.hint.textContent = message;
    connection.follow({ signal, keys: range, read: () => this.#read(range, signal), showFault });
  }

  /**
   * @param {import('./ranges.js').Range} range
   * @param {AbortSignal} signal
   */
  async #read(range, signal) {
    // An empty transaction is a read of the cluster's revision. That of the status goes back while a restarted node replays its log.
    const { revision } = await call('POST', 'txn', { json: {}, isRead: true, signal });
    const { compact_revision: compacted } = await get('status', {}, signal);
    const isRestored = revision < (this.#shown ?? 0);
    const shown = isRestored ? revision : this.#shown ?? Math.max(compacted, revision - pastRevisions, 0);
    const after = Math.max(shown, compacted);
    if (this.#shown === undefined && after >= revision)
      await get('keys', { ...range, count_only: true }, signal); // Fails if the user may not read the range.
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
    signal.throwIfAborted();
    const gap = (isRestored && 'The store went back to an earlier revision here, so it may no longer have the changes below.')
      || (hasMore && 'More changes happened here. They are on the History page.')
      || (after > shown && 'The changes here have been compacted.');
    // When the row of a gap is dropped, the list begins after it.
    const gapEnd = hasMore ? changes.at(-1)?.revision ?? revision : after;
    const gaps = gap ? [{ revision: gapEnd, element: h('tr', {}, h('td', { colspan: 5, class: 'soft' }, gap)) }] : [];
    this.#rows.unshift(...changes.map(each => ({ revision: each.revision, element: renderRow(each) })), ...gaps);
    this.#since = this.#rows.splice(rowsMax + 1)[0]?.revision ?? (this.#shown === undefined ? shown : this.#since);
    this.#shown = revision;
    whenSteady(this.rows, () => this.#render(), this.rows.firstChild !== (this.#rows[0]?.element ?? null));
  }

  #render() {
    const elements = this.#rows.map(row => row.element);
    this.rows.prepend(...elements.filter(element => element.parentNode !== this.rows));
    [...this.rows.children].slice(elements.length).forEach(row => row.remove());
    const since = this.#since > 1 ? ` after revision ${count(this.#since)}. Earlier ones are on the History page` : '';
    this.hint.textContent = `${elements.length > 0 ? 'These are the changes' : 'No changes'}${since}. New ones appear here at once.`;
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
