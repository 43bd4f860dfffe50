// The past: who changed what, how two times differ, and the keys as they were.

import { mayWriteKey, mayWriteSome } from './access.js';
import { filterOf, keepFilters } from './address.js';
import { connection, get } from './api.js';
import { encode, field, fromBase64, show, toUrl } from './bytes.js';
import { changeOf, renderChange, renderChanges } from './difference.js';
import { actionButton, ask, attempt, h, update } from './dom.js';
import { count, counted, dateAndTime, parseLocalTime } from './format.js';
import { RangeChooser } from './ranges.js';
import { renameOf } from './renames.js';
import { revert, revertFrom, undo } from './revert.js';
import { isSecretName, preview } from './secrets.js';

const revisionsAtOnce = 50;
const rowsAtOnce = 200;
const keysShown = 5;
const revisionKeysMax = 1000;

// A rename has up to 4,096 keys, each deleted and created, which fit in one request.
const renameChangesMax = 8192;
const renamePagesMax = 20;

// A history of hidden locks would otherwise be read to its end before any row appears.
const pagesAtOnce = 100;

const views = {
  changes: { label: 'Who changed what', from: 'After', to: 'Until', columns: ['Revision', 'Time', 'User', 'Change', 'Key', 'Value', ''], read: readChanges, empty: 'No changes.' },
  diff: {
    label: 'Differences', from: 'Between', to: 'and', columns: ['Difference', 'Key', 'Value'],
    read: readDifferences, empty: 'No key differs.',
  },
  keys: { label: 'Keys at a time', to: 'At', columns: ['Key', 'Value', 'Revision'], read: readKeys, empty: 'There were no keys.' },
};

export class HistoryPage {
  constructor(place, caller, path) {
    const reload = () => this.load();
    // A field that is filled in only in part has no value, and so reports no change.
    const checkTimes = () => this.hasPartialTime === [this.from, this.to].some(isPartial) || reload();
    const time = id => h('input', { id, type: 'datetime-local', step: 1, onchange: reload, onkeyup: checkTimes, onblur: checkTimes });
    this.caller = caller;
    this.hasPartialTime = false;
    this.view = h('select', { 'aria-label': 'Show', onchange: reload }, Object.entries(views).map(([value, { label }]) => h('option', { value }, label)));
    this.chooser = new RangeChooser(caller, reload);
    this.news = h('span', { class: 'unsaved', role: 'status' });
    this.only = h('span', { class: 'chip' });
    [this.from, this.to] = [time('history-from'), time('history-to')];
    [this.fromLabel, this.toLabel] = [h('label', { for: 'history-from' }), h('label', { for: 'history-to' })];
    this.locks = h('input', { type: 'checkbox', onchange: reload });
    this.result = h('div');
    place.append(h('section', {},
      h('div', { class: 'title' }, h('h1', {}, 'History'), this.news, h('button', { onclick: reload }, 'Refresh')),
      h('div', { class: 'tools' }, this.view, this.chooser.element, this.only, h('label', {}, this.locks, ' Show locks'),
        h('span', { class: 'time' }, this.fromLabel, this.from), h('span', { class: 'time' }, this.toLabel, this.to)),
      this.result));
    this.show(path);
  }

  /** The path names one key, or none. */
  show([key]) {
    attempt(async () => {
      this.key = key ? fromBase64(key) : null;
      this.view.value = Object.hasOwn(views, filterOf('view')) ? filterOf('view') : 'changes';
      this.from.value = localTimeOf(filterOf('from'));
      this.to.value = localTimeOf(filterOf('to'));
      const damaged = ['from', 'to'].map(filterOf).find(time => time && !localTimeOf(time));
      this.locks.checked = Boolean(filterOf('locks'));
      this.chooser.readAddress();
      this.chooser.element.hidden = Boolean(this.key);
      this.only.hidden = !this.key;
      update(this.only, this.key && h('bdi', {}, show(this.key)), h('button', { 'aria-label': 'Show all keys', onclick: () => location.hash = 'history' }, '×'));
      if (damaged)
        update(this.result, h('p', { class: 'fault' }, `The link has a time that cannot be read: ${damaged}. Choose one above.`));
      else
        await this.load();
    });
  }

  leave() {
    this.reading?.abort();
  }

  range() {
    return this.key ? { key_base64: toUrl(this.key) } : this.chooser.range;
  }

  /** Times are kept in UTC, so that a link means the same in another time zone. */
  keepPlace() {
    const [from, to] = [this.from, this.to].map(input => new Date(input.value).toJSON());
    const view = this.view.value === 'changes' ? '' : this.view.value;
    keepFilters({ view, ...this.chooser.filters, from, to, locks: this.locks.checked ? 'shown' : '' });
  }

  /** Says when the store has moved on. The rows stay, because they must not move while the user aims at Undo. */
  followNews(signal) {
    let first;
    connection.follow({ signal, read: async () => {
      const { revision, compact_revision: compacted } = await get('status', {}, signal);
      first ??= { revision, compacted };
      this.result.querySelectorAll('[data-revision]').forEach(cell => cell.inert = cell.dataset.revision <= compacted);
      update(this.news, (revision > first.revision || compacted > first.compacted) && 'The store has changed since this was read.');
    } });
  }

  async load() {
    this.reading?.abort();
    const { signal } = this.reading = new AbortController();
    this.hasPartialTime = [this.from, this.to].some(isPartial);
    this.keepPlace();
    this.followNews(signal);
    const view = views[this.view.value];
    this.locks.parentElement.hidden = view !== views.changes || Boolean(this.key);
    this.from.parentElement.hidden = !view.from;
    [this.fromLabel.textContent, this.toLabel.textContent] = [view.from ?? '', view.to];
    const rows = h('tbody');
    const table = h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': view.label, hidden: true },
      h('table', { class: 'changes stacked' }, h('thead', {}, h('tr', {}, view.columns.map(name =>
        h('th', { scope: 'col' }, name || h('span', { class: 'unseen' }, 'Undo or revert'))))), rows));
    const end = h('p', { class: 'soft', role: 'status' });
    const above = h('div');
    this.result.replaceChildren(above, table, end);
    const range = this.range();
    const mayWrite = range.key_base64 ? mayWriteKey(this.caller, fromBase64(range.key_base64))
      : mayWriteSome(this.caller, fromBase64(range.prefix_base64 ?? ''));
    const button = (text, label, action) => mayWrite
      && h('button', { 'aria-label': label, onclick: async () => await action(range) && this.load() }, text);
    let batches;
    const more = async () => {
      end.replaceChildren('Reading …');
      try {
        const [from, to] = [view.from && timeOf(this.from), timeOf(this.to)];
        if (from && to && from > to)
          throw new Error('The first time is later than the second.');
        batches ??= view.read({ range, from, to, signal, button, showsLocks: this.locks.checked || Boolean(this.key) });
        const { done, value } = await batches.next();
        // A time means the end of its second.
        const isFuture = [from, to].some(time => time && Date.parse(time) > Date.now() + 1000);
        above.replaceChildren();
        update(above, isFuture && h('p', { class: 'fault', role: 'alert' }, 'This time is in the future, so it means the current state.'),
          value.action && h('p', {}, value.action));
        rows.append(...value.rows);
        table.hidden = rows.children.length === 0;
        const last = [table.hidden && !value.isIncomplete && (value.empty || view.empty), value.note].filter(Boolean).join(' ');
        end.replaceChildren(done ? last : h('button', { class: 'more', onclick: more }, 'Show more'));
      } catch (fault) {
        end.replaceChildren(h('span', { class: 'fault' }, fault.message));
      }
    };
    await more();
  }
}

const isPartial = input => input.validity.badInput;

function timeOf(input) {
  if (isPartial(input))
    throw new Error('Complete the date and the time, with its seconds, or clear the field.');
  return parseLocalTime(input.value);
}

const localTimeOf = time => Date.parse(time) ? dateAndTime(time).replace(' ', 'T') : '';

const keyCell = body => {
  const key = field(body, 'key');
  return h('td', { class: 'name' }, h('a', { href: `#history/${toUrl(key)}` }, h('bdi', {}, show(key))));
};

const leaseOf = body => Number(body?.lease) ? h('div', {}, `lease ${body.lease}`) : null;

const valueCell = body => h('td', { class: 'preview' }, h('bdi', {}, preview(field(body, 'key'), field(body, 'value'))), leaseOf(body));

const changeCell = (before, after) => h('td', { class: 'change' },
  before && !after && 'was: ', renderChange(changeOf(before, after)), leaseOf(Number(after?.lease) ? after : before));

const revisionCell = revision => h('td', { 'data-label': 'Revision' }, count(revision));

const kindCell = (kind, text = kind) => h('td', {}, h('span', { class: `kind ${kind}` }, text));

/** Newest first. Each reader yields batches of rows, and returns the last one. */
async function* readChanges({ range, from, to, signal, button, showsLocks }) {
  let query = { ...range, from_time: from, to_time: to, descending: 'true' };
  const groups = [];
  let newest;
  let hidesLocks = false;
  const rowsOf = async (shown, oldest) => {
    const rows = [];
    for (const group of shown) {
      const rename = await findRename(group, range, signal);
      rows.push(...revisionRows(group, rename, group[0].revision > oldest && button, range, newest));
    }
    return rows;
  };
  for (let pages = 1; ; pages++) {
    const { changes, next, revision, compact_revision: oldest } = await get('history', query, signal);
    const listed = changes.filter(each => showsLocks || each.owner !== 'lock');
    newest ??= revision;
    hidesLocks ||= listed.length < changes.length;
    for (const change of listed) {
      if (groups.at(-1)?.[0].revision !== change.revision)
        groups.push([]);
      groups.at(-1).push(change);
    }

    // A revision may have millions of keys, so the rest of a large one is skipped.
    const last = groups.at(-1);
    const skips = next && last?.length > keysShown && !last.isPartial;
    if (skips)
      last.isPartial = true;
    const isEnd = !next || (skips && last[0].revision <= oldest);
    query = skips ? { ...query, to_time: null, to_revision: last[0].revision - 1, page: null } : { ...query, page: next };
    while (groups.length > revisionsAtOnce)
      yield { rows: await rowsOf(groups.splice(0, revisionsAtOnce), oldest) };
    if (!isEnd && pages % pagesAtOnce === 0)
      yield { rows: await rowsOf(groups.splice(0, groups.length - 1), oldest) };
    if (isEnd) {
      const note = oldest > 0 && !from && `The history before revision ${count(oldest)} has been compacted.`;
      return { rows: await rowsOf(groups, oldest), note, empty: hidesLocks && 'No changes, except those of locks.' };
    }
  }
}

/** Reads the rest of a large revision if what is known of it could belong to a rename. */
async function findRename(known, range, signal) {
  if (!known.isPartial)
    return renameOf(known);
  const [{ revision }] = known;
  const changes = [];
  let page;
  for (let pages = 0; pages < renamePagesMax && changes.length <= renameChangesMax; pages++) {
    if (![...known, ...changes].every(({ type, kv }) => type === 'delete' || (type === 'put' && kv.version === 1)))
      return null;
    const answer = await get('history', { ...range, from_revision: revision, to_revision: revision, limit: revisionKeysMax, page }, signal);
    changes.push(...answer.changes);
    page = answer.next;
    if (!page)
      return renameOf(changes);
  }
  return null;
}

const changeCells = ({ type, kv, previous }) => [
  type === 'put' ? kindCell(kv.version === 1 ? 'created' : 'changed')
    : kindCell('deleted', type === 'delete' ? 'deleted' : type.replace('_', ' ')),
  keyCell(kv), changeCell(previous, type === 'put' ? kv : undefined)];

const renameCells = ({ from, to, keys }, changes, showKeys) => [
  kindCell('changed', 'renamed'), h('td', { class: 'name' }, h('bdi', {}, show(from)), ' → ', h('bdi', {}, show(to))),
  h('td', { class: 'change' }, keys > 1 ? actionButton(counted(keys, 'key'), showKeys, 'quiet')
    : preview(isSecretName(from) ? from : to, field(changes.find(each => each.type === 'put').kv, 'value')))];

function revisionRows(changes, rename, button, shownRange, newest) {
  const [{ revision, time, user }] = changes;
  const blank = () => h('td', { colspan: 3 });
  const showKeys = () => showRevision(revision, shownRange);
  const cells = rename ? [renameCells(rename, changes, showKeys)] : changes.slice(0, keysShown).reverse().map(changeCells);
  const rows = cells.map((own, at) => h('tr', { class: at > 0 && 'same' },
    at > 0 ? blank() : [revisionCell(revision), h('td', { title: time }, time ? dateAndTime(time) : '–'),
      h('td', { 'data-label': 'User' }, h('bdi', {}, user ? show(encode(user)) : '–'))],
    own,
    h('td', { class: 'actions', 'data-revision': revision }, at === 0 && button && [
      button('Undo …', `Undo revision ${revision}`, range => undo(revision, range)),
      button('Revert …', `Revert revision ${revision} and later ones`,
        range => revertFrom({ revision, until: newest, user }, range))])));
  if (!rename && changes.length > keysShown) {
    const label = `and ${changes.isPartial ? 'at least ' : ''}${counted(changes.length - keysShown, 'more key')}`;
    const more = actionButton(label, showKeys, 'quiet');
    rows.push(h('tr', { class: 'same' }, blank(), h('td', { colspan: 4 }, more)));
  }
  return rows;
}

async function showRevision(revision, range) {
  const { changes, next } = await get('history', { ...range, from_revision: revision, to_revision: revision, limit: revisionKeysMax });
  await ask({
    title: `Revision ${count(revision)}`,
    text: next && `The list ends after ${counted(changes.length, 'key')}. Enter a prefix on the History page to see others.`,
    content: renderChanges(changes.map(({ type, kv, previous }) =>
      ({ ...changeOf(previous, type === 'put' ? kv : undefined), key: field(kv, 'key') }))),
    cancel: 'Close',
  });
}

async function* readDifferences({ range, from, to, signal, button }) {
  if (!from)
    return { rows: [], isIncomplete: true, note: 'Choose the earlier time. Without the later one, it is compared with now.' };
  let action;
  for (let query = { ...range, from_time: from, to_time: to, limit: rowsAtOnce }; ;) {
    const { differences, next, from_revision: first, revision } = await get('diff', query, signal);
    const rows = differences.map(({ before, after }) =>
      h('tr', {}, kindCell(!before ? 'created' : !after ? 'deleted' : 'changed'), keyCell(after ?? before), changeCell(before, after)));
    action ||= rows.length > 0 && button('Revert these differences …', null, keys => revert({ to: first, until: revision }, keys));
    if (!next)
      return { rows, action, note: `Revision ${count(first)} was compared with ${count(revision)}.` };
    query = { ...query, page: next };
    if (rows.length > 0)
      yield { rows, action };
  }
}

async function* readKeys({ range, to, signal }) {
  if (!to)
    return { rows: [], isIncomplete: true, note: 'Choose a time.' };
  const { revision } = await get('revision', { at: to }, signal);
  for (let after; ;) {
    const { keys, more } = await get('console/page', { ...range, revision, limit: rowsAtOnce, after_base64: after }, signal);
    const rows = keys.map(kv => h('tr', {}, keyCell(kv), valueCell(kv), revisionCell(kv.revision)));
    if (!more)
      return { rows, note: `The store was at revision ${count(revision)}.` };
    after = toUrl(field(keys.at(-1), 'key'));
    yield { rows };
  }
}
