// Leases, with the time they have left and the keys that end with them.

import { mayWriteKey } from './access.js';
import { addressOf, filterOf, keepFilters } from './address.js';
import { change, connection, get, isProblem } from './api.js';
import { fromBase64, show, urlOf } from './bytes.js';
import { actionButton, ask, h, table, tell, update } from './dom.js';
import { count, counted, duration } from './format.js';
import { warnOfLocks } from './locks.js';

const leasesAtOnce = 100;
const restMillis = 3000;
const searchLabel = 'Search by id or key';

/** A lease's id as etcdctl prints it. */
export const hexOf = lease => BigInt.asUintN(64, BigInt(lease)).toString(16);

export const leaseLink = lease => h('a', { href: addressOf('leases', { search: lease }), title: `Hexadecimal: ${hexOf(lease)}` }, lease);

export class LeasesPage {
  constructor(place, caller) {
    Object.assign(this, { caller, limit: leasesAtOnce, ends: new Map() });
    const onchange = () => this.follow();
    this.search = h('input', { type: 'search', 'aria-label': searchLabel, placeholder: searchLabel, spellcheck: 'false' });
    this.search.oninput = onchange;
    this.order = h('select', { 'aria-label': 'Order', onchange },
      h('option', { value: '' }, 'by id'), h('option', { value: 'time' }, 'expiring first'));
    this.total = h('span', { class: 'soft' });
    this.list = h('div');
    place.append(h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Leases'), this.total),
      h('p', { class: 'soft' }, 'A lease expires when nobody renews it, and its keys are deleted. ',
        'Locks, elections and keys with a time to live use leases.',
        !caller.is_root && ' Only the keys that you may read, and their leases, are shown.'),
      h('div', { class: 'tools' }, this.search, this.order), this.list));
    this.ticking = setInterval(() => this.tick(), 1000);
    this.show();
  }

  show() {
    [this.search.value, this.order.value] = [filterOf('search'), filterOf('order') === 'time' ? 'time' : ''];
    this.follow();
  }

  leave() {
    clearInterval(this.ticking);
    this.following.abort();
  }

  /** Reads at once, and from then on. */
  follow() {
    this.following?.abort();
    const { signal } = this.following = new AbortController();
    keepFilters({ search: this.search.value, order: this.order.value });
    const query = { contains: this.search.value.trim() || null, expiring_first: Boolean(this.order.value), limit: this.limit };
    const read = async () => this.render(await get('console/leases', query, signal), query.contains);
    connection.follow({ signal, isTimed: true, restMillis, read, showFault: text => update(this.list, h('p', { class: 'notice' }, text)) });
  }

  /** The rows may be older than the last read, because they wait while the user points at one. */
  tick() {
    for (const cell of this.list.querySelectorAll('[data-lease]')) {
      const end = this.ends.get(cell.dataset.lease);
      update(cell, end === undefined ? '–' : duration((end - performance.now()) / 1000));
    }
  }

  render({ leases, total }, sought) {
    const headings = ['Lease', 'Remaining', 'Granted', 'Keys', ''];
    this.ends = new Map(leases.map(({ lease, ttl }) => [lease, performance.now() + ttl * 1000]));
    update(this.total, counted(total, 'lease'));
    update(this.list,
      leases.length > 0 ? table('Leases', headings, leases.map(lease => this.renderLease(lease)))
        : h('p', { class: 'soft' }, sought ? `No lease has the id "${sought}", or a key that contains it.` : 'There are no leases.'),
      total > Math.max(leases.length, this.limit) && actionButton(`Show more of the ${counted(total, 'lease')}`, () => {
        this.limit += leasesAtOnce;
        this.follow();
      }, 'more'));
  }

  renderLease({ lease, ttl, granted_ttl: granted, keys, total, hidden }) {
    const mayWrite = this.caller.may_write && keys.every(key => mayWriteKey(this.caller, fromBase64(key)));
    const more = total - hidden - keys.length;
    return h('tr', { 'data-key': lease },
      h('th', { scope: 'row' }, lease, h('div', {}, h('small', { title: 'As etcdctl prints it' }, hexOf(lease).padStart(16, '0')))),
      h('td', { 'data-label': 'Remaining', 'data-lease': lease }, duration(ttl)),
      h('td', { 'data-label': 'Granted' }, duration(granted)),
      h('td', {}, keys.map(renderKey), total === 0 && h('span', { class: 'soft' }, 'none'),
        more > 0 && actionButton(`and ${counted(more, 'more key')}`, () => showKeys(lease), 'quiet')),
      h('td', { class: 'actions' },
        mayWrite && [actionButton('Renew', () => this.renew(lease)), actionButton('Revoke …', () => this.revoke(lease), 'danger')]));
  }

  async renew(lease) {
    await change('POST', `leases/${lease}/keepalive`);
    tell(`Lease ${lease} was renewed.`);
    this.follow();
  }

  async revoke(id) {
    const shown = await readLease(id);
    await ask({
      title: `Revoke lease ${id}`,
      text: [
        shown.total > 0 ? `This deletes ${counted(shown.total, 'key')} at once.` : 'It has no keys.',
        await warnOfLocks(new Uint8Array(), entry => entry.lease === id),
      ],
      content: renderKeys(shown),
      button: 'Revoke',
      isDangerous: true,
      action: async () => {
        const now = await readLease(id);
        if (now.total !== shown.total || now.keys.join() !== shown.keys.join())
          throw new Error('The keys of this lease have changed, so it was not revoked. Cancel and look at them again.');
        await change('DELETE', `leases/${id}`);
        tell(`Lease ${id} was revoked.`);
        this.follow();
      },
    });
  }
}

const readLease = (id, after) => get('console/lease', { id, after_base64: after && urlOf(after) })
  .catch(fault => Promise.reject(isProblem(fault, 'lease_not_found') ? new Error(`Lease ${id} has already ended.`) : fault));

async function showKeys(id) {
  const lease = await readLease(id);
  await ask({ title: `Lease ${id} has ${counted(lease.total, 'key')}`, content: renderKeys(lease), cancel: 'Close' });
}

const renderKey = key => h('div', {},
  h('a', { href: `#data/${urlOf(key)}`, onclick: event => event.target.closest('dialog')?.close() }, h('bdi', {}, show(fromBase64(key)))));

function renderKeys(first) {
  let page;
  const more = actionButton('Show more', async () => add(await readLease(first.lease, page.keys.at(-1))), 'more');
  const list = h('div', { class: 'keys' }, more, first.hidden > 0 && h('p', {}, `and ${count(first.hidden)} that you may not read`));
  const add = next => {
    page = next;
    more.before(...page.keys.map(renderKey));
    more.hidden = !page.has_more;
  };
  add(first);
  return list;
}
