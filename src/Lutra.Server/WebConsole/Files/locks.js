// Locks and elections, each with its holder and its waiters in order.

import { mayWriteKey } from './access.js';
import { filterOf, keepFilters } from './address.js';
import { connection, get, isProblem, nodeTime, transact } from './api.js';
import { field, fromBase64, show, toUrl, urlOf } from './bytes.js';
import { actionButton, ask, h, table, tell, update } from './dom.js';
import { clock, count, counted, duration } from './format.js';
import { leaseLink } from './leases.js';
import { isSecret, mask } from './secrets.js';

const locksAtOnce = 50;
const waitersShown = 20;
const namesShown = 10;
const historyPagesMax = 10;
const restMillis = 2000;
const searchLabel = 'Search by name';

// The node finds locks among the keys that have a lease. If those are many, it is asked only this often.
const scannedMax = 50_000;
const scanMillis = 60_000;

const queueOf = key => key.subarray(0, key.lastIndexOf('/'.charCodeAt(0)) + 1);

/** The name of the lock to which the key of a holder or waiter belongs. */
const lockOf = key => show(queueOf(key).subarray(0, -1));

/**
 * What a dialog says before it deletes keys with a prefix, if the node finds entries of locks among them.
 * @param {Uint8Array} prefix
 * @param {(entry: { key: string, lease: string }) => boolean} isDeleted
 */
export async function warnOfLocks(prefix, isDeleted = () => true) {
  const { entries } = await get('console/locks', { prefix_base64: toUrl(prefix) });
  const locks = [...new Set(entries.filter(isDeleted).map(entry => lockOf(fromBase64(entry.key))))];
  return locks.length > 0 && h('strong', { class: 'fault' }, `This takes ${counted(locks.length, 'lock')} from holders and waiters: `,
    h('bdi', {}, locks.slice(0, namesShown).join(', ')), locks.length > namesShown ? ', …' : '.');
}

export class LocksPage {
  constructor(place, caller) {
    // What has been found out about each first entry, by its key and revision.
    Object.assign(this, { caller, shown: locksAtOnce, facts: new Map(), scannedAt: 0 });
    this.search = h('input', { type: 'search', 'aria-label': searchLabel, placeholder: searchLabel, value: filterOf('search') });
    this.search.oninput = () => {
      keepFilters({ search: this.search.value });
      this.render();
    };
    this.total = h('span', { class: 'soft' });
    this.list = h('div', {}, h('p', { class: 'soft' }, 'Reading …'));
    place.append(h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'Locks'), this.total),
      h('p', { class: 'soft' }, 'Waiters get a lock in this order. The leader of an election is the holder of its lock.'),
      h('div', { class: 'tools' }, this.search), this.list));
    this.follow();
  }

  leave() {
    this.following.abort();
  }

  /** Reads at once, and from then on. */
  follow() {
    this.following?.abort();
    this.scannedAt = 0;
    const { signal } = this.following = new AbortController();
    const showFault = text => update(this.list, h('p', { class: 'notice' }, text));
    connection.follow({ signal, isTimed: true, restMillis, read: () => this.read(signal), showFault });
  }

  async read(signal) {
    const { revision, compact_revision: compacted } = await get('status', {}, signal);
    const isResting = this.found?.scanned > scannedMax && Date.now() - this.scannedAt < scanMillis;
    if (!this.scannedAt || (revision !== this.revision && !isResting)) {
      this.found = await get('console/locks', {}, signal);
      const entries = this.found.entries.toSorted((a, b) => a.create_revision - b.create_revision);
      this.locks = [...Map.groupBy(entries, entry => lockOf(fromBase64(entry.key)))].sort(([a], [b]) => a < b ? -1 : 1);
      this.facts = new Map(this.locks.map(([, [first]]) => [idOf(first), this.facts.get(idOf(first)) ?? {}]));
      [this.revision, this.scannedAt] = [revision, Date.now()];
      this.render();
    }
    this.isOld = revision !== this.revision;
    for (const [, [first]] of this.matching.slice(0, this.shown))
      await investigate(first, this.facts.get(idOf(first)), compacted, signal);
    this.render();
  }

  get matching() {
    const sought = this.search.value.trim().toLowerCase();
    return this.locks.filter(([name]) => name.toLowerCase().includes(sought));
  }

  render() {
    if (!this.locks)
      return;
    const { matching } = this;
    const headings = ['Lock', 'State', 'Value', 'Held for', 'Remaining', 'Fencing token', 'Lease', ''];
    const none = this.locks.length > 0 ? 'No lock has such a name.' : 'No lock is held. Take one with: lutra lock NAME -- COMMAND';
    update(this.total, counted(matching.length, 'lock'));
    update(this.list,
      matching.length > 0 ? table('Locks', headings, matching.slice(0, this.shown).map(lock => this.renderQueue(...lock)))
        : h('p', { class: 'soft' }, none),
      matching.length > this.shown && actionButton('Show more', () => {
        this.shown += locksAtOnce;
        this.follow();
      }, 'more'),
      !this.found.is_complete && h('p', { class: 'notice' }, `Only ${count(this.found.entries.length)} holders and waiters were read, `,
        'so a queue may be incomplete. Inspect a lock with: lutra lock NAME --show'),
      this.isOld && h('p', { class: 'soft' }, `So many keys have a lease that this list is read once a minute, `,
        `last at ${clock(this.scannedAt)}. `, actionButton('Read it now', () => this.follow(), 'quiet')));
  }

  renderQueue(name, entries) {
    const { older, blocker, since, ttl, isKnown } = this.facts.get(idOf(entries[0]));
    const rows = entries.slice(0, 1 + waitersShown).map((entry, at) => {
      const isHolder = at === 0 && !blocker && isKnown;
      const state = isHolder ? (older ? 'first' : 'holder') : at === 0 && !blocker ? '…' : `waiter ${blocker ? at + 1 : at}`;
      return h('tr', { 'data-key': entry.key },
        h('th', { scope: 'row' }, h('bdi', { class: at > 0 && 'unseen' }, name)),
        h('td', {}, h('span', { class: isHolder ? 'role leader' : 'role' }, state),
          at === 0 && older && h('div', {}, blocker ? 'for ' : 'It holds the lock, unless it is an etcd client, which waits for ',
            h('a', { href: `#data/${toUrl(older)}` }, h('bdi', {}, show(older))))),
        h('td', {}, h('a', { href: `#data/${urlOf(entry.key)}` }, h('bdi', {}, valueOf(entry) || '(empty)'))),
        h('td', { 'data-label': 'Held for' }, isHolder && !older && since && ageOf(since)),
        h('td', { 'data-label': 'Remaining' }, at === 0 && ttl !== undefined && duration(ttl)),
        h('td', { 'data-label': 'Fencing token' }, entry.create_revision),
        h('td', { 'data-label': 'Lease' }, leaseLink(entry.lease)),
        h('td', { class: 'actions' }, isHolder && mayWriteKey(this.caller, fromBase64(entry.key))
          && h('button', { class: 'danger', 'aria-label': `Free ${name}`, onclick: () => this.free(name, entries, since) }, 'Free …')));
    });
    const more = entries.length - rows.length;
    return [rows, more > 0 && h('tr', {}, h('td'), h('td', { colspan: 7, class: 'soft' }, `and ${counted(more, 'more waiter')}`))];
  }

  /** Deletes only the holder's key, because its lease may have others. */
  free(name, [holder, next], since) {
    const nameOf = entry => h('bdi', {}, valueOf(entry) || `the owner of lease ${entry.lease}`);
    const key = { key_base64: holder.key };
    // An etcd client also waits for the older keys of the locks below its own.
    const above = this.locks.filter(([other, [first]]) => name.startsWith(`${other}/`) && first.size === 0
      && first.create_revision > holder.create_revision && first.create_revision < (next?.create_revision ?? Infinity));
    return ask({
      title: ['Free the lock ', h('bdi', {}, name)],
      text: [
        ['It is held by ', nameOf(holder), since?.time && `, for ${ageOf(since)}`, '.', next && [' Next in line is ', nameOf(next), '.']],
        ...above.map(([other, [first]]) => ['Next in line for ', h('bdi', {}, other), ' is ', nameOf(first), '.']),
        'A holder that is still running may go on with its work until it notices, beside the next one.',
      ],
      button: 'Free',
      isDangerous: true,
      action: async () => {
        const { succeeded } = await transact({ compare: [{ ...key, create_revision: holder.create_revision }], then: [{ delete: key }] });
        this.follow();
        if (!succeeded)
          throw new Error('This holder no longer has the lock, so nothing was changed. Cancel and look at it again.');
        tell(`The lock ${name} was freed.`);
      },
    });
  }
}

const idOf = entry => `${entry.key} ${entry.create_revision}`;

const valueOf = ({ preview }) => isSecret('', fromBase64(preview)) ? mask : show(fromBase64(preview));

const ageOf = ({ time, bound = '' }) => time ? `${bound}${duration((nodeTime() - Date.parse(time)) / 1000)}` : 'unknown';

/** Finds out whether the first entry of a queue holds the lock, since when, and how long its lease still lasts. */
async function investigate(entry, facts, compacted, signal) {
  const queue = { prefix_base64: toUrl(queueOf(fromBase64(entry.key))) };
  const unless = (...codes) => fault => isProblem(fault, ...codes) ? undefined : Promise.reject(fault);

  // An etcd client waits for every older key below the name, also that of another lock. Only its locks have no value.
  if (!facts.isKnown || facts.older) {
    const query = { ...queue, max_create_revision: entry.create_revision - 1, keys_only: true, limit: 1 };
    const older = (await get('keys', query, signal).catch(unless('denied')))?.keys[0];
    facts.older = older && field(older, 'key');
    facts.blocker = entry.size === 0 && facts.older;
  }
  facts.isKnown = true;
  if (!facts.blocker)
    facts.since ??= await heldSince(entry, queue, compacted, signal).catch(unless('denied', 'compacted', 'future_revision')) ?? {};
  facts.ttl = (await get(`leases/${entry.lease}`, {}, signal).catch(unless('lease_not_found')))?.ttl;
}

/** A lock is held from the holder's arrival, or from when the last one before it left. */
async function heldSince(entry, queue, compacted, signal) {
  const arrival = entry.create_revision;
  const name = lockOf(fromBase64(entry.key));
  const wasAhead = ({ previous, owner }) => previous?.create_revision < arrival
    && (entry.size === 0 || (owner === 'lock' && lockOf(field(previous, 'key')) === name));
  const query = { ...queue, from_revision: Math.max(arrival, compacted + 1), descending: true };
  let page;
  for (let pages = 0; pages < historyPagesMax; pages++) {
    const { changes, next } = await get('history', { ...query, page }, signal);
    const start = changes.find(change => change.revision === arrival || (change.type !== 'put' && wasAhead(change)));
    if (start)
      return { time: start.time };
    if (!next) {
      const { changes: [oldest] } = await get('history', { limit: 1, keys_only: true }, signal);
      return { time: oldest?.time, bound: 'at least ' };
    }
    page = next;
  }
  const { changes } = await get('history', { ...queue, from_revision: arrival, to_revision: arrival }, signal);
  return { time: changes[0]?.time, bound: 'at most ' };
}
