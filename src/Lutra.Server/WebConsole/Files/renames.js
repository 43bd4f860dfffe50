// Recognizes a rename among the revisions of the history, which records only its deletions and puts.

import { areEqual, field } from './bytes.js';

/** @import { Bytes } from './bytes.js' */

/** @param {Bytes} name */
const isFolder = name => '/:'.includes(String.fromCharCode(name[name.length - 1]));

/**
 * The old and the new name if a revision only renames a key, or all its keys with a prefix; otherwise null.
 * @param {import('./api.js').ChangeBody[]} changes All changes of the revision.
 */
export function renameOf(changes) {
  const deleted = sorted(changes.flatMap(each => each.type === 'delete' && each.previous ? each.previous : []));
  const created = sorted(changes.flatMap(each => each.type === 'put' && each.kv.version === 1 ? each.kv : []));
  if (deleted.length === 0 || deleted.length !== created.length || deleted.length + created.length !== changes.length)
    return null;
  let from = commonPrefix(deleted);
  let to = commonPrefix(created);

  // The keys a/x1 and a/x2 share more than their folder.
  while (deleted.length > 1 && Math.min(from.length, to.length) > 1 && from.at(-1) === to.at(-1) && !isFolder(from)) {
    from = from.subarray(0, -1);
    to = to.subarray(0, -1);
  }
  const isRename = from.length > 0 && to.length > 0 && deleted.every((before, at) => {
    const after = created[at];
    return areEqual(before.key.subarray(from.length), after.key.subarray(to.length))
      && areEqual(before.value, after.value) && before.lease === after.lease;
  });
  return isRename ? { from, to, keys: deleted.length } : null;
}

/** @param {import('./api.js').KeyBody[]} bodies */
function sorted(bodies) {
  return bodies.map(body => ({ key: field(body, 'key'), value: field(body, 'value'), lease: body.lease })).sort((left, right) => {
    const at = sharedLength(left.key, right.key);
    return (left.key[at] ?? -1) - (right.key[at] ?? -1);
  });
}

/** @param {{ key: Bytes }[]} keys In order. */
const commonPrefix = keys => keys[0].key.subarray(0, sharedLength(keys[0].key, keys[keys.length - 1].key));

/** @type {(left: Bytes, right: Bytes) => number} */
function sharedLength(left, right) {
  const at = left.findIndex((byte, index) => byte !== right[index]);
  return at < 0 ? left.length : at;
}
