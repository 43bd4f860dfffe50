// Copies, renames and compares keys and folders.

import { mayWriteAll, mayWriteKey } from './access.js';
import { dataAddress } from './address.js';
import { call, get, isProblem } from './api.js';
import { decode, encode, fromBase64, show, toUrl } from './bytes.js';
import { renderChanges, renderDifference } from './difference.js';
import { actionButton, ask, h, tell } from './dom.js';
import { count, counted } from './format.js';
import { undo } from './revert.js';
import { kindsOf, renderNotes, requireAllowed } from './review.js';
import { concealed, isSecretName } from './secrets.js';

/**
 * @import { Bytes } from './bytes.js'
 * @import { Mistake } from './review.js'
 * @typedef {{ from: Bytes, to: Bytes, isFolder: boolean }} Pair
 * @typedef {{ listed: { key: string, before?: string, after?: string }[], created: number, changed: number, deleted: number }} ChangeList
 * @typedef {{ revision: number, source_keys: number, unchanged: number, notes: string[], mistakes: Mistake[], writes: ChangeList }} Plan
 */

const comparePatienceMillis = 120_000;
const undoOfferMillis = 15_000;

/**
 * @param {import('./api.js').Caller} caller
 * @param {Bytes} from
 * @param {boolean} isFolder
 * @param {{ isChanged: boolean }} pane
 */
export function copyButtons(caller, from, isFolder, pane) {
  /** @param {'Copy' | 'Rename'} verb */
  const begin = verb => {
    if (pane.isChanged)
      throw new Error('Save or discard your changes first.');
    const onlyMissing = h('input', { type: 'checkbox' });
    const choice = verb === 'Copy' && isFolder && h('label', {}, onlyMissing, ' Copy only the keys that are missing there');
    return askForOther(verb, 'To', from, isFolder, pair => previewCopy(verb, pair, onlyMissing.checked), choice);
  };
  return [
    caller.may_write && actionButton('Copy to …', () => begin('Copy'), 'quiet'),
    (isFolder ? mayWriteAll : mayWriteKey)(caller, from) && actionButton('Rename …', () => begin('Rename'), 'quiet'),
    actionButton('Compare …', () => askForOther('Compare', 'With', from, isFolder, compare), 'quiet'),
  ];
}

/**
 * Asks for the second name until `prepare` accepts it, and then shows the dialog that it returns.
 * @param {string} verb
 * @param {string} label
 * @param {Bytes} from
 * @param {boolean} isFolder
 * @param {(pair: Pair) => Promise<import('./dom.js').Question>} prepare
 * @param {unknown} [content]
 */
async function askForOther(verb, label, from, isFolder, prepare, content) {
  const name = decode(from) ?? '';
  let next;
  const isNamed = await ask({
    title: `${verb} ${show(from)}`,
    text: 'The next step shows the differences.',
    content,
    fields: [{ name: 'other', label, required: true, value: name }],
    button: 'Next',
    isStoppable: true,
    action: async ({ other }) => {
      next = await prepare({ from, to: encode(completeName(name, other, isFolder)), isFolder });
    },
  });
  if (isNamed && next)
    await ask(next);
}

/**
 * A folder's name ends with a separator, and a key that goes into a folder keeps its last name.
 * @param {string} from
 * @param {string} to
 * @param {boolean} isFolder
 */
export function completeName(from, to, isFolder) {
  if (isFolder)
    return /[/:]$/.test(to) ? to : to + from.slice(-1);
  return to.endsWith('/') ? to + from.slice(from.lastIndexOf('/') + 1) : to;
}

/** @param {Pair} pair */
const queryOf = ({ from, to, isFolder }) => ({ from_base64: toUrl(from), to_base64: toUrl(to), is_prefix: isFolder });

/**
 * @param {'Copy' | 'Rename'} verb
 * @param {Pair} pair
 * @param {boolean} onlyMissing
 */
async function previewCopy(verb, pair, onlyMissing) {
  const moves = verb === 'Rename';
  const query = { ...queryOf(pair), moves, only_missing: onlyMissing };
  /** @param {Error} fault */
  const withAdvice = fault => {
    const advice = 'If several revisions will do, export this folder and import the file into the other one.';
    throw pair.isFolder && isProblem(fault, 'too_large') ? new Error(`${fault.message} ${advice}`) : fault;
  };
  /** @type {Plan} */
  const { revision, source_keys: sourceKeys, unchanged, notes, mistakes, writes } = await get('console/copy', query).catch(withAdvice);
  const keys = moves ? sourceKeys : writes.created + writes.changed;
  const remarks = unchanged > 0 ? [`Already ${onlyMissing ? '' : 'equal '}in the destination: ${counted(unchanged, 'key')}.`] : [];
  if (sourceKeys === 0)
    throw new Error(`${show(pair.from)} does not exist.`);
  if (keys === 0)
    throw new Error(['There is nothing to copy.', ...remarks, ...notes].join(' '));
  const overwrites = h('input', { type: 'checkbox', required: true });
  return {
    title: `${verb} ${counted(keys, 'key')} from ${show(pair.from)} to ${show(pair.to)}`,
    text: [`This is one revision, which can be undone.${moves ? ' The old names are deleted.' : ''}`, ...remarks],
    content: [
      renderNotes([...mistakes.map(each => each.text), ...notes]),
      renderList(writes, pair, { created: 'created', changed: 'overwritten', deleted: 'deleted' }),
      writes.changed > 0 && h('label', {}, overwrites, ` Overwrite ${counted(writes.changed, 'key')}`),
    ],
    button: verb,
    action: async () => {
      await requireAllowed(mistakes);
      const choices = { revision, overwrites: overwrites.checked, allow: kindsOf(mistakes) };
      const done = await call('POST', 'console/copy', { query: { ...query, ...choices }, isRepeatable: true }).catch(fault => {
        throw isProblem(fault, 'compare_failed') ? new Error(`${fault.message} Nothing was written. Cancel and try again.`) : fault;
      }).catch(withAdvice);
      location.hash = pair.isFolder ? dataAddress(toUrl(pair.to), 'folder') : dataAddress(toUrl(pair.to));
      const offer = actionButton('Undo …', () => undoCopy(done.revision, moves ? [pair.from, pair.to] : [pair.to], pair.isFolder));
      const result = `${moves ? 'Renamed' : 'Copied'} ${counted(keys, 'key')} in revision ${count(done.revision)}.`;
      tell([result, offer], 'done', undoOfferMillis);
    },
  };
}

/**
 * An undo needs permission for one range around all its keys. A user who lacks that undoes the source and then the destination.
 * @param {number} revision
 * @param {Bytes[]} names
 * @param {boolean} isFolder
 */
async function undoCopy(revision, names, isFolder) {
  const end = names[0].findIndex((byte, at) => names.some(name => name[at] !== byte));
  const common = end < 0 ? names[0] : names[0].subarray(0, end);
  const folder = common.subarray(0, common.findLastIndex(byte => '/:'.includes(String.fromCharCode(byte))) + 1);
  try {
    await undo(revision, folder.length === 0 ? {} : { prefix_base64: toUrl(folder) });
  } catch (fault) {
    if (!isProblem(fault, 'denied'))
      throw fault;
    for (const name of names) {
      if (!await undo(revision, { [isFolder ? 'prefix_base64' : 'key_base64']: toUrl(name) }))
        return;
    }
  }
}

/** @param {Pair} pair */
async function compare(pair) {
  /** @type {ChangeList} */
  const list = await call('GET', 'console/compare', { query: queryOf(pair), patienceMillis: comparePatienceMillis });
  const [from, to] = [pair.from, pair.to].map(show);
  const isMissing = async () => (await get('keys', { prefix_base64: toUrl(pair.to), count_only: true })).count === 0;
  if (list.deleted > 0 && (!pair.isFolder || await isMissing()))
    throw new Error(`${to} does not exist.`);
  const summary = `${count(list.changed)} different, ${count(list.deleted)} only in ${from}, ${count(list.created)} only in ${to}`;
  return {
    title: ['Differences between ', h('del', {}, from), ' and ', h('ins', {}, to)],
    text: list.listed.length === 0 ? 'There is no difference.' : pair.isFolder && summary,
    content: renderList(list, pair, { created: 'only in the second', changed: 'different', deleted: 'only in the first' }),
    cancel: 'Close',
  };
}

/**
 * @param {ChangeList} list
 * @param {Pair} pair
 * @param {{ created: string, changed: string, deleted: string }} labels
 */
function renderList({ listed, created, changed, deleted }, { from, to, isFolder }, labels) {
  const changes = listed.map(each => {
    const key = fromBase64(each.key);
    const [before, after] = [each.before, each.after].map(value => value === undefined ? undefined : fromBase64(value));
    return { key, before, after, name: show(key.subarray((after ? to : from).length)) };
  });
  if (changes.length === 0)
    return null;
  const render = () => isFolder ? renderChanges(changes, 0, labels) : renderDifference(changes[0]);
  const unlisted = created + changed + deleted - listed.length;
  return [
    // The changes have the second name, which may not look like that of a secret.
    isSecretName(from) && !isSecretName(to) ? concealed(from, render) : render(),
    unlisted > 0 && h('p', { class: 'soft' }, `The list leaves out ${counted(unlisted, 'more key')}. lutra diff shows all.`),
  ];
}
