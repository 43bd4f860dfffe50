// Undoes a revision, or reverts keys to one: shows what would happen, asks, and writes page by page.

import { change, connection } from './api.js';
import { encode, field, shellWord, show } from './bytes.js';
import { changeOf, renderChanges } from './difference.js';
import { ask, h, tell } from './dom.js';
import { count, counted } from './format.js';
import { describeLocks, isLockEntry, lockOf } from './locks.js';
import { describeRange } from './ranges.js';

const namesShown = 10;
const changesShown = 1000;
const plannedPagesMax = 20;

const sentences = {
  restore: keys => `Restore ${keys}`,
  restore_without_lease: keys => `Restore ${keys} without a lease`,
  delete: keys => `Delete ${keys} that did not exist before`,
  already_undone: keys => `Keep ${keys}, already as before`,
  changed_since: keys => `Refuse ${keys} that changed since`,
  lease_ended: keys => `Skip ${keys} whose lease has ended`,
  owned: keys => `Leave ${keys} with a lease alone`,
  lock: keys => `Leave ${keys} of locks alone, so their holders keep them`,
  state_machine: keys => `Leave out ${keys} of a state machine`,
};

/** Like the other exports, returns whether the history should be read again. */
export const undo = (revision, range) => reverse({ verb: 'Undo', title: `Undo revision ${count(revision)}`, range, query: { revision } });

/** Reverts the changes after revision `to`: up to revision `until` and by `user`, if they are given. */
export const revert = ({ to, until, user }, range) => reverse({
  verb: 'Revert',
  title: `Revert to revision ${count(to)}`,
  range,
  query: { to_revision: to, until_revision: until, user },
  note: user && ['Only the changes by ', h('bdi', {}, show(encode(user))), ' are reverted.'],
});

/** Reverts a revision and all later ones. If a user wrote it, asks whose changes are meant. */
export async function revertFrom(revision, user, range) {
  let whose;
  const isChosen = !user || await ask({
    title: `Revert revision ${count(revision)} and later ones`,
    text: 'The next step shows what would happen.',
    fields: [{ name: 'whose', label: 'Whose changes', options: [['user', `Only those by ${show(encode(user))}`], ['all', "Everybody's"]] }],
    button: 'Next',
    action: values => whose = values.whose,
  });
  return isChosen && await revert({ to: revision - 1, user: whose === 'user' ? user : undefined }, range);
}

async function reverse({ verb, title, range, query, note }) {
  const route = verb.toLowerCase();
  const plan = await run(route, { ...range, ...query, dry_run: 'true' }, tally => tally.pages < plannedPagesMax);
  const { restore, delete: deletes, lease_ended: ended } = plan.actions;
  const progress = h('span', { class: 'soft', role: 'status' });
  const isLimited = Object.keys(range).length > 0;
  const lines = [
    !plan.isWhole && `Of the first ${counted(plan.keys, 'key')}:`,
    ...Object.entries(plan.actions).map(([action, counts]) =>
      [h('strong', {}, sentences[action](counted(counts.keys, 'key'))), ': ', h('bdi', {}, namesOf(counts))]),
    describeLocks(plan.freed),
    machineAdvice(plan),
    note,
    isLimited && h('bdi', {}, `This is limited to ${describeRange(range)}.`),
    isLimited && deletes && !restore
      && `If a key was renamed from elsewhere, its old name does not come back until you ${route} there too.`,
    plan.changes.length === changesShown && `The first ${count(changesShown)} changes are listed.`,
    plan.pages > 1
      && `This is too large for one transaction, so it is written in batches. If it is interrupted, ${route} again to resume.`,
  ];
  if (plan.isWhole && !restore && !deletes && !ended) {
    tell(`There is nothing to ${route}. ${summary(plan)}`, 'failed');
    return false;
  }
  let isOpen = true;
  let hasBegun = false;
  await ask({
    title,
    text: [...lines.filter(Boolean), progress],
    content: plan.changes.length > 0 && renderChanges(plan.changes),
    fields: ended || !plan.isWhole ? [{ name: 'leases', label: 'Keys whose lease has ended', options: [['false', 'Skip them'], ['true', 'Restore them without a lease']] }] : [],
    button: verb,
    isStoppable: plan.pages > 1,
    action: async ({ leases }) => {
      hasBegun = true;
      // A revert writes no more than its plan covered.
      const planned = route === 'revert' && { until_revision: plan.revision };
      const done = await run(route, { ...range, ...query, ...planned, drop_ended_leases: leases }, tally => {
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
}

/** Requests pages while `goesOn` agrees, and counts their actions. */
async function run(route, query, goesOn) {
  const tally = { actions: {}, changes: [], freed: [], keys: 0, pages: 0, to: query.to_revision ?? query.revision - 1 };
  let page;
  do {
    const { changes, differences, revision, next } = await change('POST', route, undefined, { ...query, page });
    const steps = changes ?? differences;
    for (const step of steps) {
      const kv = step.kv ?? step.after ?? step.before;
      const action = step.state_machine ? 'state_machine' : isOwned(step) ? ownerOf(kv) : step.undo ?? step.action;
      if (action === 'delete' && isLockEntry(kv))
        tally.freed.push(lockOf(field(kv, 'key')));
      tally.machine ??= step.state_machine;
      if (['restore', 'delete'].includes(action) && tally.changes.length < changesShown)
        tally.changes.push(reversalOf(step));
      const counts = tally.actions[action] ??= { keys: 0, names: [] };
      if (counts.keys++ < namesShown)
        counts.names.push(show(field(kv, 'key').subarray(0, 80)));
    }
    tally.keys += steps.length;
    tally.pages += Math.min(steps.length, 1);
    tally.revision = revision;
    page = next;
  } while (page && goesOn(tally));
  return { ...tally, isWhole: !page };
}

/** The node reports the keys that a revert leaves to their owners as changed since. */
const isOwned = ({ action, before, after }) => action === 'changed_since' && ((after?.lease ?? '0') !== '0' || isLockEntry(before));

const ownerOf = kv => isLockEntry(kv) ? 'lock' : 'owned';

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
    [keys('owned'), 'Left', ` with a lease alone: ${namesOf(actions.owned)}.`],
    [keys('lock'), 'Left', ` of locks alone: ${namesOf(actions.lock)}.`],
    [keys('state_machine'), 'Left out', ` of a state machine. ${machineAdvice(tally)}`],
  ].filter(([number]) => number > 0).map(([number, verb, rest]) => `${verb} ${counted(number, 'key')}${rest}`).join(' ');
}
