// Joins the draft of a folder with what others have written since it began. Each version is a map from a key's path to its value.

/** @typedef {Map<string, string>} Settings */

/**
 * Makes the draft's changes in the current version.
 * @param {Settings} base
 * @param {Settings} draft
 * @param {Settings} current
 * @param {(path: string) => boolean} keepsMine Decides for a key that both have changed, in different ways.
 */
export function merge(base, draft, current, keepsMine) {
  const merged = new Map(current);
  for (const path of new Set([...base.keys(), ...draft.keys()])) {
    const [old, mine, theirs] = [base, draft, current].map(version => version.get(path));
    if (mine === old || mine === theirs || (theirs !== old && !keepsMine(path)))
      continue;
    if (mine === undefined)
      merged.delete(path);
    else
      merged.set(path, mine);
  }
  return merged;
}

/**
 * The document with exactly these keys. The name "/" stands for the value of a key that also has keys below it.
 * @param {Settings} settings
 */
export function documentOf(settings) {
  const root = Object.create(null);
  for (const [path, value] of settings)
    path.split('/').reduce((node, name) => node[name] ??= Object.create(null), root)['/'] = value;
  return JSON.stringify(root, (_, node) => typeof node === 'object' && Object.keys(node).join() === '/' ? node['/'] : node);
}
