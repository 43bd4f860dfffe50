// The two formats of an export, and the writes that import one.

import { areEqual, decode, encode, field, show, startsWith, toBase64 } from './bytes.js';

/**
 * @import { Bytes } from './bytes.js'
 * @typedef {{ key: Bytes, value: Bytes }} Pair
 * @typedef {Pair & { revision: number, isLeased: boolean }} Stored
 * @typedef {import('./difference.js').Change & { revision: number }} Write It is made only if the key still has the revision.
 */

const batchKeysMax = 4096;
const keyBytesMax = 64 * 1024;

// What a write needs in a request beside its key and value.
const overheadBytes = 64;

/**
 * A line of `lutra export`.
 * @param {Pair} pair
 */
export function toLine({ key, value }) {
  const members = Object.entries({ key, value }).map(([name, bytes]) => {
    const text = decode(bytes);
    return text === null ? [`${name}_base64`, toBase64(bytes)] : [name, text];
  });
  return `${JSON.stringify(Object.fromEntries(members))}\n`;
}

/**
 * @param {string} line
 * @returns {Pair | null}
 */
function parseLine(line) {
  try {
    const body = JSON.parse(line);
    const isPair = ['key', 'value'].every(name => typeof (body[name] ?? body[`${name}_base64`]) === 'string');
    return isPair ? { key: field(body, 'key'), value: field(body, 'value') } : null;
  } catch {
    return null;
  }
}

/**
 * Reads the lines of an export; null if the text does not begin with one.
 * @param {string} text
 */
export function parseLines(text) {
  if (!parseLine(text.trimStart().split('\n', 1)[0]))
    return null;
  return text.split('\n').flatMap((line, at) => {
    const pair = line.trim() ? parseLine(line) : [];
    if (!pair)
      throw new Error(`Line ${at + 1} is not JSON with a key and a value. Nothing was imported.`);
    return pair;
  });
}

/**
 * The keys of an exported document, in which every value is a string. The node reads all other documents.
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

/**
 * The deepest folder that contains all keys.
 * @param {Pair[]} pairs
 */
export function commonFolder(pairs) {
  let common = pairs[0].key;
  for (const { key } of pairs) {
    while (!startsWith(key, common))
      common = common.subarray(0, -1);
  }
  return common.subarray(0, common.lastIndexOf('/'.charCodeAt(0)) + 1);
}

/**
 * The puts that give a folder the values of a file, and the deletions of the keys that the file lacks. Leased keys are never deleted.
 * @param {Stored[]} stored
 * @param {Pair[]} pairs The last value of a key counts.
 * @returns {{ puts: Write[], deletions: Write[] }}
 */
export function planImport(stored, pairs) {
  const others = new Map(stored.map(each => [toBase64(each.key), each]));
  const puts = [];
  for (const [name, { key, value }] of new Map(pairs.map(each => [toBase64(each.key), each]))) {
    const old = others.get(name);
    others.delete(name);
    if (!old || !areEqual(old.value, value))
      puts.push({ key, before: old?.value, after: value, revision: old?.revision ?? 0 });
  }
  const deletions = [...others.values()].filter(each => !each.isLeased);
  return { puts, deletions: deletions.map(({ key, value, revision }) => ({ key, before: value, revision })) };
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
