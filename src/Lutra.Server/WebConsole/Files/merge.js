// Joins the draft of a folder with what others have written since it began. Each version is a map from a key's path to its value.

/** @typedef {Map<string, string>} Settings */

/**
 * Makes the draft's changes in the current version. A list is one value, because removing an element renames all later ones.
 * @param {Settings} base
 * @param {Settings} draft
 * @param {Settings} current
 * @param {(name: string, paths: string[]) => boolean} keepsMine Decides for a key or list that both have changed, in different ways.
 */
export function merge(base, draft, current, keepsMine) {
  const merged = new Map(current);
  for (const [name, paths] of valuesOf([...new Set([...base.keys(), ...draft.keys(), ...current.keys()])])) {
    const [old, mine, theirs] = [base, draft, current].map(version => contentOf(version, paths));
    if (mine === old || mine === theirs || (theirs !== old && !keepsMine(name, paths)))
      continue;
    for (const path of paths) {
      const value = draft.get(path);
      if (value === undefined)
        merged.delete(path);
      else
        merged.set(path, value);
    }
  }
  return merged;
}

/** @type {(version: Settings, paths: string[]) => string} Equal for versions that agree on these keys. */
export const contentOf = (version, paths) => JSON.stringify(paths.filter(path => version.has(path)).map(path => [path, version.get(path)]));

/**
 * Groups paths by their outermost list, which is a folder with an element 0.
 * @param {string[]} paths
 */
function valuesOf(paths) {
  const foldersBefore = (/** @type {RegExp} */ element, /** @type {string} */ path) =>
    [...path.matchAll(element)].map(({ index }) => path.slice(0, index));
  const lists = new Set(paths.flatMap(path => foldersBefore(/(?<=^|[/:])0(?=[/:]|$)/g, path)));
  /** @type {Map<string, string[]>} */
  const values = new Map();
  for (const path of paths) {
    const name = foldersBefore(/(?<=^|[/:])\d+(?=[/:]|$)/g, path).find(folder => lists.has(folder)) ?? path;
    const group = values.get(name) ?? [];
    group.push(path);
    values.set(name, group);
  }
  return values;
}

/**
 * The document with exactly these keys. The name "/" stands for the value of a key that also has keys below it.
 * @param {Settings} settings
 */
export function documentOf(settings) {
  const root = Object.create(null);
  for (const [path, value] of settings)
    path.split('/').reduce((node, name) => node[name] ??= Object.create(null), root)['/'] = value;
  return JSON.stringify(root, (_, node) => {
    const names = typeof node === 'object' && node !== root ? Object.keys(node) : [];
    if (names.join() === '/')
      return node['/'];
    return names.length > 0 && names.every((name, at) => name === String(at)) ? Object.values(node) : node;
  });
}
