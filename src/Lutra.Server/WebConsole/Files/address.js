// The part of the address after "#" says what is shown: PAGE/PART/…?FILTER=…. Keys in it are base64url.

/** @param {string} hash */
export function parseAddress(hash = location.hash) {
  const [path, ...query] = hash.slice(1).split('?');
  const [page, ...parts] = path.split('/');
  return { path, page, parts, filters: new URLSearchParams(query.join('?')) };
}

/**
 * @param {string} path
 * @param {Record<string, string>} filters Empty ones are left out.
 */
export function addressOf(path, filters) {
  const query = String(new URLSearchParams(Object.entries(filters).filter(([, value]) => value)));
  return query ? `#${path}?${query}` : `#${path}`;
}

/** @param {string} part */
export const isKeyInLink = part => /^([\w-]{4})*([\w-]{2}(==)?|[\w-]{3}=?)?$/.test(part.replaceAll('+', '-'));

/** @param {string} name */
export const filterOf = name => parseAddress().filters.get(name) ?? '';

/**
 * Puts filters into the address without adding a step for the browser's Back button.
 * @param {Record<string, string>} filters
 */
export const keepFilters = filters => history.replaceState(null, '', addressOf(parseAddress().path, filters));

/**
 * A link within the Data page, which keeps the search.
 * @param {string[]} parts
 */
export const dataAddress = (...parts) => addressOf(['data', ...parts].join('/'), { search: filterOf('search') });
