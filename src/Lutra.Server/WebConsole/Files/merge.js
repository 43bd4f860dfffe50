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
  for (const [name, paths] of valuesOf([base, draft, current])) {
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

/** @type {(names: string[]) => boolean} The rule by which the node writes a folder as an array: its members are the numbers from 0. */
const isList = names => new Set(names).isSupersetOf(new Set(names.keys().map(String)));

/** @type {(path: string) => { folder: string, name: string }[]} From the outermost folder inwards. */
const membersOf = path => [...path.matchAll(/[^/:]+/g)].map(({ index, 0: name }) => ({ folder: path.slice(0, index), name }));

/** @param {Settings} version */
const listsOf = version => [...Map.groupBy([...version.keys()].flatMap(membersOf), ({ folder }) => folder)]
  .filter(([, members]) => isList([...new Set(members.map(({ name }) => name))])).map(([folder]) => folder);

/**
 * Groups paths by the outermost folder that is a list in any version. A key with the name of a list belongs to it.
 * @param {Settings[]} versions
 */
function valuesOf(versions) {
  const lists = new Set(versions.flatMap(listsOf));
  return Map.groupBy(new Set(versions.flatMap(version => [...version.keys()])), path =>
    [...membersOf(path).map(({ folder }) => folder), `${path}/`].find(folder => lists.has(folder)) ?? path);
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
    return names.length > 0 && isList(names) ? Object.values(node) : node;
  });
}
