// The frame around the pages: navigation, sign-in, and the light or dark theme.

import { isKeyInLink, parseAddress } from './address.js';
import { guardPointer } from './aim.js';
import { connection, get, onSignedOut, token } from './api.js';
import { ask, cancelProgress, clearMessages, confirmDiscard, h, tell, update } from './dom.js';
import { loadCodeMirror } from './field.js';
import { useSecretPatterns } from './secrets.js';
import { finishSignOut, hasSignedOut, onSignOutElsewhere, renew, renewBlindly, signIn, signOut } from './session.js';
import { ClusterPage } from './cluster.js';
import { ClientsPage } from './clients.js';
import { DataPage } from './data.js';
import { ChangesPage } from './changes.js';
import { HistoryPage } from './history.js';
import { LeasesPage } from './leases.js';
import { LocksPage } from './locks.js';
import { SpacePage } from './space.js';
import { UsersPage } from './users.js';

const pages = [
  ['cluster', 'Cluster', ClusterPage],
  ['data', 'Data', DataPage],
  ['changes', 'Changes', ChangesPage],
  ['history', 'History', HistoryPage],
  ['locks', 'Locks', LocksPage],
  ['leases', 'Leases', LeasesPage],
  ['space', 'Space', SpacePage],
  ['clients', 'Clients', ClientsPage],
  ['users', 'Users', UsersPage],
];
const top = document.getElementById('top');
const main = document.getElementById('main');
const themeName = 'lutra-theme';
const callerMillis = 2000;
const sessionEnded = 'Your session has ended. Sign in again.';

// Where the user left each page, so that its tab leads back there.
const places = new Map();

let caller;
let open;

// The page that was open last. It may pass what it shows on to its successor.
let left;
let isAskingPassword = false;

const accessOf = ({ user, roles, ranges, writable, is_root: isRoot }) => JSON.stringify([user, roles, ranges, writable, isRoot]);

const hasEdits = () => Boolean(open?.page.isChanged || document.querySelector('dialog.edited[open]'));

async function start() {
  applyTheme(localStorage.getItem(themeName));
  guardPointer();
  onSignedOut(() => requireSignIn(sessionEnded));
  onSignOutElsewhere(() => caller?.user, followSignOut);
  connection.start(showFreshness);
  addEventListener('hashchange', followLink);
  addEventListener('beforeunload', event => hasEdits() && event.preventDefault());
  document.querySelector('.skip').onclick = event => {
    event.preventDefault();
    main.focus();
  };
  // Also in a hidden tab, whose session is renewed this way.
  while (true) {
    const renewing = setInterval(renewBlindly, callerMillis, callerMillis);
    await Promise.all([enter(), finishSignOut()]);
    clearInterval(renewing);
    await new Promise(resolve => setTimeout(resolve, callerMillis));
  }
}

function followSignOut() {
  token.set(null);
  requireSignIn('You signed out in another tab.');
}

function showFreshness() {
  const { fault } = connection;
  update(document.getElementById('stale'), fault && [h('strong', {}, 'This page may be out of date.'), ` ${fault} Trying again …`]);
}

/** The address has changed already, so it is put back if the user keeps editing. */
async function followLink({ oldURL }) {
  if (await confirmDiscard(open?.page.isChanged)) {
    const { hash } = new URL(oldURL);
    places.set(parseAddress(hash).page, hash);
    navigate();
  } else {
    history.pushState(null, '', oldURL);
  }
}

/** Asks who the caller is, and shows the page or the form to sign in. An open page follows changes of the caller's roles. */
async function enter() {
  const bearer = token.get();
  let found;
  try {
    found = await get('console/me');
    if (found.has_editor && !caller)
      await loadCodeMirror();
  } catch (fault) {
    if (!caller) {
      showTop();
      update(main, h('p', { class: 'notice' }, `${fault.message} Trying again …`));
    }
    return;
  }
  if (bearer !== token.get() || isAskingPassword)
    return;
  useSecretPatterns(found);
  if (hasSignedOut(found.user)) {
    caller ??= found;
    followSignOut();
  } else if (!found.must_sign_in) {
    admit(found);
  } else if (bearer || !caller?.must_sign_in) {
    const reason = caller?.must_sign_in ? found.refusal : sessionEnded;
    token.set(null);
    caller ??= found;
    if (found.refusal && !bearer)
      showProxyRefusal(found.refusal);
    else
      requireSignIn(bearer && reason);
  }
}

function admit(found) {
  if (found.renews)
    renew();
  // The open page has the same object.
  caller = Object.assign(caller ?? {}, { ranges: undefined, writable: undefined }, found);
  if (open && open.access !== accessOf(caller) && !hasEdits() && !document.querySelector('dialog[open]'))
    leave();
  if (!open)
    navigate();
}

/** With unsaved changes, the user signs in again above the page. */
async function requireSignIn(reason) {
  if (isAskingPassword || !caller)
    return;
  isAskingPassword = true;
  let isSignedIn = false;
  while (!isSignedIn && hasEdits()) {
    isSignedIn = await askPassword();
    if (!isSignedIn && await confirmDiscard(true))
      break;
  }
  isAskingPassword = false;
  if (!isSignedIn)
    showSignIn(reason);
}

const askPassword = () => ask({
  title: 'Your session has ended',
  text: `Sign in${caller.user ? ` again as ${caller.user}` : ''} to keep your changes.`,
  fields: [
    !caller.user && { name: 'who', label: 'User', required: true, autocomplete: 'username' },
    { name: 'again', label: 'Password', type: 'password', required: true, autocomplete: 'current-password' },
  ].filter(Boolean),
  button: 'Sign in',
  action: ({ who = caller.user, again }) => signIn(who, again),
});

function leave() {
  open?.page.leave?.();
  left = open ?? left;
  open = null;
}

function navigate() {
  if (!caller || caller.must_sign_in)
    return;
  const { page: name, parts } = parseAddress();
  const [id, title, Page] = pages.find(([one]) => one === name) ?? pages[0];
  const isDamaged = !isKeyInLink(parts[0] ?? '');
  if (isDamaged)
    history.replaceState(null, '', `#${id}`);
  document.title = `${title} – Lutra`;
  if (open?.id === id && open.page.show) {
    open.page.show(isDamaged ? [] : parts);
  } else {
    leave();
    const place = h('div', { class: `page ${id}` });
    const previous = left?.id === id && left.user === caller.user ? left.page : undefined;
    main.replaceChildren(place);
    open = { id, user: caller.user, access: accessOf(caller), page: new Page(place, caller, isDamaged ? [] : parts, previous) };
    showTop();
  }
  if (isDamaged)
    tell('This link is damaged, so the page shows all keys.', 'failed');
}

/** Takes everything of the session off the screen. */
function lock() {
  leave();
  document.querySelectorAll('dialog').forEach(dialog => dialog.close());
  cancelProgress();
  clearMessages();
  caller.must_sign_in = true;
  showTop();
}

function showTop() {
  const isIn = caller && !caller.must_sign_in;
  update(top,
    h('a', { class: 'brand', href: '#cluster' }, h('img', { src: 'icon.svg', alt: '', width: 22, height: 22 }), 'Lutra'),
    isIn && h('nav', { 'aria-label': 'Pages' }, pages.map(([id, title]) =>
      h('a', { href: (open?.id !== id && places.get(id)) || `#${id}`, 'aria-current': open?.id === id ? 'page' : null }, title)),
      caller.has_lab && h('a', { href: '../lab/', title: 'See how consensus works' }, 'Lab')),
    h('div', { class: 'session' },
      caller?.node && h('span', { class: 'soft', title: 'The connected node' }, `Node ${caller.node}`),
      isIn && caller.user && h('span', {}, caller.user),
      isIn && caller.user && token.get() && h('button', { class: 'quiet', 'data-key': 'out', onclick: endSession }, 'Sign out'),
      h('button', { class: 'quiet', 'data-key': 'theme', onclick: switchTheme, 'aria-label': 'Switch between light and dark', title: 'Light or dark' }, '◐')));
}

/** The token came from a proxy, which would also replace the token of a sign-in with a password. */
function showProxyRefusal(refusal) {
  lock();
  document.title = 'No access – Lutra';
  main.replaceChildren(h('div', { class: 'sign-in' },
    h('h1', {}, 'No access'),
    h('p', { class: 'fault', role: 'alert' }, refusal),
    h('p', { class: 'soft' }, 'You signed in through a proxy. Ask an administrator to check the issuers and bindings of this cluster.'),
    h('button', { onclick: () => location.reload() }, 'Try again')));
}

function showSignIn(reason) {
  lock();
  document.title = 'Sign in – Lutra';
  const fault = h('p', { class: 'fault', role: 'alert' }, reason);
  const submit = h('button', { class: 'primary' }, 'Sign in');
  const form = h('form', {
    class: 'sign-in',
    onsubmit: async event => {
      event.preventDefault();
      [fault.textContent, submit.disabled] = ['', true];
      try {
        const { name, password } = form.elements;
        await signIn(name.value, password.value);
        await enter();
      } catch (problem) {
        fault.textContent = problem.message;
      }
      submit.disabled = false;
    },
  },
  h('h1', {}, 'Sign in'),
  h('p', { class: 'soft' }, 'Authentication is enabled on this cluster.'),
  h('p', {}, h('label', { for: 'name' }, 'User'), h('input', { id: 'name', name: 'name', required: true, autocomplete: 'username', spellcheck: 'false' })),
  h('p', {}, h('label', { for: 'password' }, 'Password'), h('input', { id: 'password', name: 'password', type: 'password', required: true, autocomplete: 'current-password' })),
  fault,
  submit);
  main.replaceChildren(form);
  form.elements.name.focus();
}

async function endSession() {
  if (!await confirmDiscard(hasEdits()))
    return;
  signOut(caller.user);
  showSignIn();
  places.clear();
  left = undefined;
  if (!await finishSignOut())
    tell('The node has not confirmed the sign-out yet. This tab repeats it while it is open.', 'failed');
}

function switchTheme() {
  const isDark = document.documentElement.dataset.theme === 'dark'
    || (!document.documentElement.dataset.theme && matchMedia('(prefers-color-scheme: dark)').matches);
  localStorage.setItem(themeName, isDark ? 'light' : 'dark');
  applyTheme(localStorage.getItem(themeName));
}

function applyTheme(theme) {
  if (theme)
    document.documentElement.dataset.theme = theme;
}

start();
