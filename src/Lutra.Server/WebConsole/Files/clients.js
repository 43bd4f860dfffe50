// The clients of all nodes, with what they cost.

import { get } from './api.js';
import { h, update } from './dom.js';
import { count, counted, milliseconds, percent, size } from './format.js';

const refreshMillis = 3000;
const shownMax = 100;

// A kind of request is named if it causes at least this part of its client's cost.
const kindShareMin = 0.1;

const columns = [
  ['cost', 'Cost', percent],
  ['requests', 'Requests', count],
  ['failed', 'Failed', count],
  ['millis', 'Time', milliseconds],
  ['sent_bytes', 'Sent', size],
  ['connections', 'Connections', count],
  ['watches', 'Watches', count],
  ['events', 'Events', count],
  ['scanned', 'Scanned', count],
  ['leases', 'Leases', count],
];

export class ClientsPage {
  constructor(place) {
    Object.assign(this, { place, order: 'cost', shown: shownMax });
    this.render();
    this.follow();
  }

  leave() {
    clearTimeout(this.timer);
    this.hasLeft = true;
  }

  async follow() {
    if (!document.hidden) {
      try {
        this.reply = await get('clients');
        this.fault = null;
      } catch (fault) {
        this.fault = fault.message;
      }
    }
    if (this.hasLeft)
      return;
    this.render();
    this.timer = setTimeout(() => this.follow(), refreshMillis);
  }

  change(state) {
    Object.assign(this, state);
    this.render();
  }

  render() {
    const { clients = [], gaps = [], fleets = [], restricted } = this.reply ?? {};
    const totalCost = clients.reduce((sum, client) => sum + client.cost, 0);
    const sorted = clients.toSorted((a, b) => b[this.order] - a[this.order]);
    const heading = title => h('th', { scope: 'col' }, title);
    update(this.place, h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Clients'), this.reply && h('span', { class: 'soft' }, counted(clients.length, 'client'))),
      h('p', { class: 'soft' }, 'A client is a user on a host. Connections, watches and leases are those that it has now; ',
        'the other figures cover the last minute.', restricted && ' Only your own clients are listed.'),
      h('div', { class: 'notices' }, [this.fault, ...gaps].map(text => text && h('p', { class: 'notice' }, text))),
      h('div', {}, fleets.map(text => h('p', {}, h('strong', {}, 'Fleet: '), text))),
      clients.length > 0 && h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Clients' }, h('table', {},
        h('thead', {}, h('tr', {}, heading('User'), heading('Address'), columns.map(([order, title]) =>
          h('th', { scope: 'col', class: 'number', 'aria-sort': this.order === order ? 'descending' : null },
            h('button', { class: 'quiet', onclick: () => this.change({ order }) }, title))), heading('Busiest'), heading('Nodes'))),
        h('tbody', {}, sorted.slice(0, this.shown).map(client => renderClient(client, totalCost))))),
      clients.length > this.shown
        && h('button', { class: 'more', onclick: () => this.change({ shown: this.shown + shownMax }) }, 'Show more')));
  }
}

function renderClient(client, totalCost) {
  const kinds = client.kinds.filter((kind, rank) => rank === 0 || kind.cost >= client.cost * kindShareMin);
  return h('tr', { 'data-key': `${client.address} ${client.user}` },
    h('th', { scope: 'row' }, client.user === undefined ? h('span', { class: 'soft' }, 'none') : h('bdi', {}, client.user)),
    h('td', {}, client.address),
    columns.map(([name, , format]) => h('td', { class: 'number' }, format(client[name], totalCost))),
    h('td', {}, kinds.map(({ request, prefix, cost }) => h('div', {},
      request, ' ', prefix && h('code', {}, h('bdi', {}, prefix)), kinds.length > 1 && h('small', {}, ` ${percent(cost, client.cost)}`))),
      client.last_error && h('div', {}, h('small', {}, 'Last error: '), h('code', {}, client.last_error))),
    h('td', {}, client.nodes.join(', ')));
}
