// Locks and elections, each with its holder and its waiters in order.

import { get } from './api.js';
import { fromBase64, show, urlOf } from './bytes.js';
import { h, update } from './dom.js';
import { count, counted } from './format.js';
import { isSecret, mask } from './secrets.js';

const entriesMax = 10_000;
const waitersShown = 20;
const refreshMillis = 2000;

// Finding locks reads the names of all keys, so a large store is read less often.
const pauseMillisPerKey = 0.1;

export class LocksPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, ended: new AbortController() });
    this.render([], 'Reading …');
    this.follow();
  }

  leave() {
    this.ended.abort();
  }

  async follow() {
    while (!this.ended.signal.aborted) {
      this.scanned = 0;
      if (!document.hidden)
        await this.read().catch(fault => this.render([], fault.message));
      await new Promise(resolve => setTimeout(resolve, refreshMillis + this.scanned * pauseMillisPerKey));
    }
  }

  async read() {
    // By key, because permissions may overlap.
    const entries = new Map();
    for (const prefix of this.caller.ranges?.filter(one => one.is_prefix).map(one => urlOf(one.from)) ?? [undefined]) {
      let next;
      do {
        const query = { prefix_base64: prefix, from_base64: next && urlOf(next), limit: 1000 };
        const page = await get('console/locks', query, this.ended.signal);
        page.entries.forEach(entry => entries.set(entry.key, entry));
        this.scanned += page.scanned;
        next = page.next;
        if (entries.size > entriesMax)
          throw new Error(`There are more than ${count(entriesMax)} holders and waiters. Inspect a lock with: lutra lock NAME --show`);
      } while (next);
    }
    const locks = Map.groupBy(entries.values(), entry => show(fromBase64(entry.key)).replace(/\/[^/]*$/, ''));
    this.render([...locks], locks.size === 0 && 'No lock is held. Take one with: lutra lock NAME -- COMMAND');
  }

  render(locks, note) {
    update(this.place, h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Locks'), !note && h('span', { class: 'soft' }, counted(locks.length, 'lock'))),
      h('p', { class: 'soft' }, note || 'Waiters get a lock in this order. The leader of an election is the holder of its lock.'),
      !note && h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Locks' }, h('table', { class: 'stacked' },
        h('thead', {}, h('tr', {}, ['Lock', 'State', 'Value', 'Fencing token', 'Lease'].map(name => h('th', { scope: 'col' }, name)))),
        h('tbody', {}, locks.map(([name, entries]) => renderQueue(name, entries)))))));
  }
}

function renderQueue(name, entries) {
  const shown = entries.toSorted((a, b) => a.create_revision - b.create_revision).slice(0, 1 + waitersShown);
  const rows = shown.map((entry, at) => {
    const value = fromBase64(entry.preview);
    return h('tr', { 'data-key': entry.key },
      h('th', { scope: 'row' }, h('bdi', { class: at > 0 && 'unseen' }, name)),
      h('td', {}, h('span', { class: at === 0 ? 'role leader' : 'role' }, at === 0 ? 'holder' : `waiter ${at}`)),
      h('td', {}, h('bdi', {}, isSecret('', value) ? mask : show(value))),
      h('td', { 'data-label': 'Fencing token' }, entry.create_revision),
      h('td', { 'data-label': 'Lease' }, h('a', { href: `#data/${urlOf(entry.key)}` }, entry.lease)));
  });
  const more = entries.length - shown.length;
  return [rows, more > 0 && h('tr', {}, h('td'), h('td', { colspan: 4, class: 'soft' }, `and ${counted(more, 'more waiter')}`))];
}
