// Begins, renews and ends the session whose token this tab has. A duplicated tab has the same one.

import { call, change, Problem, token, tokenName } from './api.js';

const signOutPatienceMillis = 5000;

// The tokens that the user has given up, and whose end the node has not confirmed yet.
const endingName = `${tokenName}-ending`;
const ending = () => sessionStorage.getItem(endingName)?.split(' ').filter(Boolean) ?? [];

const tabs = new BroadcastChannel(tokenName);
let isRenewing = false;

/** @type {(name: string, password: string) => Promise<void>} */
export const signIn = async (name, password) =>
  token.set((await call('POST', 'auth/login', { json: { name, password }, isRead: true })).token);

/** A failure needs no message, because the node asks for the renewal again. */
export async function renew() {
  if (isRenewing)
    return;
  isRenewing = true;
  await change('POST', 'console/renew').catch(() => {});
  isRenewing = false;
}

/**
 * Takes the token from all tabs at once. `finishSignOut` tells the node.
 * @param {string} user
 */
export function signOut(user) {
  const bearer = token.get() ?? '';
  token.set(null);
  sessionStorage.setItem(endingName, [...ending(), bearer].join(' '));
  tabs.postMessage({ bearer, user });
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
 * A JSON Web Token has three parts. It cannot be revoked, so all tabs of its user give up theirs.
 * @param {() => string | undefined} userOfTab
 * @param {() => void} listener
 */
export function onSignOutElsewhere(userOfTab, listener) {
  tabs.onmessage = ({ data: { bearer, user } }) => {
    if (bearer === token.get() || (token.get()?.split('.').length === 3 && user === userOfTab())) {
      token.set(null);
      listener();
    }
  };
}
