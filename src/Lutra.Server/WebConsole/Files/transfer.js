// Exports a folder to a file, and imports one.

import { call, change, get, isProblem } from './api.js';
import { decode, encode, field, fromBase64, show, startsWith, toBase64, toUrl, urlOf } from './bytes.js';
import { describeChanges, renderChanges } from './difference.js';
import { ask, download, fill, h, tell, withProgress } from './dom.js';
import { batchesOf, exportName, parseExportedDocument, piecesOf, planImport, sourceFolder } from './exports.js';
import { count, counted, messageOf, size } from './format.js';
import { kindsOf, planDocument, renderNotes, requireAllowed } from './review.js';

/**
 * @import { Caller, KeyBody } from './api.js'
 * @import { Bytes } from './bytes.js'
 * @import { Pair, Stored, Write } from './exports.js'
 *
 * @typedef {object} Plan
 * @property {import('./difference.js').Change[]} changes
 * @property {string[]} notes
 * @property {import('./review.js').Mistake[]} mistakes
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
export const documentKeysMax = 4096;

/** @type {(keys: number, bytes: number) => void} */
function checkSize(keys, bytes) {
  if (keys > keysMax || bytes > folderBytesMax)
    throw new Error(`The folder has more than ${count(keysMax)} keys or ${size(folderBytesMax)}. Use lutra export and lutra import.`);
}

/**
 * Reads a folder at one revision.
 * @param {Bytes} prefix
 */
const readFolder = prefix => withProgress(async (report, signal) => {
  /** @type {Stored[]} */
  const stored = [];
  /** @type {import('./api.js').Query} */
  const query = { prefix_base64: toUrl(prefix) };
  let bytes = 0;
  while (true) {
    /** @type {{ keys: KeyBody[], count: number, more: boolean, revision: number }} */
    const page = await get('console/page', query, signal);
    query.revision ??= page.revision;
    for (const body of page.keys) {
      const pair = { key: field(body, 'key'), value: field(body, 'value') };
      stored.push({ ...pair, revision: body.revision, isLeased: body.lease !== '0' });
      bytes += pair.key.length + pair.value.length;
    }
    checkSize(page.count, bytes);
    if (!page.more)
      return stored;
    query.after_base64 = toUrl(field(page.keys[page.keys.length - 1], 'key'));
    report(`Read ${counted(stored.length, 'key')} …`);
  }
});

/**
 * Lets the node write the lines of `lutra export`.
 * @param {Bytes} prefix
 */
const readExport = prefix => withProgress(async (report, signal) => {
  const range = { prefix_base64: toUrl(prefix) };
  const { count: keys, revision } = await get('keys', { ...range, count_only: true }, signal);
  checkSize(keys, 0);
  const parts = [];
  const notes = [];
  let [written, length] = [0, 0];
  let after;
  do {
    /** @type {{ lines: string, keys: number, notes: string, last?: string }} */
    const piece = await get('console/export', { ...range, revision, after_base64: after }, signal);
    parts.push(piece.lines);
    notes.push(piece.notes);
    written += piece.keys;
    length += piece.lines.length;
    checkSize(written, length / 3);
    after = piece.last && urlOf(piece.last);
    report(`Read ${counted(written, 'key')} …`);
  } while (after);
  return { parts, written, notes: notes.filter(Boolean) };
});

/** @type {(result: string, notes: string[]) => unknown} Notes name keys, so they stay until they have been read. */
const conclude = (result, notes) => notes.length > 0 ? ask({ title: result, content: renderNotes(notes), button: 'OK' }) : tell(result);

/** @param {Bytes} prefix */
export async function exportFolder(prefix) {
  const { parts, written, notes } = await readExport(prefix);
  const name = `${exportName(decode(prefix) ?? '')}.jsonl`;
  download(name, new Blob(parts));
  await conclude(`Exported ${counted(written, 'stored key')} to ${name}.`, notes);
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
  const { text, lines, remarks } = await readFile(caller, file);
  const fitsRequest = !lines && encode(text).length <= caller.request_bytes;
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
    throw new Error([`${file.name} has no keys to import.`, ...remarks].join(' '));
  const pairs = await moveInto(prefix, read, file.name, remarks);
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
    const { changes, mistakes, tag } = await planDocument(prefix, body, { prune });
    const query = { prefix, prune, allow: kindsOf(mistakes) };
    const write = async () => {
      const { revision } = await call('PUT', 'config/', { body, query, headers: { 'If-Match': tag }, isRepeatable: true }).catch(fault => {
        throw fault.status === 412 ? new Error('The folder has just changed, so nothing was saved. Import the file again.') : fault;
      });
      tell(`The import made ${counted(changes.length, 'change')}.`);
      return revision;
    };
    return { changes, notes: [], mistakes, revisions: 1, write };
  };
  const keeping = await plan(false);
  // A file without settings may empty a list, but not the folder.
  const pruning = await plan(true).catch(fault => isProblem(fault, 'invalid_argument') ? keeping : Promise.reject(fault));
  return { keeping, pruning };
}

/**
 * Plans keys that are no settings file, or too many for one request.
 * @param {Caller} caller
 * @param {Bytes} prefix
 * @param {Pair[]} pairs
 * @param {string[]} remarks
 * @returns {Promise<Plans>}
 */
async function planBatches(caller, prefix, pairs, remarks) {
  const stored = await readFolder(prefix);
  if (stored.some(each => each.isLeased) && pairs.some(each => each.ttl)) {
    const lines = (await readExport(prefix)).parts.flatMap(part => part.split('\n').filter(Boolean).map(line => JSON.parse(line)));
    const ttls = new Map(lines.map(line => [toBase64(field(line, 'key')), line.ttl]));
    stored.forEach(each => each.ttl = ttls.get(toBase64(each.key)));
  }
  const { puts, deletions, leased } = planImport(stored, pairs);
  const notes = [
    ...remarks,
    ...namesOf('Keys with a lease keep their owner\'s value and expiry', leased),
    ...namesOf('Permanent keys will expire', puts.filter(each => each.before && each.ttl)),
  ];
  const { mistakes } = await review(caller, puts);
  // A user may import without the permission to delete all other keys.
  const { spared } = await review(caller, deletions)
    .catch(fault => isProblem(fault, 'denied') ? { spared: new Set(deletions.map(({ key }) => toBase64(key))) } : Promise.reject(fault));
  const deleted = deletions.filter(({ key }) => !spared.has(toBase64(key)));
  /** @type {(writes: Write[]) => Plan} */
  const plan = writes => {
    const batches = batchesOf(writes, caller.request_bytes);
    /** @type {Plan['write']} */
    const write = (progress, signal) => writeBatches(batches, progress, signal);
    return { changes: writes, notes, mistakes, revisions: batches.length, write };
  };
  const keeping = plan(puts);
  return { keeping, pruning: deleted.length > 0 ? plan([...puts, ...deleted]) : keeping };
}

/** @type {(beginning: string, keys: { key: Bytes }[]) => string[]} A sentence, unless there is no key. */
const namesOf = (beginning, keys) => keys.length > 0 ? [`${beginning}: ${keys.map(({ key }) => show(key)).join(', ')}.`] : [];

/** @param {Write[]} batch */
const bodyOf = batch =>
  batch.map(({ key, after, revision, ttl }) => ({ key: toBase64(key), value: after && toBase64(after), revision, ttl }));

/**
 * Lets the node check writes as `lutra import` does, and name the keys of services and state machines, which are never pruned.
 * @param {Caller} caller
 * @param {Write[]} writes
 */
const review = (caller, writes) => withProgress(async (report, signal) => {
  /** @type {{ mistakes: Plan['mistakes'], spared: Set<string> }} */
  const found = { mistakes: [], spared: new Set() };
  let checked = 0;
  for (const batch of batchesOf(writes, caller.request_bytes)) {
    // The value of a new key is not reviewed.
    const json = bodyOf(batch.map(each => each.revision === 0 ? { ...each, after: new Uint8Array() } : each));
    /** @type {{ mistakes: Plan['mistakes'], spared: string[] }} */
    const { mistakes, spared } = await call('POST', 'console/review', { json, isRead: true, signal });
    found.mistakes.push(...mistakes);
    spared.forEach(key => found.spared.add(key));
    checked += batch.length;
    report(`Checked ${counted(checked, 'key')} …`);
  }
  return found;
});

/**
 * Throws the problem if the node refuses the write as too large, so that it can be planned again in batches.
 * @param {Bytes} prefix
 * @param {File} file
 * @param {Plans} plans
 */
async function confirmImport(prefix, file, { keeping, pruning }) {
  if (pruning.changes.length === 0) {
    const { notes } = pruning;
    await conclude(notes.length > 0 ? 'There is nothing to import.' : `The folder already matches ${file.name}.`, notes);
    return undefined;
  }
  const title = h('span', {});
  const preview = h('div', {});
  const progress = h('p', { class: 'soft', role: 'status' });
  const deletes = h('input', { type: 'checkbox' });
  const chosen = () => deletes.checked ? pruning : keeping;
  const showPlan = () => {
    const { changes, notes, mistakes, revisions } = chosen();
    // Deletions are listed first, so that a long list does not hide them.
    const listed = [...changes.filter(each => !each.after), ...changes.filter(each => each.after)];
    fill(title, `${describeChanges(changes)} in ${show(prefix)}`);
    fill(preview, renderNotes([...mistakes.map(each => each.text), ...notes]),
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
    isStoppable: pruning.revisions > 1,
    action: async () => {
      if (!writing)
        await requireAllowed(chosen().mistakes);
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

/**
 * Lets the node decode a file, and read its keys as `lutra import` does.
 * @param {Caller} caller
 * @param {File} file
 * @returns {Promise<{ text: string, lines?: Pair[], remarks: string[] }>} A settings file has only its text.
 */
async function readFile(caller, file) {
  if (file.size > fileBytesMax)
    throw new Error(`${file.name} is larger than ${size(fileBytesMax)}. Use lutra import.`);
  if (/\.(ya?ml|env)$/i.test(file.name))
    throw new Error(`${file.name} is not JSON. For YAML and .env files, use lutra apply.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const bytesMax = 2 * caller.request_bytes;
  const tooLarge = `Above ${size(bytesMax)}, the console needs UTF-8, and a line for each key of an export. Use lutra import.`;
  const lines = [];
  const remarks = [];
  for (const { piece, line } of piecesOf(bytes, bytesMax)) {
    const request = { body: new Blob([piece]), query: { name: file.name, line }, isRead: true };
    /** @type {{ keys: { key: string, value: string, ttl: number }[], records: number[], notes: string[], text?: string }} */
    const { keys, records, notes, text } = await call('POST', 'console/read', request)
      .catch(fault => Promise.reject(file.size > bytesMax && fault.status === 400 ? new Error(`${fault.message} ${tooLarge}`) : fault));
    if (text !== undefined) {
      const whole = file.size > bytesMax ? decode(bytes)?.replace(/^\ufeff/, '') : text;
      return whole === undefined ? Promise.reject(new Error(`${file.name} cannot be read. ${tooLarge}`)) : { text: whole, remarks: [] };
    }
    const ofServices = new Set(records);
    lines.push(keys.map(({ key, value, ttl }, at) =>
      ({ key: fromBase64(key), value: fromBase64(value), ttl, isRecord: ofServices.has(at) })));
    remarks.push(...notes);
  }
  return { text: '', lines: lines.flat(), remarks };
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
 * The result is then a copy, which carries no records of services.
 * @param {Bytes} prefix
 * @param {Pair[]} pairs
 * @param {string} fileName
 * @param {string[]} remarks
 */
async function moveInto(prefix, pairs, fileName, remarks) {
  if (pairs.every(({ key }) => startsWith(key, prefix)))
    return pairs;
  let old = encode(sourceFolder(pairs, fileName, decode(prefix) ?? ''));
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
  if (!isChosen)
    return null;
  remarks.push(...namesOf('The records of the other folder\'s services are left out', pairs.filter(pair => pair.isRecord)));
  return pairs.filter(pair => !pair.isRecord)
    .map(pair => ({ ...pair, key: Uint8Array.from([...prefix, ...pair.key.subarray(old.length)]) }));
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
      revisions.push((await change('POST', 'console/import', bodyOf(batch))).revision);
      done += batch.length;
    }
  } catch (fault) {
    progress.textContent = '';
    const made = `At least ${count(done)} of ${total} were made.`;
    throw new Error(`${messageOf(fault)} ${made} Import the file again to finish.`, { cause: fault });
  }
  tell(`The import made ${total}.`);
  return revisions.length === 1 ? revisions[0] : undefined;
}
