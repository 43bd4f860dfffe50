// Undoes a revision, or reverts keys to one: shows what would happen, asks, and writes page by page.

import { change, connection, get } from './api.js';
import { encode, field, fromBase64, shellWord, show, toBase64 } from './bytes.js';
import { changeOf, renderChanges } from './difference.js';
import { ask, fill, h, tell, withProgress } from './dom.js';
import { count, counted } from './format.js';
import { confirmBeyondFolder, describeRange } from './ranges.js';

const namesShown = 10;

// The authors of more keys are counted, but not named in their rows.
const authoredKeysMax = 200_000;

// So many keys that others wrote last are listed before the rest.
const firstRowsMax = 1000;

const sentences = {
  restore: keys => `Restore ${keys}`,
  restore_without_lease: keys => `Restore ${keys} without a lease`,
  delete: keys => `Delete ${keys} that did not exist before`,
  already_undone: keys => `Keep ${keys}, already as before`,
  changed_since: keys => `Refuse ${keys} that changed since`,
  lease_ended: keys => `Skip ${keys} whose lease has ended`,
  lease: keys => `Leave ${keys} with a lease alone`,
  lock: keys => `Leave ${keys} of locks alone, so their holders keep them`,
  service: keys => `Leave ${keys} alone that services keep for themselves`,
  state_machine: keys => `Leave out ${keys} of a state machine`,
};

/** Like the other exports, returns whether the history should be read again. */
export const undo = (revision, range) => reverse({ verb: 'Undo', title: `Undo revision ${count(revision)}`, range, query: { revision } });

/** Reverts the changes after revision `to`: up to revision `until`, and by `user` if one is given. */
export const revert = ({ to, until, user }, range) => reverse({
  verb: 'Revert',
  title: `Revert to revision ${count(to)}`,
  range,
  query: { to_revision: to, until_revision: until, user },
  note: user && ['Only the changes by ', h('bdi', {}, show(encode(user))), ' are reverted.'],
});

/** Reverts a revision and the later ones that the page has read. If a user wrote it, asks whose changes are meant. */
export async function revertFrom({ revision, until, user }, range) {
  let whose;
  const isChosen = !user || await ask({
    title: `Revert revision ${count(revision)} and later ones`,
    text: 'The next step shows what would happen.',
    fields: [{ name: 'whose', label: 'Whose changes', options: [['user', `Only those by ${show(encode(user))}`], ['all', "Everybody's"]] }],
    button: 'Next',
    action: values => whose = values.whose,
  });
  return isChosen && await revert({ to: revision - 1, until, user: whose === 'user' ? user : undefined }, range);
}

async function reverse({ verb, title, range, query, note }) {
  const route = verb.toLowerCase();
  const request = { ...range, ...query };
  const { plan, authors } = await withProgress(async (report, signal) => {
    const found = await readAuthors(request, range, report, signal);
    const counts = await run(route, { ...request, dry_run: 'true' }, found, tally => {
      signal.throwIfAborted();
      report(`Checked ${counted(tally.keys, 'key')} …`);
      return true;
    });
    return { plan: counts, authors: found };
  });
  const { restore, delete: deletes, lease_ended: ended } = plan.actions;
  if (!restore && !deletes && !ended) {
    tell(`There is nothing to ${route}. ${summary(plan)}`, 'failed');
    return false;
  }
  const isLimited = Object.keys(range).length > 0;
  const lines = [
    describeAuthors(authors),
    machineAdvice(plan),
    note,
    route === 'revert' && `Keys that were written after revision ${count(query.until_revision)} stay as they are.`,
    isLimited && h('bdi', {}, `This is limited to ${describeRange(range)}.`),
    isLimited && deletes && !restore
      && `If a key was renamed from elsewhere, its old name does not come back until you ${route} there too.`,
    plan.pages > 1
      && `This is too large for one transaction, so it is written in batches. If it is interrupted, ${route} again to resume.`,
  ];
  const [actions, rows, progress] = [h('div'), h('div'), h('p', { class: 'soft', role: 'status' })];
  const leases = h('select', { id: 'field-leases', onchange: showPlan },
    h('option', { value: 'false' }, 'Skip them'), h('option', { value: 'true' }, 'Restore them without a lease'));
  await showPlan();
  let isOpen = true;
  let hasBegun = false;
  await ask({
    title,
    content: [
      actions, lines.filter(Boolean).map(line => h('p', {}, line)),
      ended && h('p', {}, h('label', { for: 'field-leases' }, 'Keys whose lease has ended'), leases),
      rows, confirmBeyondFolder(show(fromBase64(range.prefix_base64 ?? ''))), progress,
    ],
    button: verb,
    isStoppable: plan.pages > 1,
    action: async () => {
      hasBegun = leases.disabled = true;
      const done = await run(route, { ...request, drop_ended_leases: leases.value }, authors, tally => {
        progress.textContent = `${counted(tally.keys, 'key')} so far …`;
        return isOpen;
      });
      tell(done.isWhole ? summary(done) : `The ${route} was stopped after ${counted(done.keys, 'key')}. ${verb} again to resume.`,
        done.isWhole && !done.actions.changed_since && !done.actions.lease_ended && !done.machine ? 'done' : 'failed');
    },
  });
  isOpen = false;
  connection.check();
  return hasBegun;

  async function showPlan() {
    const choice = leases.value;
    const written = ['restore', 'delete', ...choice === 'true' ? ['lease_ended'] : []];
    fill(actions, Object.entries(plan.actions).map(([action, counts]) => {
      const sentence = sentences[action === 'lease_ended' && choice === 'true' ? 'restore_without_lease' : action];
      return h('p', {}, h('strong', {}, sentence(counted(counts.keys, 'key'))), ': ', h('bdi', {}, namesOf(counts)));
    }));
    const table = await renderPlan(route, request, plan, written, authors);
    if (leases.value === choice)
      fill(rows, table);
  }
}

/** Lists the steps that write, page by page. The keys that others wrote last come first. */
async function renderPlan(route, request, plan, written, authors) {
  const isListed = step => written.includes(actionOf(step));
  const rowOf = step => ({ ...reversalOf(step), note: authors.keys.get(idOf(step))?.note });
  const first = plan.ofOthers.filter(isListed);
  const known = new Set(first.map(idOf));
  const changes = first.map(rowOf);
  const pages = pagesOf(route, { ...request, dry_run: 'true' });
  const rest = {
    total: written.reduce((sum, action) => sum + (plan.actions[action]?.keys ?? 0), 0),
    async read() {
      for (const before = changes.length; changes.length === before && changes.length < rest.total;) {
        const { done, value } = await pages.next();
        if (done)
          rest.total = changes.length;
        changes.push(...value?.steps.filter(step => isListed(step) && !known.has(idOf(step))).map(rowOf) ?? []);
      }
    },
  };
  await rest.read();
  return changes.length > 0 && renderChanges(changes, 0, undefined, rest);
}

/** Reads who wrote what a plan takes back, over its whole range. The others are all but the author of its first change. */
async function readAuthors({ revision, to_revision: to, until_revision: until, user }, range, report, signal) {
  const authors = { changes: new Map(), keys: new Map() };
  if (to !== undefined && until <= to)
    return authors;
  const query = { ...range, from_revision: revision ?? to + 1, to_revision: revision ?? until, keys_only: true };
  let [page, read] = [undefined, 0];
  do {
    const { changes, next } = await get('history', { ...query, page }, signal);
    for (const each of changes.filter(one => !one.owner && (!user || one.user === user))) {
      const name = each.user ?? '';
      authors.changes.set(name, (authors.changes.get(name) ?? 0) + 1);
      const [id, isOther] = [idOf(each), name !== authors.changes.keys().next().value];
      if (authors.keys.has(id) || authors.keys.size < authoredKeysMax * (isOther ? 2 : 1))
        authors.keys.set(id, { isOther, note: `revision ${count(each.revision)}${name && ` by ${show(encode(name))}`}` });
    }
    read += changes.length;
    page = next;
    if (page)
      report(`Read ${counted(read, 'change')} …`);
  } while (page);
  return authors;
}

function describeAuthors({ changes }) {
  const parts = [...changes]
    .map(([name, number]) => `${counted(number, 'change')} ${name ? `by ${show(encode(name))}` : 'without a user'}`);
  return [...changes.keys()].some(Boolean)
    && h(parts.length > 1 ? 'strong' : 'span', {}, h('bdi', {}, `This concerns ${new Intl.ListFormat('en-GB').format(parts)}.`));
}

async function* pagesOf(route, query) {
  let page;
  do {
    const { changes, differences, next } = await change('POST', route, undefined, { ...query, page });
    page = next;
    yield { steps: changes ?? differences, isLast: !page };
  } while (page);
}

/** Requests pages while `goesOn` agrees, and counts their actions. */
async function run(route, query, authors, goesOn) {
  const tally = { actions: {}, ofOthers: [], keys: 0, pages: 0, to: query.to_revision ?? query.revision - 1 };
  for await (const { steps, isLast } of pagesOf(route, query)) {
    for (const step of steps) {
      tally.machine ??= step.state_machine;
      if (authors.keys.get(idOf(step))?.isOther && tally.ofOthers.length < firstRowsMax)
        tally.ofOthers.push(step);
      const counts = tally.actions[actionOf(step)] ??= { keys: 0, names: [] };
      if (counts.keys++ < namesShown)
        counts.names.push(show(keyOf(step).subarray(0, 80)));
    }
    tally.keys += steps.length;
    tally.pages += Math.min(steps.length, 1);
    tally.isWhole = isLast;
    if (!isLast && !goesOn(tally))
      break;
  }
  return tally;
}

const keyOf = step => field(step.kv ?? step.after ?? step.before, 'key');

const idOf = step => toBase64(keyOf(step));

/** The node reports the keys that it leaves to their owners as changed since. */
function actionOf({ undo: undone, action = undone, owner, state_machine: machine }) {
  if (machine)
    return 'state_machine';
  return action === 'changed_since' ? owner ?? action : action;
}

const namesOf = ({ keys, names } = { names: [] }) => names.join(', ') + (keys > names.length ? ', …' : '');

/** A step describes the change that it takes back. */
const reversalOf = ({ type, kv, previous, before, after }) =>
  kv ? changeOf(type === 'put' ? kv : undefined, previous) : changeOf(after, before);

const machineAdvice = ({ machine, to }) => machine
  && `To take a state machine back, dropping all later commands, run: lutra revert --prefix ${shellWord(machine)} --to ${to}`;

function summary(tally) {
  const { actions } = tally;
  const keys = (...names) => names.reduce((sum, name) => sum + (actions[name]?.keys ?? 0), 0);
  return [
    [keys('restore', 'restore_without_lease', 'delete'), 'Reverted', '.'],
    [keys('already_undone'), 'Kept', ', already as before.'],
    [keys('changed_since'), 'Refused', ` that changed since: ${namesOf(actions.changed_since)}.`],
    [keys('lease_ended'), 'Skipped', ` whose lease has ended: ${namesOf(actions.lease_ended)}.`],
    [keys('lease'), 'Left', ` with a lease alone: ${namesOf(actions.lease)}.`],
    [keys('service'), 'Left', ` of services alone: ${namesOf(actions.service)}.`],
    [keys('lock'), 'Left', ` of locks alone: ${namesOf(actions.lock)}.`],
    [keys('state_machine'), 'Left out', ` of a state machine. ${machineAdvice(tally)}`],
  ].filter(([number]) => number > 0).map(([number, verb, rest]) => `${verb} ${counted(number, 'key')}${rest}`).join(' ');
}
