// The pieces in which the node reads a file, and the writes that import it.

import { areEqual, decode, encode, headOf, show, startsWith, toBase64 } from './bytes.js';

/**
 * @import { Bytes } from './bytes.js'
 * @import { Change } from './difference.js'
 * @typedef {{ key: Bytes, value: Bytes, ttl?: number, isRecord?: boolean }} Pair
 * @typedef {Pair & { revision: number, isLeased: boolean }} Stored A leased key has no ttl if that is unknown.
 * @typedef {Change & { revision: number, ttl?: number }} Write It is made only if the key still has the revision.
 */

const lineFeed = 10;
const batchKeysMax = 4096;
const keyBytesMax = 64 * 1024;

// What a write needs in a request beside its key and value.
const overheadBytes = 64;

/**
 * Divides a file into requests, each of which ends a line if it has one.
 * @param {Bytes} bytes
 * @param {number} bytesMax
 * @returns {Generator<{ piece: Bytes, line: number }>} With the number of its first line.
 */
export function* piecesOf(bytes, bytesMax) {
  let rest = bytes;
  let line = 1;
  do {
    const head = rest.length <= bytesMax ? rest : headOf(rest, bytesMax);
    const piece = head === rest ? rest : head.subarray(0, head.lastIndexOf(lineFeed) + 1 || head.length);
    yield { piece, line };
    line += piece.reduce((lines, byte) => lines + Number(byte === lineFeed), 0);
    rest = rest.subarray(piece.length);
  } while (rest.length > 0);
}

/**
 * The keys of a large document in which every value is a string. The node reads all other documents.
 * @param {string} prefix
 * @param {string} text
 */
export function parseExportedDocument(prefix, text) {
  /** @type {(node: unknown, names: string[]) => Pair[]} */
  const visit = (node, names) => {
    if (typeof node === 'string')
      return [{ key: encode(prefix + names.join('/')), value: encode(node) }];
    if (typeof node !== 'object' || node === null)
      throw new Error('A document of this size can have only strings as values. Split it by folder. Nothing was imported.');
    return Object.entries(node).flatMap(([name, child]) => visit(child, name === '/' ? names : [...names, name.replaceAll('/', '%2F')]));
  };
  return visit(JSON.parse(text), []);
}

/** @param {string} folder */
export const exportName = folder => folder.split('/').filter(Boolean).join('-') || 'keys';

/**
 * The folder that a file was probably exported from: the one after which it is named, or else one as deep as the target. It may be above
 * the deepest folder that contains all keys.
 * @param {Pair[]} pairs
 * @param {string} fileName
 * @param {string} target
 */
export function sourceFolder(pairs, fileName, target) {
  const names = (decode(commonFolder(pairs)) ?? '').split('/');
  const folders = names.map((_, depth) => names.slice(0, depth).map(name => `${name}/`).join(''));
  const stem = fileName.replace(/( ?\(\d+\))?\.\w+$/, '');
  const depth = Math.max(1, target.split('/').length - 1);
  return folders.findLast(folder => folder && exportName(folder) === stem) ?? folders[Math.min(depth, folders.length - 1)];
}

/** @param {Pair[]} pairs */
function commonFolder(pairs) {
  let common = pairs[0].key;
  for (const { key } of pairs) {
    while (!startsWith(key, common))
      common = common.subarray(0, -1);
  }
  return common.subarray(0, common.lastIndexOf('/'.charCodeAt(0)) + 1);
}

/**
 * The puts that give a folder the values and expiries of a file, and the deletions of the keys that it lacks. Leased keys are left alone.
 * @param {Stored[]} stored
 * @param {Pair[]} pairs The last line of a key counts.
 * @returns {{ puts: Write[], deletions: Write[], leased: Stored[] }} The last are the leased keys that keep another value or expiry.
 */
export function planImport(stored, pairs) {
  const others = new Map(stored.map(each => [toBase64(each.key), each]));
  const puts = [];
  const leased = [];
  for (const [name, { key, value, ttl }] of new Map(pairs.map(each => [toBase64(each.key), each]))) {
    const old = others.get(name);
    others.delete(name);
    if (old && areEqual(old.value, value) && (old.isLeased ? old.ttl : 0) === (ttl ?? 0))
      continue;
    if (old?.isLeased)
      leased.push(old);
    else
      puts.push({ key, before: old?.value, after: value, revision: old?.revision ?? 0, ttl });
  }
  const deletions = [...others.values()].filter(each => !each.isLeased);
  return { puts, leased, deletions: deletions.map(({ key, value, revision }) => ({ key, before: value, revision })) };
}

/**
 * Divides writes into requests, in their order. Throws if one of them fits into none.
 * @param {Write[]} writes
 * @param {number} requestBytes
 */
export function batchesOf(writes, requestBytes) {
  /** @type {Write[][]} */
  const batches = [];
  let freeBytes = 0;
  for (const write of writes) {
    // The key is both compared and written.
    const bytes = 2 * write.key.length + (write.after?.length ?? 0);
    if (bytes > requestBytes || write.key.length > keyBytesMax)
      throw new Error(`${show(write.key).slice(0, 200)} is too large for a request to this node. Nothing was imported.`);
    // In a large batch, some keys occur a third time.
    const cost = bytes + write.key.length + overheadBytes;
    if (cost > freeBytes || batches.at(-1)?.length === batchKeysMax) {
      batches.push([]);
      freeBytes = requestBytes;
    }
    batches.at(-1)?.push(write);
    freeBytes -= cost;
  }
  return batches;
}
