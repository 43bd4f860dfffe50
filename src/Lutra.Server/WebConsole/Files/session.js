// Begins, renews and ends the session whose token this tab has. A duplicated tab has the same one.

import { call, change, Problem, token, tokenName } from './api.js';

const signOutPatienceMillis = 5000;

// The tokens that the user has given up, and whose end the node has not confirmed yet.
const endingName = `${tokenName}-ending`;
const ending = () => sessionStorage.getItem(endingName)?.split(' ').filter(Boolean) ?? [];

// A tab that shows another page misses the broadcast, so the time of each user's last sign-out is kept for it.
const signedInName = `${tokenName}-signed-in`;
/** @param {string} user */
const signedOutName = user => `${tokenName}-signed-out ${user}`;

const tabs = new BroadcastChannel(tokenName);
let isRenewing = false;

/** @type {(name: string, password: string) => Promise<void>} */
export async function signIn(name, password) {
  token.set((await call('POST', 'auth/login', { json: { name, password }, isRead: true })).token);
  sessionStorage.setItem(signedInName, String(Date.now()));
}

/** A failure needs no message, because the node asks for the renewal again. */
export async function renew() {
  if (isRenewing)
    return;
  isRenewing = true;
  await change('POST', 'console/renew').catch(() => {});
  isRenewing = false;
}

/**
 * Keeps the session alive while responses wait behind a download. Requests still reach the node then, so it needs no answer.
 * @param {number} millis When to give the request up, so that such requests do not pile up.
 */
export function renewBlindly(millis) {
  if (token.get())
    call('POST', 'console/renew', { signal: AbortSignal.timeout(millis) }).catch(() => {});
}

/**
 * Takes the token from all tabs at once. `finishSignOut` tells the node.
 * @param {string} user
 */
export function signOut(user) {
  const bearer = token.get() ?? '';
  token.set(null);
  sessionStorage.setItem(endingName, [...ending(), bearer].join(' '));
  localStorage.setItem(signedOutName(user), String(Date.now()));
  tabs.postMessage(bearer);
}

/** @returns {Promise<boolean>} Whether the node has answered for every token that was given up. */
export async function finishSignOut() {
  for (const bearer of ending()) {
    try {
      await call('POST', 'console/sign-out', { bearer, patienceMillis: signOutPatienceMillis });
    } catch (fault) {
      if (!(fault instanceof Problem && fault.status === 401))
        return false;
    }
    sessionStorage.setItem(endingName, ending().filter(each => each !== bearer).join(' '));
  }
  return true;
}

/**
 * Whether the user has signed out since this tab got its JSON Web Token, which has three parts and cannot be revoked.
 * @param {string | undefined} user
 */
export const hasSignedOut = (user = '') => token.get()?.split('.').length === 3
  && Number(localStorage.getItem(signedOutName(user))) > Number(sessionStorage.getItem(signedInName));

/**
 * @param {() => string | undefined} userOfTab
 * @param {() => void} listener
 */
export function onSignOutElsewhere(userOfTab, listener) {
  const check = () => hasSignedOut(userOfTab()) && listener();
  addEventListener('storage', check);
  addEventListener('pageshow', check);
  tabs.onmessage = ({ data: bearer }) => bearer === token.get() && listener();
}
