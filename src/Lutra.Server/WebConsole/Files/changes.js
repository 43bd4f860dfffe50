// What happens in the store, as it happens.

import { get, watch } from './api.js';
import { encode, field, fromBase64, show, toUrl } from './bytes.js';
import { h, update } from './dom.js';
import { clock, count } from './format.js';
import { preview } from './secrets.js';

const rowsMax = 300;
const pastRevisions = 50;
const drawMillis = 250;

export class ChangesPage {
  constructor(place, caller) {
    this.caller = caller;
    this.prefix = h('input', { type: 'search', 'aria-label': 'Only keys that begin with', placeholder: 'Only keys that begin with …', spellcheck: 'false', onchange: () => this.follow() });
    this.pause = h('button', { onclick: () => this.hold(), 'aria-pressed': 'false' }, 'Pause');
    this.state = h('span', { class: 'soft', role: 'status' });
    this.rows = h('tbody');
    this.hint = h('p', { class: 'soft' }, 'No changes yet. New ones appear here at once.');
    place.append(h('section', {}, h('div', { class: 'title' }, h('h1', {}, 'Changes'), this.state), h('div', { class: 'tools' }, this.prefix, this.pause),
      h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Changes' }, h('table', { class: 'changes stacked' },
        h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Seen at'), h('th', { scope: 'col' }, 'Revision'), h('th', { scope: 'col' }, 'Change'), h('th', { scope: 'col' }, 'Key'), h('th', { scope: 'col' }, 'Value'))),
        this.rows)), this.hint));
    this.follow();
  }

  leave() {
    this.following?.abort();
  }

  hold() {
    const isPaused = this.pause.getAttribute('aria-pressed') !== 'true';
    this.pause.setAttribute('aria-pressed', String(isPaused));
    this.pause.textContent = isPaused ? 'Resume' : 'Pause';
    if (isPaused)
      this.following.abort();
    else
      this.follow(this.last + 1);
  }

  async follow(from) {
    this.following?.abort();
    const { signal } = this.following = new AbortController();
    if (!from)
      this.rows.replaceChildren();
    this.waiting = [];
    this.missed = 0;
    const drawing = setInterval(() => this.draw(), drawMillis);
    signal.addEventListener('abort', () => clearInterval(drawing));
    const allowed = this.caller.ranges?.[0];
    const range = this.prefix.value ? { prefix_base64: toUrl(encode(this.prefix.value)) }
      : allowed ? { from_base64: toUrl(fromBase64(allowed.from)), to_base64: allowed.to && toUrl(fromBase64(allowed.to)) } : {};
    while (!signal.aborted) {
      try {
        const { revision, compact_revision: oldest } = await get('status', {}, signal);
        from ??= Math.max(oldest + 1, revision - pastRevisions + 1, 1);
        this.state.textContent = 'live';
        for await (const message of watch({ ...range, revision: from, previous: 'true' }, signal)) {
          if (message.error)
            throw new Error(message.error.detail ?? message.error.title);
          from = message.revision + 1;
          this.last = message.revision;
          this.take(message);
        }
      } catch (fault) {
        if (!signal.aborted)
          this.state.textContent = fault.message;
      }
      if (!signal.aborted)
        await new Promise(resolve => setTimeout(resolve, 2000));
    }
  }

  /** Keeps what the next drawing can show, so that a flood of changes does not slow the page down. */
  take({ revision, events }) {
    for (const event of events) {
      this.waiting.push({ revision, event, seen: Date.now() });
      if (this.waiting.length > rowsMax) {
        this.waiting.shift();
        this.missed++;
      }
    }
  }

  draw() {
    if (this.waiting.length === 0)
      return;
    this.hint.hidden = true;
    const rows = this.waiting.reverse().map(({ revision, event, seen }) => {
      const key = field(event.kv, 'key');
      const value = event.type === 'delete' ? event.previous && field(event.previous, 'value') : field(event.kv, 'value');
      const kind = event.type === 'delete' ? 'deleted' : event.kv.version === 1 ? 'created' : 'changed';
      return h('tr', {}, h('td', { class: 'soft' }, clock(seen)), h('td', { class: 'number', 'data-label': 'Revision' }, count(revision)),
        h('td', {}, h('span', { class: `kind ${kind}` }, kind)),
        h('td', {}, h('a', { href: `#data/${toUrl(key)}` }, h('bdi', {}, show(key)))),
        h('td', { class: 'preview' }, value && h('bdi', {}, event.type === 'delete' ? 'was: ' : '', preview(key, value))));
    });
    this.waiting = [];
    this.rows.prepend(...rows);
    while (this.rows.children.length > rowsMax)
      this.rows.lastChild.remove();
    update(this.state, this.missed > 0 ? `live; ${count(this.missed)} older changes are not shown` : 'live');
  }
}
