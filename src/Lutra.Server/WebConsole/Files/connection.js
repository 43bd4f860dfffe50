// Keeps the views current, and knows when they are not.
//
// The node's status is polled, and a view reads again when the revision has changed. A watch only makes that happen sooner. Without TLS,
// all tabs share six connections to a node, so only the tab that was used last has a watch.

import { messageOf } from './format.js';

/**
 * @import { Query } from './api.js'
 *
 * @typedef {object} Transport
 * @property {() => Promise<{ revision: number, compact_revision: number, leader_id: unknown }>} status
 * @property {(keys: Query, signal: AbortSignal, onMessage: () => void) => Promise<void>} watch
 *
 * @typedef {object} View
 * @property {() => Promise<unknown>} read Reads and shows the current state. It is not called again before it has finished.
 * @property {AbortSignal} signal Ends the following.
 * @property {(message: string) => void} [showFault] Replaces "Reading" with the error, as long as no read has succeeded.
 * @property {Query} [keys] The keys to watch.
 * @property {boolean} [isTimed] Whether it can change without a new revision, as leases do.
 * @property {number} [restMillis] The least pause between two reads.
 *
 * @typedef {View & { isStale: boolean, isBusy: boolean, fault?: string, watching?: AbortController }} Follower
 */

const pollMillis = 2000;
const restMillisDefault = 200;
const restMillisMax = 10_000;

// A view pauses this many times as long as its read took, so that it does not add much to the load of a busy node.
const restFactor = 3;

export class Connection {
  /** The revision up to which the history was compacted at the last status. */
  compacted = 0;
  /** @type {Set<Follower>} */
  #followers = new Set();
  /** @type {number | undefined} The revision of the last status. Undefined after a failure, so that all views then read again. */
  #revision;
  /** @type {string | undefined} What was wrong with the last status. */
  #fault;
  /** @type {BroadcastChannel | undefined} */
  #tabs;
  #ownsWatch = true;
  #isHidden = false;
  #isChecking = false;
  #onChange = () => {};
  #transport;

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /** Why the page may be out of date; undefined if it is current. */
  get fault() {
    const faults = [...this.#followers].map(follower => this.#fault ?? (follower.showFault ? undefined : follower.fault));
    return faults.find(Boolean);
  }

  /** @param {() => void} onChange Called when `fault` may have changed. */
  start(onChange) {
    this.#onChange = onChange;
    this.#tabs = new BroadcastChannel('lutra-watch');
    this.#tabs.onmessage = () => this.releaseWatch();
    const adapt = () => this.setHidden(document.hidden);
    document.addEventListener('visibilitychange', adapt);
    addEventListener('focus', adapt);
    setInterval(() => this.check(), pollMillis);
    adapt();
  }

  /** @param {boolean} isHidden */
  setHidden(isHidden) {
    this.#isHidden = isHidden;
    if (isHidden) {
      this.releaseWatch();
    } else {
      this.#ownsWatch = true;
      this.#tabs?.postMessage('taken');
      this.check();
    }
  }

  releaseWatch() {
    this.#ownsWatch = false;
    this.#followers.forEach(follower => follower.watching?.abort());
  }

  /**
   * Reads a view now, and again after every change, failure and reconnection.
   * @param {View} view
   */
  follow(view) {
    if (view.signal.aborted)
      return;
    const follower = { ...view, isStale: true, isBusy: false };
    this.#followers.add(follower);
    view.signal.addEventListener('abort', () => {
      this.#followers.delete(follower);
      this.#onChange();
    });
    this.#read(follower);
    this.#watch(follower);
  }

  /** Asks the node whether anything has changed. Call it after a write to show the result at once. */
  async check() {
    if (this.#isChecking || this.#isHidden || this.#followers.size === 0)
      return;
    this.#isChecking = true;
    try {
      const { revision, compact_revision: compacted, leader_id: leader } = await this.#transport.status();
      if (leader === null)
        throw new Error('This node has no leader.');
      const hasChanged = revision !== this.#revision || compacted !== this.compacted;
      this.compacted = compacted;
      for (const follower of this.#followers) {
        follower.isStale ||= hasChanged || Boolean(follower.isTimed || follower.fault);
        this.#read(follower);
        this.#watch(follower);
      }
      this.#revision = revision;
      this.#fault = undefined;
    } catch (fault) {
      this.#revision = undefined;
      this.#fault = messageOf(fault);
    }
    this.#isChecking = false;
    this.#onChange();
  }

  /** @param {Follower} follower */
  async #read(follower) {
    if (follower.isBusy)
      return;
    follower.isBusy = true;
    while (follower.isStale && !follower.signal.aborted) {
      follower.isStale = false;
      let restMillis = follower.restMillis ?? restMillisDefault;
      try {
        const began = Date.now();
        await follower.read();
        restMillis += Math.min(restMillisMax, restFactor * (Date.now() - began));
        follower.fault = undefined;
        follower.showFault = undefined;
      } catch (fault) {
        follower.fault = messageOf(fault);
        if (!follower.signal.aborted)
          follower.showFault?.(follower.fault);
      }
      this.#onChange();
      await new Promise(resolve => setTimeout(resolve, restMillis));
    }
    follower.isBusy = false;
  }

  /** @param {Follower} follower */
  async #watch(follower) {
    if (!follower.keys || follower.watching || follower.fault || !this.#ownsWatch)
      return;
    follower.watching = new AbortController();
    try {
      await this.#transport.watch(follower.keys, AbortSignal.any([follower.signal, follower.watching.signal]), () => {
        follower.isStale = true;
        this.#read(follower);
      });
    } catch {
      // Polling keeps the view current, and the next check watches again.
    }
    follower.watching = undefined;
  }
}
