// The versions of one key, as far as the history reaches.

import { get } from './api.js';
import { encode, field, show, toUrl } from './bytes.js';
import { changeOf, renderChange } from './difference.js';
import { actionButton, attempt, fill, h } from './dom.js';
import { renderValue } from './editor.js';
import { count, dateAndTime } from './format.js';

/**
 * @import { ChangeBody } from './api.js'
 * @import { Bytes } from './bytes.js'
 */

const versionsAtOnce = 10;

/** @param {ChangeBody} change */
export const authorOf = ({ user, time }) =>
  `${user ? `by ${show(encode(user))} ` : ''}${time ? `on ${dateAndTime(time)}` : 'at an unknown time'}`;

/**
 * @param {Bytes} key
 * @param {boolean} isRevealed
 * @param {(value: Bytes) => unknown} [restore]
 */
export function renderVersions(key, isRevealed, restore) {
  const end = h('p', { class: 'soft' });
  const list = h('div', { class: 'versions' }, end);
  /** @type {ChangeBody | undefined} */
  let oldest;
  attempt(read);
  return list;

  /** @param {string} [page] */
  async function read(page) {
    const query = { key_base64: toUrl(key), descending: true, limit: versionsAtOnce, page };
    /** @type {{ changes: ChangeBody[], next?: string, compact_revision: number }} */
    const { changes, next, compact_revision: compacted } = await get('history', query);
    end.before(...changes.map(each => each.type === 'put'
      ? renderVersion(each.kv, authorOf(each), renderChange(changeOf(each.previous, each.kv), { isRevealed }))
      : h('article', {}, h('strong', {}, 'Deleted'), ` ${authorOf(each)}`)));
    oldest = changes.at(-1) ?? oldest;
    if (next) {
      fill(end, actionButton('Show older versions', () => read(next)));
      return;
    }
    if (oldest?.previous)
      end.before(renderVersion(oldest.previous, 'before the history begins'));
    fill(end, compacted > 0 ? `The history before revision ${count(compacted)} has been compacted.` : 'There are no older versions.');
  }

  /**
   * @param {import('./api.js').KeyBody} body
   * @param {string} author
   * @param {Node} [change]
   */
  function renderVersion(body, author, change) {
    const value = field(body, 'value');
    const whole = h('div', {});
    return h('article', {},
      h('div', { class: 'tools' }, h('strong', {}, `Version ${count(body.version)}`),
        h('bdi', { class: 'soft space' }, `revision ${count(body.revision)}, ${author}`),
        actionButton('Whole value', () => fill(whole, !whole.firstChild && renderValue(value)), 'quiet'),
        restore && actionButton('Restore …', () => restore(value), 'quiet')),
      change, whole);
  }
}
