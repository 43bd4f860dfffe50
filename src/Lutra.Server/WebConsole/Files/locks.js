// Locks and elections, each with its holder and its waiters in order.

import { connection } from './api.js';
import { field, fromBase64, show, urlOf } from './bytes.js';
import { h, update } from './dom.js';
import { count, counted } from './format.js';
import { searchPermitted } from './ranges.js';
import { isSecret, mask } from './secrets.js';

const entriesMax = 10_000;
const waitersShown = 20;

/** The key of a lock's holder or waiter ends with its own lease, in hexadecimal. */
export function isLockEntry(body) {
  const lease = BigInt(body?.lease ?? 0);
  return lease !== 0n && show(field(body, 'key')).endsWith(`/${BigInt.asUintN(64, lease).toString(16)}`);
}

export class LocksPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, ended: new AbortController() });
    this.render([], 'Reading …');
    connection.follow({ signal: this.ended.signal, restMillis: 2000, read: () => this.read(), showFault: text => this.render([], text) });
  }

  leave() {
    this.ended.abort();
  }

  async read() {
    // By key, because permissions may overlap.
    const entries = new Map();
    for await (const page of searchPermitted('console/locks', this.caller, { limit: 1000 }, this.ended.signal)) {
      page.entries.forEach(entry => entries.set(entry.key, entry));
      if (entries.size > entriesMax) {
        this.render([], `There are more than ${count(entriesMax)} holders and waiters. Inspect a lock with: lutra lock NAME --show`);
        return;
      }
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
