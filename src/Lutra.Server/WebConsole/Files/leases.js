// Leases, with the time they have left and the keys that end with them.

import { mayWriteKey } from './access.js';
import { change, connection, get, isProblem, send } from './api.js';
import { field, show, toUrl } from './bytes.js';
import { ask, attempt, h, tell, update } from './dom.js';
import { counted, duration } from './format.js';
import { searchPermitted } from './ranges.js';

const shownMax = 100;
const keysMax = 5;
const restMillis = 4000;

// All tabs share six connections to a node without TLS.
const requestsAtOnce = 3;

export class LeasesPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, leases: [], shown: shownMax, ended: new AbortController() });
    this.ticking = setInterval(() => this.tick(), 1000);
    this.render();
    connection.follow({ signal: this.ended.signal, isTimed: true, restMillis, read: () => this.read() });
  }

  leave() {
    clearInterval(this.ticking);
    this.ended.abort();
  }

  async read() {
    const all = await this.list();
    const wanted = [...all].slice(0, this.shown);
    const found = [];
    while (wanted.length > 0)
      found.push(...await Promise.all(wanted.splice(0, requestsAtOnce).map(([id, keys]) => this.describe(id, keys))));
    this.total = all.size;
    this.leases = found.filter(Boolean).sort((a, b) => a.end - b.end);
    this.render();
  }

  /** The node lists leases only for users who may read all their keys. Others find theirs through the keys, which are returned too. */
  async list() {
    const { signal } = this.ended;
    if (!this.isRestricted) {
      try {
        // The answer has nothing but ids, which a number could not keep.
        const { text } = await send('GET', 'leases', { signal });
        return new Map(text.match(/-?\d+/g)?.map(id => [id, null]));
      } catch (fault) {
        if (!isProblem(fault, 'denied'))
          throw fault;
        this.isRestricted = true;
      }
    }
    const keys = new Map();
    for await (const { entries } of searchPermitted('console/leased', this.caller, { limit: 1000 }, signal))
      entries.forEach(({ key, lease }) => keys.set(key, { key_base64: key, lease }));
    return Map.groupBy(keys.values(), key => key.lease);
  }

  /** Null if the lease has ended, or got a key that the user may not read, since it was listed. */
  async describe(id, keys) {
    try {
      const answer = await get(`leases/${id}`, { keys: !keys }, this.ended.signal);
      return answer.ttl < 0 ? null : { ...answer, keys: keys ?? answer.keys, end: performance.now() + answer.ttl * 1000 };
    } catch (fault) {
      if (isProblem(fault, 'lease_not_found', 'denied'))
        return null;
      throw fault;
    }
  }

  tick() {
    for (const place of this.place.querySelectorAll('[data-end]'))
      place.textContent = duration((place.dataset.end - performance.now()) / 1000);
  }

  render() {
    update(this.place, h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Leases'), this.total !== undefined && h('span', { class: 'soft' }, counted(this.total, 'lease'))),
      h('p', { class: 'soft' }, 'A lease expires when nobody renews it, and its keys are deleted. Locks, elections and keys with a time to live use leases.'),
      this.isRestricted && h('p', { class: 'soft' }, 'Only the keys that you may read, and their leases, are shown.'),
      this.leases.length > 0
      && h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Leases' }, h('table', { class: 'stacked' },
        h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Lease'), h('th', { scope: 'col', class: 'number' }, 'Remaining'), h('th', { scope: 'col', class: 'number' }, 'Granted'), h('th', { scope: 'col' }, 'Keys'), h('th', {}, h('span', { class: 'unseen' }, 'Changes')))),
        h('tbody', {}, this.leases.map(lease => this.renderLease(lease))))),
      this.total === 0 && h('p', { class: 'soft' }, 'There are no leases.'),
      this.total > this.shown && h('button', { class: 'more', onclick: () => {
        this.shown += shownMax;
        attempt(() => this.read());
      } }, `Show more of the ${counted(this.total, 'lease')}`)));
  }

  renderLease({ lease, ttl, end, granted_ttl: granted, keys }) {
    const mayWrite = this.caller.may_write && keys.every(one => mayWriteKey(this.caller, field(one, 'key')));
    return h('tr', { 'data-key': lease },
      h('th', { scope: 'row' }, lease),
      h('td', { class: 'number', 'data-label': 'Remaining', 'data-end': end }, duration(ttl)),
      h('td', { class: 'number', 'data-label': 'Granted' }, duration(granted)),
      h('td', {}, keys.slice(0, keysMax).map(one => {
        const key = field(one, 'key');
        return h('div', {}, h('a', { href: `#data/${toUrl(key)}` }, h('bdi', {}, show(key))));
      }), keys.length > keysMax && `and ${counted(keys.length - keysMax, 'more key')}`, keys.length === 0 && h('span', { class: 'soft' }, 'none')),
      h('td', { class: 'actions' }, mayWrite && h('button', { onclick: () => attempt(async () => {
        await change('POST', `leases/${lease}/keepalive`);
        await this.read();
      }) }, 'Renew'), mayWrite && h('button', { class: 'danger', onclick: () => this.revoke(lease, keys) }, 'Revoke …')));
  }

  revoke(lease, keys) {
    return ask({
      title: `Revoke lease ${lease}`,
      text: keys.length > 0 ? `This deletes ${counted(keys.length, 'key')} at once.` : 'It has no keys.',
      button: 'Revoke',
      isDangerous: true,
      action: async () => {
        await change('DELETE', `leases/${lease}`);
        tell('The lease was revoked.');
        await this.read();
      },
    });
  }
}
