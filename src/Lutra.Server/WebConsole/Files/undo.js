// Reverts a revision: shows what would happen, asks, and writes page by page.

import { change } from './api.js';
import { field, show } from './bytes.js';
import { ask, h, tell } from './dom.js';
import { count, counted } from './format.js';

const namesShown = 3;
const plannedPagesMax = 20;
const atomicKeysMax = 128;

const sentences = {
  restore: keys => `Restore ${keys}`,
  restore_without_lease: keys => `Restore ${keys} without a lease`,
  delete: keys => `Delete ${keys} that it created`,
  already_undone: keys => `Keep ${keys}, already as before`,
  changed_since: keys => `Refuse ${keys} that changed since`,
  lease_ended: keys => `Skip ${keys} whose lease has ended`,
};

/** Returns whether the history should be read again. */
export async function undo(revision, range) {
  const query = { ...range, revision };
  const plan = await run({ ...query, dry_run: 'true' }, tally => tally.pages < plannedPagesMax);
  const { restore, delete: deletes, lease_ended: ended } = plan.actions;
  const progress = h('span', { class: 'soft', role: 'status' });
  const lines = [
    !plan.isWhole && `Of the first ${counted(plan.keys, 'key')}:`,
    ...Object.entries(plan.actions).map(([action, { keys, names }]) =>
      [h('strong', {}, sentences[action](counted(keys, 'key'))), ': ', h('bdi', {}, names.join(', ')), keys > names.length && ', …']),
    Object.keys(range).length > 0 && 'Only keys within the current filter are reverted.',
    (plan.pages > 1 || plan.keys > atomicKeysMax) && 'This is too large for one transaction, so it is written in batches. If it is interrupted, undo again to resume.',
  ];
  if (plan.isWhole && !restore && !deletes && !ended) {
    tell(`Nothing can be undone. ${summary(plan)}`, 'failed');
    return false;
  }
  let isOpen = true;
  let hasBegun = false;
  await ask({
    title: `Undo revision ${count(revision)}`,
    text: [...lines.filter(Boolean), progress],
    fields: ended || !plan.isWhole ? [{ name: 'leases', label: 'Keys whose lease has ended', options: [['false', 'Skip them'], ['true', 'Restore them without a lease']] }] : [],
    button: 'Undo',
    action: async ({ leases }) => {
      hasBegun = true;
      const done = await run({ ...query, drop_ended_leases: leases }, tally => {
        progress.textContent = `${counted(tally.keys, 'key')} so far …`;
        return isOpen;
      });
      tell(done.isWhole ? summary(done) : `The undo was stopped after ${counted(done.keys, 'key')}. Undo again to resume.`,
        done.isWhole && !done.actions.changed_since && !done.actions.lease_ended ? 'done' : 'failed');
    },
  });
  isOpen = false;
  return hasBegun;
}

/** Requests pages while `goesOn` agrees, and counts their actions. */
async function run(query, goesOn) {
  const tally = { actions: {}, keys: 0, pages: 0 };
  let page;
  do {
    const { changes, next } = await change('POST', 'undo', undefined, { ...query, page });
    for (const { undo: action, kv } of changes) {
      const counts = tally.actions[action] ??= { keys: 0, names: [] };
      if (counts.keys++ < namesShown)
        counts.names.push(show(field(kv, 'key').subarray(0, 80)));
    }
    tally.keys += changes.length;
    tally.pages++;
    page = next;
  } while (page && goesOn(tally));
  return { ...tally, isWhole: !page };
}

function summary({ actions }) {
  const keys = (...names) => names.reduce((sum, name) => sum + (actions[name]?.keys ?? 0), 0);
  return [
    [keys('restore', 'restore_without_lease', 'delete'), 'Reverted', '.'],
    [keys('already_undone'), 'Kept', ', already as before.'],
    [keys('changed_since'), 'Refused', ' that changed since.'],
    [keys('lease_ended'), 'Skipped', ' whose lease has ended.'],
  ].filter(([number]) => number > 0).map(([number, verb, rest]) => `${verb} ${counted(number, 'key')}${rest}`).join(' ');
}
