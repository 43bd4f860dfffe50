// Leases, with the time they have left and the keys that end with them.

import { change, get, send } from './api.js';
import { field, show, toUrl } from './bytes.js';
import { ask, attempt, h, tell, update } from './dom.js';
import { counted, duration } from './format.js';

const shownMax = 100;
const keysMax = 5;
const refreshMillis = 5000;

export class LeasesPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, leases: [], shown: shownMax });
    this.ticking = setInterval(() => this.tick(), 1000);
    this.follow();
  }

  leave() {
    clearInterval(this.ticking);
    clearTimeout(this.timer);
    this.hasLeft = true;
  }

  async follow() {
    if (!document.hidden)
      await this.read();
    if (!this.hasLeft)
      this.timer = setTimeout(() => this.follow(), refreshMillis);
  }

  async read() {
    try {
      const text = await (await send('GET', 'leases')).text();

      // The answer has nothing but ids, which a number could not keep.
      const ids = text.match(/-?\d+/g) ?? [];
      const found = await Promise.all(ids.slice(0, this.shown).map(id => this.describe(id)));
      this.total = ids.length;
      this.leases = found.filter(Boolean).sort((a, b) => a.end - b.end);
      this.fault = null;
    } catch (fault) {
      this.fault = fault.message;
    }
    if (!this.hasLeft)
      this.render();
  }

  async describe(id) {
    const answer = await get(`leases/${id}`, { keys: 'true' });
    return answer.ttl < 0 ? null : { ...answer, end: performance.now() + answer.ttl * 1000 };
  }

  tick() {
    for (const place of this.place.querySelectorAll('[data-end]'))
      place.textContent = duration((place.dataset.end - performance.now()) / 1000);
  }

  render() {
    update(this.place, h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Leases'), this.total !== undefined && h('span', { class: 'soft' }, counted(this.total, 'lease'))),
      h('p', { class: 'soft' }, 'A lease expires when nobody renews it, and its keys are deleted. Locks, elections and keys with a time to live use leases.'),
      this.fault && h('p', { class: 'notice' }, this.fault),
      this.leases.length > 0
      && h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Leases' }, h('table', { class: 'stacked' },
        h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Lease'), h('th', { scope: 'col', class: 'number' }, 'Remaining'), h('th', { scope: 'col', class: 'number' }, 'Granted'), h('th', { scope: 'col' }, 'Keys'), h('th', {}, h('span', { class: 'unseen' }, 'Changes')))),
        h('tbody', {}, this.leases.map(lease => this.renderLease(lease))))),
      this.total === 0 && h('p', { class: 'soft' }, 'There are no leases.'),
      this.total > this.shown && h('button', { class: 'more', onclick: () => {
        this.shown += shownMax;
        this.read();
      } }, `Show more of the ${counted(this.total, 'lease')}`)));
  }

  renderLease({ lease, ttl, end, granted_ttl: granted, keys }) {
    return h('tr', { 'data-key': lease },
      h('th', { scope: 'row' }, lease),
      h('td', { class: 'number', 'data-label': 'Remaining', 'data-end': end }, duration(ttl)),
      h('td', { class: 'number', 'data-label': 'Granted' }, duration(granted)),
      h('td', {}, keys.slice(0, keysMax).map(one => {
        const key = field(one, 'key');
        return h('div', {}, h('a', { href: `#data/${toUrl(key)}` }, h('bdi', {}, show(key))));
      }), keys.length > keysMax && `and ${counted(keys.length - keysMax, 'more key')}`, keys.length === 0 && h('span', { class: 'soft' }, 'none')),
      h('td', { class: 'actions' }, this.caller.may_write && h('button', { onclick: () => attempt(async () => {
        await change('POST', `leases/${lease}/keepalive`);
        await this.read();
      }) }, 'Renew'), this.caller.may_write && h('button', { class: 'danger', onclick: () => this.revoke(lease, keys) }, 'Revoke …')));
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
