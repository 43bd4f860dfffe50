// Exports a folder to a file, and imports one.

import { call, change, get, isProblem, send } from './api.js';
import { decode, encode, field, show, startsWith, toBase64, toUrl } from './bytes.js';
import { describeChanges, renderChanges } from './difference.js';
import { ask, download, fill, h, tell, withProgress } from './dom.js';
import { batchesOf, commonFolder, parseExportedDocument, parseLines, planImport, toLine } from './exports.js';
import { count, counted, messageOf, size } from './format.js';
import { isLockEntry } from './locks.js';
import { planDocument, renderNotes, reviewKeys } from './review.js';

/**
 * @import { Caller, KeyBody } from './api.js'
 * @import { Bytes } from './bytes.js'
 * @import { Pair, Stored, Write } from './exports.js'
 *
 * @typedef {object} Plan
 * @property {import('./difference.js').Change[]} changes
 * @property {string[]} notes
 * @property {number} revisions
 * @property {(progress: HTMLElement, signal: AbortSignal) => Promise<number | undefined>} write Returns the revision if it is only one.
 *
 * @typedef {{ keeping: Plan, pruning: Plan }} Plans The second also deletes the keys that the file lacks.
 */

// A folder and a file are in the browser's memory as a whole.
const keysMax = 500_000;
const folderBytesMax = 128 * 1024 * 1024;
const fileBytesMax = 3 * folderBytesMax;

// As many as `lutra apply` takes.
const documentKeysMax = 4096;

/**
 * Reads a folder at one revision. Entries of locks are kept apart: imported without their lease, they would hold the lock forever.
 * @param {Bytes} prefix
 */
const readFolder = prefix => withProgress(async report => {
  /** @type {Stored[]} */
  const stored = [];
  const lockEntries = new Set();
  /** @type {import('./api.js').Query} */
  const query = { prefix_base64: toUrl(prefix) };
  let bytes = 0;
  while (true) {
    /** @type {{ keys: KeyBody[], count: number, more: boolean, revision: number }} */
    const page = await get('keys', query);
    query.revision ??= page.revision;
    for (const body of page.keys) {
      const pair = { key: field(body, 'key'), value: field(body, 'value') };
      if (isLockEntry(body))
        lockEntries.add(toBase64(pair.key));
      else
        stored.push({ ...pair, revision: body.revision, isLeased: body.lease !== '0' });
      bytes += pair.key.length + pair.value.length;
    }
    if (page.count > keysMax || bytes > folderBytesMax)
      throw new Error(`The folder has more than ${count(keysMax)} keys or ${size(folderBytesMax)}. Use lutra export and lutra import.`);
    if (!page.more)
      return { stored, lockEntries, revision: query.revision };
    query.after_base64 = toUrl(field(page.keys[page.keys.length - 1], 'key'));
    report(`Read ${counted(stored.length, 'key')} …`);
  }
});

/**
 * @param {Bytes} prefix
 * @param {'document' | 'lines'} format A folder that a document cannot restore exactly is exported as lines.
 */
export async function exportFolder(prefix, format) {
  const folder = decode(prefix) ?? '';
  const { stored, revision } = await readFolder(prefix);
  const text = format === 'document' && stored.length <= documentKeysMax && await readDocument({ prefix: folder, revision });
  const restored = text ? parseExportedDocument(folder, text) : [];
  const isExact = text && restored.length === stored.length && planImport(stored, restored).puts.length === 0;
  const name = `${folder.split('/').filter(Boolean).join('-') || 'keys'}.${isExact ? 'json' : 'jsonl'}`;
  download(name, new Blob(isExact ? [text] : stored.map(toLine)));
  tell(`Exported ${counted(stored.length, 'stored key')} to ${name}.`);
}

/** @param {import('./api.js').Query} query */
async function readDocument(query) {
  try {
    return (await send('GET', 'config/', { query })).text;
  } catch (fault) {
    if (isProblem(fault, 'too_large', 'invalid_argument'))
      return null;
    throw fault;
  }
}

/**
 * Shows what a file would change in a folder, asks, and writes it.
 * @param {Caller} caller
 * @param {Bytes} prefix
 * @param {File} file
 * @returns {Promise<number | undefined>} The revision, if it took exactly one.
 */
export async function importFile(caller, prefix, file) {
  const folder = decode(prefix) ?? '';
  const text = await readText(file);
  const lines = parseLines(text);
  const fitsRequest = !lines && file.size <= caller.request_bytes;
  const remarks = [];
  try {
    if (fitsRequest)
      return await confirmImport(prefix, file, await planSettings(folder, text));
  } catch (fault) {
    // An export may have names that differ only in case. A file with a syntax error fails again below.
    if (isProblem(fault, 'invalid_argument'))
      remarks.push(`lutra apply would refuse this file, so its keys are imported as they are. ${messageOf(fault)}`);
    else if (!isProblem(fault, 'too_large'))
      throw fault;
  }
  const read = lines ?? (fitsRequest ? await parseDocument(folder, text) : null) ?? parseExportedDocument(folder, text);
  if (read.length === 0)
    throw new Error(`${file.name} has no keys.`);
  const pairs = await moveInto(prefix, read);
  return pairs ? confirmImport(prefix, file, await planBatches(caller, prefix, pairs, remarks)) : undefined;
}

/**
 * Plans a settings file as `lutra apply` does.
 * @param {string} prefix
 * @param {string} body
 * @returns {Promise<Plans>}
 */
async function planSettings(prefix, body) {
  /** @type {(prune: boolean) => Promise<Plan>} */
  const plan = async prune => {
    const { changes, notes, tag } = await planDocument(prefix, body, prune);
    const write = async () => {
      const { revision } = await call('PUT', 'config/', { body, query: { prefix, prune }, headers: { 'If-Match': tag } }).catch(fault => {
        throw fault.status === 412 ? new Error('The folder has just changed, so nothing was saved. Import the file again.') : fault;
      });
      tell(`The import made ${counted(changes.length, 'change')}.`);
      return revision;
    };
    return { changes, notes, revisions: 1, write };
  };
  const keeping = await plan(false);
  // A file without settings may empty a list, but not the folder.
  const pruning = await plan(true).catch(fault => isProblem(fault, 'invalid_argument') ? keeping : Promise.reject(fault));
  return { keeping, pruning };
}

/**
 * Plans keys that are no settings file, or too many for one request. Old elements of lists stay, with a note.
 * @param {Caller} caller
 * @param {Bytes} prefix
 * @param {Pair[]} pairs
 * @param {string[]} remarks
 * @returns {Promise<Plans>}
 */
async function planBatches(caller, prefix, pairs, remarks) {
  const { stored, lockEntries } = await readFolder(prefix);
  const written = pairs.filter(({ key }) => !lockEntries.has(toBase64(key)));
  const { puts, deletions } = planImport(stored, written);
  /** @type {(writes: Write[]) => Promise<Plan>} */
  const plan = async writes => {
    const named = new Set([...written, ...writes].map(({ key }) => toBase64(key)));
    const isNamed = (/** @type {Pair} */ { key }) => named.has(toBase64(key));
    const batches = batchesOf(writes, caller.request_bytes);
    const notes = [...remarks, ...await reviewKeys(written, stored.filter(isNamed), stored.filter(each => !isNamed(each)))];
    return { changes: writes, notes, revisions: batches.length, write: (progress, signal) => writeBatches(batches, progress, signal) };
  };
  const keeping = await plan(puts);
  return { keeping, pruning: deletions.length > 0 ? await plan([...puts, ...deletions]) : keeping };
}

/**
 * Throws the problem if the node refuses the write as too large, so that it can be planned again in batches.
 * @param {Bytes} prefix
 * @param {File} file
 * @param {Plans} plans
 */
async function confirmImport(prefix, file, { keeping, pruning }) {
  if (pruning.changes.length === 0) {
    tell([`The folder already matches ${file.name}.`, ...pruning.notes].join(' '));
    return undefined;
  }
  const title = h('span', {});
  const preview = h('div', {});
  const progress = h('p', { class: 'soft', role: 'status' });
  const deletes = h('input', { type: 'checkbox' });
  const chosen = () => deletes.checked ? pruning : keeping;
  const showPlan = () => {
    const { changes, notes, revisions } = chosen();
    // Deletions are listed first, so that a long list does not hide them.
    const listed = [...changes.filter(each => !each.after), ...changes.filter(each => each.after)];
    fill(title, `${describeChanges(changes)} in ${show(prefix)}`);
    fill(preview, renderNotes(notes),
      listed.length > 0 && [h('p', {}, describeRevisions(revisions)), renderChanges(listed, prefix.length)]);
  };
  deletes.onchange = showPlan;
  showPlan();
  const closed = new AbortController();
  const others = pruning.changes.length - keeping.changes.length;
  /** @type {Promise<number | undefined> | undefined} A plan is tried once, because a part of it may have been written. */
  let writing;
  const isSaved = await ask({
    title,
    text: others > 0 && h('label', {}, deletes, ` Also delete the ${counted(others, 'key')} that the file lacks`),
    content: [preview, progress],
    button: 'Save',
    action: async () => {
      deletes.disabled = true;
      writing ??= chosen().changes.length > 0 ? chosen().write(progress, closed.signal) : undefined;
      await writing?.catch(fault => isProblem(fault, 'too_large') || Promise.reject(fault));
    },
  });
  closed.abort(new Error('The import was stopped.'));
  return isSaved ? writing : undefined;
}

/** @param {number} revisions */
const describeRevisions = revisions => revisions === 1
  ? 'All of them change in one revision.'
  : `This takes ${count(revisions)} revisions, so readers may see a part of it. Deletions come last. `
    + 'If it is interrupted, import the file again.';

/** @param {File} file */
async function readText(file) {
  if (file.size > fileBytesMax)
    throw new Error(`${file.name} is larger than ${size(fileBytesMax)}. Use lutra import.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  // Windows PowerShell writes UTF-16.
  const isUtf16 = startsWith(bytes, Uint8Array.of(0xff, 0xfe));
  const text = isUtf16 ? new TextDecoder('utf-16le').decode(bytes) : decode(bytes)?.replace(/^\ufeff/, '');
  if (text === undefined || /\.(ya?ml|env)$/i.test(file.name))
    throw new Error(`${file.name} is not JSON in UTF-8. For YAML and .env files, use lutra apply.`);
  return text;
}

/**
 * Lets the node read a settings file, with its comments and exact numbers; null if it is too large for that.
 * @param {string} prefix
 * @param {string} body
 */
async function parseDocument(prefix, body) {
  try {
    /** @type {Record<string, string>} */
    const settings = await call('POST', 'console/settings', { query: { prefix }, body, isRead: true });
    return Object.entries(settings).map(([path, value]) => ({ key: encode(prefix + path), value: encode(value) }));
  } catch (fault) {
    if (isProblem(fault, 'too_large'))
      return null;
    throw fault;
  }
}

/**
 * Lines have whole keys. If they are those of another folder, this asks which part of them to replace; null if the user cancels.
 * @param {Bytes} prefix
 * @param {Pair[]} pairs
 */
async function moveInto(prefix, pairs) {
  if (pairs.every(({ key }) => startsWith(key, prefix)))
    return pairs;
  let old = commonFolder(pairs);
  const isChosen = await ask({
    title: 'The file has keys of another folder',
    text: `Its first key is ${show(pairs[0].key)}. The next step shows what would change.`,
    fields: [{ name: 'replaced', label: `Replace this prefix with ${show(prefix)}`, value: decode(old) ?? '' }],
    button: 'Next',
    action: ({ replaced }) => {
      old = encode(replaced);
      if (!pairs.every(({ key }) => startsWith(key, old)))
        throw new Error('Not all keys of the file begin with this prefix.');
    },
  });
  return isChosen ? pairs.map(({ key, value }) => ({ key: Uint8Array.from([...prefix, ...key.subarray(old.length)]), value })) : null;
}

/**
 * @param {Write[][]} batches
 * @param {HTMLElement} progress
 * @param {AbortSignal} signal Stops before the next batch.
 * @returns {Promise<number | undefined>} The revision of the only batch.
 */
async function writeBatches(batches, progress, signal) {
  const total = counted(batches.flat().length, 'change');
  const revisions = [];
  let done = 0;
  try {
    for (const batch of batches) {
      signal.throwIfAborted();
      progress.textContent = `${count(done)} of ${total} so far …`;
      const writes = batch.map(({ key, after, revision }) => ({ key: toBase64(key), value: after && toBase64(after), revision }));
      revisions.push((await change('POST', 'console/import', writes)).revision);
      done += batch.length;
    }
  } catch (fault) {
    progress.textContent = '';
    throw new Error(`${messageOf(fault)} ${count(done)} of ${total} were made. Import the file again to finish.`, { cause: fault });
  }
  tell(`The import made ${total}.`);
  return revisions.length === 1 ? revisions[0] : undefined;
}
