// Which keys the user may write, so that the page offers only changes that can succeed. The node checks every request again.

import { fromBase64, startsWith } from './bytes.js';

/**
 * @import { Caller } from './api.js'
 * @import { Bytes } from './bytes.js'
 */

/**
 * Whether one key precedes another.
 * @param {Bytes} left
 * @param {Bytes} right
 */
function isBefore(left, right) {
  const at = right.findIndex((byte, index) => byte !== left[index]);
  return at >= 0 && (at >= left.length || left[at] < right[at]);
}

/**
 * The node has merged the ranges that overlap or touch.
 * @param {Caller} caller
 */
const writableRanges = caller => (caller.writable ?? [{ from: '', to: undefined }]).map(({ from, to }) =>
  // No key is empty, so a permission for all keys begins at the byte 0.
  ({ from: from === 'AA==' ? new Uint8Array() : fromBase64(from), to: to === undefined ? undefined : fromBase64(to) }));

/**
 * @param {Caller} caller
 * @param {Bytes} key
 */
export const mayWriteKey = (caller, key) =>
  writableRanges(caller).some(({ from, to }) => !isBefore(key, from) && (!to || isBefore(key, to)));

/**
 * Whether the user may write every key with a prefix.
 * @param {Caller} caller
 * @param {Bytes} prefix
 */
export const mayWriteAll = (caller, prefix) => writableRanges(caller).some(({ from, to }) =>
  !isBefore(prefix, from) && (!to || (isBefore(prefix, to) && !startsWith(to, prefix))));

/**
 * Whether the user may write at least one key with a prefix.
 * @param {Caller} caller
 * @param {Bytes} prefix
 */
export const mayWriteSome = (caller, prefix) =>
  mayWriteKey(caller, prefix) || writableRanges(caller).some(({ from }) => startsWith(from, prefix));
