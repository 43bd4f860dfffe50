// Which folders and keys use the space: a treemap of one level, and the same as a table.

import { get } from './api.js';
import { encode, field, fromBase64, show, toUrl } from './bytes.js';
import { h, update } from './dom.js';
import { count, percent, size } from './format.js';

const [entriesDefault, entriesMax] = [50, 1000];
const [mapWidth, mapHeight] = [1200, 340];

const bytesOf = entry => entry.live_bytes + entry.history_bytes;
const marked = (entry, text) => entry.estimated ? `~${text}` : text;
const linkOf = entry => `#${entry.folder || entry.keys === 0 ? 'space' : 'data'}/${toUrl(field(entry, 'name'))}`;

export class SpacePage {
  constructor(place, caller, rest) {
    Object.assign(this, { place, maps: 0 });
    this.show(rest);
  }

  leave() {
    this.reading?.abort();
  }

  show([prefix = '']) {
    Object.assign(this, { prefix, limit: entriesDefault, usage: null });
    this.read();
  }

  async read() {
    this.reading?.abort();
    const reading = this.reading = new AbortController();
    this.fault = null;
    this.render(true);
    try {
      this.usage = await get('usage', { prefix_base64: this.prefix || null, limit: this.limit }, reading.signal);
    } catch (fault) {
      if (!reading.signal.aborted)
        this.fault = fault.message;
    }
    if (!reading.signal.aborted)
      this.render(false);
  }

  render(isReading) {
    const { usage } = this;
    const hasKeys = usage && bytesOf(usage.total) > 0;
    update(this.place, h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Space'),
        h('button', { disabled: isReading, onclick: () => this.read() }, isReading ? 'Measuring …' : 'Measure again')),
      h('nav', { class: 'path', 'aria-label': 'Folders' }, h('a', { href: '#space' }, 'All keys'), !this.fault && pathOf(this.prefix)),
      this.fault && h('p', { class: 'notice' }, this.fault),
      usage?.restricted && h('p', { class: 'soft' }, 'The figures cover only the keys that you may read.'),
      usage && !hasKeys && h('p', { class: 'soft' }, 'There are no keys here.'),
      hasKeys && [renderLargest(usage), this.renderMap(usage)],
      usage?.quotas.length > 0 && renderQuotas(usage.quotas),
      hasKeys && this.renderTable(usage),
      usage?.rest && this.limit < entriesMax && h('button', { class: 'more', disabled: isReading, onclick: () => {
        this.limit = Math.min(entriesMax, this.limit * 4);
        this.read();
      } }, 'Show more')));
  }

  /** The name of an entry within the open folder. */
  nameOf(entry) {
    const name = field(entry, 'name');
    return show(name.subarray(fromBase64(this.prefix).length)) || show(name);
  }

  renderMap({ entries, rest }) {
    const tiles = treemap([...entries, rest].filter(entry => entry && bytesOf(entry) > 0)).map(({ entry, x, y, width, height }) => {
      const name = entry === rest ? 'Others' : this.nameOf(entry);
      const figures = `${marked(entry, size(entry.live_bytes))} live, ${marked(entry, size(entry.history_bytes))} history`;
      const tile = h(entry === rest ? 'div' : 'a',
        { class: 'tile', href: entry !== rest && linkOf(entry), title: `${name}: ${figures}`, tabindex: -1 },
        width > 60 && height > 24 && h('strong', {}, h('bdi', {}, name)), width > 60 && height > 46 && h('small', {}, figures));

      // The content security policy allows no style attributes, only properties.
      const shares = { left: x / mapWidth, top: y / mapHeight, width: width / mapWidth, height: height / mapHeight };
      for (const [property, share] of Object.entries({ ...shares, '--live': entry.live_bytes / bytesOf(entry) }))
        tile.style.setProperty(property, `${100 * share}%`);
      return tile;
    });

    // A new key has the figure replaced as a whole, since an update would copy those properties as attributes.
    return h('figure', { 'data-key': this.maps++ },
      h('div', { class: 'treemap', 'aria-hidden': 'true' }, tiles),
      h('figcaption', { class: 'soft' }, h('span', { class: 'swatch' }), 'Live: the current versions',
        h('span', { class: 'swatch old' }), 'History: what a compaction frees. ~ marks estimates from a sample.'));
  }

  renderTable({ entries, rest, total }) {
    const columns = ['Share', 'Live', 'History', 'Keys'];
    const row = (entry, name) => h('tr', {},
      h('th', { scope: 'row' }, name),
      [percent(bytesOf(entry), bytesOf(total)), marked(entry, size(entry.live_bytes)), marked(entry, size(entry.history_bytes)),
        marked(entry, count(entry.keys))].map((text, at) => h('td', { class: 'number', 'data-label': columns[at] }, text)));
    return h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Folders and keys' }, h('table', { class: 'stacked' },
      h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Name'),
        columns.map(title => h('th', { scope: 'col', class: 'number' }, title)))),
      h('tbody', {},
        entries.map(entry => row(entry, h('a', { href: linkOf(entry) }, h('bdi', {}, this.nameOf(entry))))),
        rest && row(rest, 'Others'), row(total, 'Total'))));
  }
}

function renderLargest({ largest, total }) {
  return largest.length > 0 && h('p', { class: 'largest' }, 'Largest: ', largest.map((entry, rank) => [
    rank > 0 && ', ', h('a', { href: linkOf(entry) }, h('bdi', {}, show(field(entry, 'name')))),
    ` ${percent(bytesOf(entry), bytesOf(total))}`, entry.history_bytes > 2 * entry.live_bytes && ' (mostly history)',
  ]));
}

function renderQuotas(quotas) {
  return h('ul', { class: 'quotas', 'aria-label': 'Quotas' }, quotas.map(({ prefix, bytes, used_bytes: used }) => h('li', {},
    h('meter', { min: 0, max: 1, low: 0.8, high: 0.99, optimum: 0, value: used / bytes, 'aria-hidden': 'true' }),
    ' Quota of ', h('a', { href: `#space/${toUrl(encode(prefix))}` }, h('bdi', {}, show(encode(prefix)))),
    `: about ${size(used)} of ${size(bytes)} are used (${count(100 * used / bytes)} %).`,
    used >= bytes && h('strong', { class: 'fault' }, ' It is full.'))));
}

/** A link for each folder of a prefix. As on the server, a folder ends with the first slash or colon after a name. */
function pathOf(prefix) {
  const bytes = fromBase64(prefix);
  const parts = String.fromCharCode(...bytes).matchAll(/[/:]*[^/:]+[/:]?|[/:]+/g);
  return [...parts].map(({ 0: { length }, index }) =>
    h('a', { href: `#space/${toUrl(bytes.subarray(0, index + length))}` }, h('bdi', {}, show(bytes.subarray(index, index + length)))));
}

/** Splits the entries into two halves by size, and the rectangle along its longer side, until each entry has its own. */
function treemap(entries, x = 0, y = 0, width = mapWidth, height = mapHeight) {
  if (entries.length <= 1)
    return entries.map(entry => ({ entry, x, y, width, height }));
  const total = entries.reduce((sum, entry) => sum + bytesOf(entry), 0);
  let [taken, bytes] = [1, bytesOf(entries[0])];
  while (taken < entries.length - 1 && bytes + bytesOf(entries[taken]) / 2 < total / 2)
    bytes += bytesOf(entries[taken++]);
  const [first, second, share] = [entries.slice(0, taken), entries.slice(taken), bytes / total];
  return width > height
    ? [...treemap(first, x, y, width * share, height), ...treemap(second, x + width * share, y, width * (1 - share), height)]
    : [...treemap(first, x, y, width, height * share), ...treemap(second, x, y + height * share, width, height * (1 - share))];
}
