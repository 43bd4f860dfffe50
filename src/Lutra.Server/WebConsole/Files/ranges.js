// The ranges of keys that a user may read: choosing one, naming it, and searching all of them.

import { filterOf } from './address.js';
import { get } from './api.js';
import { areEqual, encode, fromBase64, show, toUrl, urlOf } from './bytes.js';
import { h } from './dom.js';

/**
 * @import { Caller, Permission } from './api.js'
 * @typedef {{ key_base64?: string, prefix_base64?: string, from_base64?: string, to_base64?: string }} Range
 * @typedef {{ key: string, revision: number, lease: string, size: number, preview: string, match?: string }} KeyEntry
 *   Its key and preview are base64.
 */

/**
 * @param {Permission} permission
 * @returns {Range}
 */
export const rangeOf = ({ from, to, is_prefix: isPrefix }) =>
  isPrefix ? { prefix_base64: urlOf(from) } : { from_base64: urlOf(from), to_base64: to && urlOf(to) };

/** @param {Range} range */
export function describeRange({ key_base64: key, prefix_base64: prefix, from_base64: from = '', to_base64: to }) {
  const name = show(fromBase64(key ?? prefix ?? from));
  if (key || (to && areEqual(fromBase64(to), Uint8Array.from([...fromBase64(from), 0]))))
    return `the key ${name}`;
  if (to)
    return `keys from ${name} to before ${show(fromBase64(to))}`;
  if (prefix)
    return `keys that begin with ${name}`;
  // No key is empty, so a permission for all keys begins at the byte 0.
  return from && from !== 'AA' ? `keys from ${name}` : 'all keys';
}

/**
 * A box that the user must check before a prefix without a separator reverts or grants anything.
 * @param {string} prefix
 */
export const confirmBeyondFolder = prefix => /[^/:]$/.test(prefix) && h('label', {},
  h('input', { type: 'checkbox', required: true }), ' I mean all keys that begin with ', h('bdi', {}, prefix), ', such as ',
  h('bdi', {}, `${prefix}2/key`), ', and not only the folder ', h('bdi', {}, `${prefix}/`));

/**
 * Yields the pages of a search through every permitted range. Permissions may overlap, so a key may occur twice.
 * @param {string} path
 * @param {Caller} caller
 * @param {import('./api.js').Query} query
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<{ entries: KeyEntry[], scanned: number, scanned_bytes: number, isLast: boolean }, void>}
 */
export async function* searchPermitted(path, caller, query, signal) {
  const ranges = caller.ranges ?? [{ from: '', to: undefined }];
  for (const range of ranges) {
    let next = range.from;
    do {
      const page = await get(path, { ...query, from_base64: urlOf(next), to_base64: range.to && urlOf(range.to) }, signal);
      next = page.next;
      yield { ...page, isLast: !next && range === ranges.at(-1) };
    } while (next);
  }
}

/** Lets the user type a prefix, or choose one of the permitted ranges. */
export class RangeChooser {
  /** The prefix by which the page filters. */
  #applied = '';

  /**
   * @param {Caller} caller
   * @param {() => void} onChange
   */
  constructor(caller, onChange) {
    this.ranges = new Map(caller.ranges?.map(each => [`${urlOf(each.from)}.${urlOf(each.to ?? '')}`, rangeOf(each)]));
    const label = 'Only keys that begin with';
    this.prefix = h('input', { type: 'search', 'aria-label': label, placeholder: `${label} …`, spellcheck: 'false' });
    this.permitted = h('select', { 'aria-label': 'Permitted keys', hidden: this.ranges.size === 0 },
      [...this.ranges].map(([value, range]) => h('option', { value }, describeRange(range))),
      h('option', { value: '', hidden: true }, 'the prefix that you typed'));
    this.element = h('span', { class: 'chooser' }, this.permitted, this.prefix);
    const apply = () => {
      if (this.prefix.value === this.#applied)
        return;
      this.#select(this.permitted.value);
      onChange();
    };
    this.prefix.onchange = apply;
    // Escape and the field's own button clear it without a change.
    this.prefix.oninput = () => this.prefix.value || apply();
    this.permitted.onchange = () => {
      this.prefix.value = this.#applied = '';
      onChange();
    };
    this.readAddress();
  }

  /** @returns {Range} */
  get range() {
    return this.prefix.value ? { prefix_base64: toUrl(encode(this.prefix.value)) } : this.ranges.get(this.permitted.value) ?? {};
  }

  get filters() {
    return { prefix: this.prefix.value, range: this.permitted.value };
  }

  readAddress() {
    this.prefix.value = filterOf('prefix');
    this.#select(filterOf('range'));
  }

  /** @param {string} wanted A link may name a range of another user. */
  #select(wanted) {
    this.#applied = this.prefix.value;
    if (this.prefix.value)
      this.permitted.value = '';
    else
      this.permitted.selectedIndex = Math.max(0, [...this.ranges.keys()].indexOf(wanted));
  }
}
