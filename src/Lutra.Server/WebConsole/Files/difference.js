// Shows what changed between two values. The node compares them, with the same code as the command line.

import { call } from './api.js';
import { areEqual, field, headOf, show } from './bytes.js';
import { actionButton, fill, h } from './dom.js';
import { count, counted, messageOf } from './format.js';
import { concealed, isSecret, isSecretName, partlyConcealed } from './secrets.js';

/**
 * @import { Bytes } from './bytes.js'
 * @typedef {{ key: Bytes, before?: Bytes, after?: Bytes, name?: string, note?: string }} Change
 *   A value is absent where the key does not exist.
 * @typedef {{ kind: 'Same' | 'Changed' | 'Gap', text: string }} Part
 * @typedef {{ sign: ' ' | '-' | '+', number: number, parts: Part[] }} Line
 * @typedef {{ hunks: Line[][], notes: string[], removed: number, added: number, is_cut: boolean }} Difference
 */

// Shorter values are shown as a whole, side by side.
const shortBytes = 24;
const headBytes = 48;
const briefContext = 20;
const briefPartLength = 80;
const rowsAtOnce = 100;

// A preview of so few keys has room for their whole differences.
const detailedRowsMax = 3;

/** @type {Promise<unknown>} Comparisons take turns, so that a long list leaves connections free for a save. */
let comparing = Promise.resolve();

/**
 * @param {object | undefined} before A key of the REST API.
 * @param {object | undefined} after
 * @returns {Change}
 */
export const changeOf = (before, after) =>
  ({ key: field(after ?? before ?? {}, 'key'), before: before && field(before, 'value'), after: after && field(after, 'value') });

/** @param {Change} change */
const kindOf = ({ before, after }) => before ? (after ? 'changed' : 'deleted') : 'created';

/**
 * For example, "Change 1 key and delete 25 keys".
 * @param {Change[]} changes
 */
export function describeChanges(changes) {
  const clauses = Object.entries({ created: 'create', changed: 'change', deleted: 'delete' }).flatMap(([kind, verb]) => {
    const keys = changes.filter(each => kindOf(each) === kind).length;
    return keys > 0 ? `${verb} ${counted(keys, 'key')}` : [];
  });
  return new Intl.ListFormat('en-GB').format(clauses).replace(/^./, letter => letter.toUpperCase()) || 'Change nothing';
}

/**
 * All changed lines with their context.
 * @param {Change} change
 */
export const renderDifference = (change, isRevealed = false) =>
  unlessSecret(change, isRevealed, masks => compared(change, masks, renderHunks));

/**
 * A change in a list: about two lines, which open to the whole difference.
 * @param {Change} change
 */
export const renderChange = (change, { isRevealed = false, isDetailed = false } = {}) => unlessSecret(change, isRevealed, masks => {
  const { before, after } = change;
  // Only the node can tell where a secret within a text ends.
  if (masks)
    return compared(change, masks, isDetailed && before && after ? renderHunks : renderBrief);
  if (!before || !after) {
    const value = before ?? after ?? new Uint8Array();
    const head = h('bdi', {}, show(headOf(value, headBytes)));
    return value.length <= headBytes ? head : expandable(h('span', {}, head, '…'), () => compared(change, masks, renderHunks));
  }
  if (areEqual(before, after))
    return h('span', {}, h('bdi', {}, show(headOf(after, headBytes))), h('small', {}, ' (the same value)'));
  if (Math.max(before.length, after.length) <= shortBytes)
    return h('span', { class: 'pair' }, h('del', {}, show(before)), h('ins', {}, show(after)));
  return compared(change, masks, isDetailed ? renderHunks : renderBrief);
});

/**
 * A table of changes, for a preview.
 * @param {Change[]} changes
 * @param {{ total: number, read: () => Promise<void> }} [rest] For a list that is read on demand: `read` adds to the changes.
 */
export function renderChanges(changes, prefixLength = 0, labels = { created: 'created', changed: 'changed', deleted: 'deleted' }, rest) {
  const rows = h('tbody', {});
  const more = actionButton('', async () => {
    if (rows.children.length === changes.length)
      await rest?.read();
    showMore();
  }, 'more');
  showMore();
  const headings = ['Change', 'Key', 'Value'].map(name => h('th', { scope: 'col' }, name));
  return h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Differences' },
    h('table', { class: 'changes stacked' }, h('thead', {}, h('tr', {}, headings)), rows), more);

  function showMore() {
    rows.append(...changes.slice(rows.children.length, rows.children.length + rowsAtOnce).map(each => h('tr', {},
      h('td', {}, h('span', { class: `kind ${kindOf(each)}` }, labels[kindOf(each)])),
      h('td', { class: 'name' }, h('bdi', {}, each.name || show(each.key.subarray(prefixLength)) || show(each.key)),
        each.note && h('div', {}, h('small', {}, h('bdi', {}, each.note)))),
      h('td', { class: 'change' }, renderChange(each, { isDetailed: changes.length <= detailedRowsMax })))));
    const total = rest?.total ?? changes.length;
    more.hidden = rows.children.length >= total;
    more.textContent = `Show more of the ${counted(total, 'key')}`;
  }
}

/**
 * Hides a value that is a secret. The change of a text that contains one is shown with only the secret masked.
 * @param {Change} change
 * @param {boolean} isRevealed
 * @param {(masks: boolean) => HTMLElement} render
 * @returns {HTMLElement}
 */
function unlessSecret({ key, before, after }, isRevealed, render) {
  const reveal = () => render(false);
  if (isRevealed || ![before, after].some(value => value && isSecret(key, value)))
    return reveal();
  const hasMoreToShow = before && after ? !areEqual(before, after) : (before ?? after ?? []).length > headBytes;
  return hasMoreToShow && !isSecretName(key) ? partlyConcealed(key, render(true), reveal) : concealed(key, reveal);
}

/**
 * An element that gets its content when the node has compared the values.
 * @param {Change} change
 * @param {boolean} masks
 * @param {(difference: Difference) => unknown} render
 */
function compared({ before = new Uint8Array(), after = new Uint8Array() }, masks, render) {
  const place = h('div', { class: 'compared' }, h('p', { class: 'soft pending' }, 'Comparing …'));
  const compare = async () => {
    if (!place.isConnected)
      return;
    try {
      const request = { query: { before_bytes: before.length, masks }, body: new Blob([before, after]), isRead: true };
      fill(place, render(await call('POST', 'console/difference', request)));
    } catch (fault) {
      fill(place, h('p', { class: 'fault' }, `Not compared. ${messageOf(fault)}`, actionButton('Try again', compare, 'quiet')));
    }
  };
  // Most rows of a long list are never looked at.
  const observer = new IntersectionObserver(entries => {
    if (entries.some(entry => entry.isIntersecting)) {
      observer.disconnect();
      comparing = comparing.then(compare);
    }
  }, { rootMargin: '100%' });
  observer.observe(place);
  return place;
}

/**
 * @param {unknown} summary
 * @param {() => HTMLElement} render
 */
function expandable(summary, render) {
  const details = h('details', { class: 'brief' }, h('summary', {}, h('div', {}, summary)));
  details.addEventListener('toggle', () => details.append(render()), { once: true });
  return details;
}

/** @param {Difference} difference */
function renderBrief(difference) {
  const { hunks, notes, removed, added } = difference;
  if (hunks.length === 0)
    return h('p', { class: 'soft' }, notes.join(' '));
  const lines = ['-', '+'].flatMap(sign => hunks[0].find(line => line.sign === sign) ?? []);
  const more = removed + added - lines.length;
  const summary = lines.map(line => renderLine({ ...line, parts: abridge(line.parts) }));
  return expandable([summary, more > 0 && h('small', {}, `and ${counted(more, 'more changed line')}`)], () => renderHunks(difference));
}

/**
 * Shortens a line to its first changes and a little text around them.
 * @param {Part[]} parts
 * @returns {Part[]}
 */
export function abridge(parts) {
  const first = parts.findIndex(part => part.kind === 'Changed');
  const lead = parts.slice(0, Math.max(first, 0)).map(part => part.text).join('').trimStart();
  /** @type {Part[]} */
  const kept = [{ kind: 'Same', text: lead.length > briefContext ? `…${[...lead].slice(-briefContext).join('')}` : lead }];
  let room = first < 0 ? briefPartLength : Math.min(briefPartLength, parts[first].text.length + briefContext);
  for (const { kind, text } of parts.slice(Math.max(first, 0))) {
    kept.push({ kind, text: [...text].slice(0, room).join('') });
    room -= text.length;
    if (room < 0) {
      const hasMore = parts.slice(Math.max(first, 0) + kept.length - 1).some(part => part.kind === 'Changed');
      return [...kept, { kind: 'Gap', text: hasMore ? '… and more changes' : '…' }];
    }
  }
  return kept;
}

/** @param {Difference} difference */
function renderHunks({ hunks, notes, removed, added, is_cut: isCut }) {
  const sentences = [...notes];
  if (hunks.length === 0 && notes.length === 0)
    sentences.push('There is no difference.');
  if (hunks.length > 0 && isCut)
    sentences.push(`Not all is shown: ${counted(removed, 'line')} removed, ${count(added)} added.`);
  return h('div', { class: 'diff', tabindex: 0 },
    sentences.map(sentence => h('p', { class: 'soft' }, sentence)),
    hunks.map(lines => h('div', { class: 'hunk' }, lines.map(renderLine))));
}

/** @param {Line} line */
function renderLine({ sign, number, parts }) {
  return h('div', { 'data-sign': sign, 'data-number': number }, h('bdi', { dir: 'ltr' }, parts.map(({ kind, text }) =>
    kind === 'Changed' ? h(sign === '-' ? 'del' : 'ins', {}, text) : h('span', { class: kind === 'Gap' && 'soft' }, text))));
}
