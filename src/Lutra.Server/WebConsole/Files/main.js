// The frame around the pages: navigation, sign-in, and the light or dark theme.

import { parseAddress } from './address.js';
import { change, connection, get, onSignedOut, token } from './api.js';
import { ask, attempt, confirmDiscard, h, tell, update } from './dom.js';
import { loadCodeMirror } from './field.js';
import { useSecretPatterns } from './secrets.js';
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

// Where the user left each page, so that its tab leads back there.
const places = new Map();

let caller;
let open;

const hasEdits = () => Boolean(open?.page.isChanged || document.querySelector('dialog.edited[open]'));

async function start() {
  applyTheme(localStorage.getItem(themeName));
  onSignedOut(renewSession);
  connection.start(showFreshness);
  addEventListener('hashchange', followLink);
  addEventListener('beforeunload', event => hasEdits() && event.preventDefault());
  document.querySelector('.skip').onclick = event => {
    event.preventDefault();
    main.focus();
  };
  await enter();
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

/** With unsaved changes, the user signs in again above the page. */
async function renewSession() {
  while (hasEdits()) {
    const isSignedIn = await ask({
      title: 'Your session has expired',
      text: `Sign in again as ${caller.user} to keep your changes.`,
      fields: [{ name: 'again', label: 'Password', type: 'password', required: true, autocomplete: 'current-password' }],
      button: 'Sign in',
      action: ({ again }) => signIn(caller.user, again),
    });
    if (isSignedIn)
      return;
    if (await confirmDiscard(true))
      break;
  }
  tell('Your session has expired. Sign in again.', 'failed');
  await enter();
}

/** Asks who the caller is, and shows the page or the form to sign in. */
async function enter() {
  try {
    const found = await get('console/me');
    if (found.has_editor)
      await loadCodeMirror();
    useSecretPatterns(found);
    caller = found;
  } catch (fault) {
    showTop();
    update(main, h('p', { class: 'notice' }, `${fault.message} `, h('button', { onclick: enter }, 'Try again')));
    return;
  }
  if (caller.must_sign_in) {
    leave();
    showTop();
    if (caller.refusal && !token.get())
      showProxyRefusal();
    else
      showSignIn();
  } else {
    navigate();
  }
}

function leave() {
  open?.page.leave?.();
  open = null;
}

function navigate() {
  if (!caller || caller.must_sign_in)
    return;
  const { page: name, parts: rest } = parseAddress();
  const [id, title, Page] = pages.find(([one]) => one === name) ?? pages[0];
  document.title = `${title} – Lutra`;
  if (open?.id === id && open.page.show) {
    open.page.show(rest);
    return;
  }
  leave();
  const place = h('div', { class: `page ${id}` });
  main.replaceChildren(place);
  open = { id, page: new Page(place, caller, rest) };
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
      isIn && caller.user && token.get() && h('button', { class: 'quiet', 'data-key': 'out', onclick: signOut }, 'Sign out'),
      h('button', { class: 'quiet', 'data-key': 'theme', onclick: switchTheme, 'aria-label': 'Switch between light and dark', title: 'Light or dark' }, '◐')));
}

/** The token came from a proxy, which would also replace the token of a sign-in with a password. */
function showProxyRefusal() {
  document.title = 'No access – Lutra';
  main.replaceChildren(h('div', { class: 'sign-in' },
    h('h1', {}, 'No access'),
    h('p', { class: 'fault', role: 'alert' }, caller.refusal),
    h('p', { class: 'soft' }, 'You signed in through a proxy. Ask an administrator to check the issuers and bindings of this cluster.'),
    h('button', { onclick: () => location.reload() }, 'Try again')));
}

function showSignIn() {
  document.title = 'Sign in – Lutra';
  const fault = h('p', { class: 'fault', role: 'alert' }, caller.refusal);
  const form = h('form', {
    class: 'sign-in',
    onsubmit: async event => {
      event.preventDefault();
      fault.textContent = '';
      try {
        const { name, password } = form.elements;
        await signIn(name.value, password.value);
        await enter();
      } catch (problem) {
        fault.textContent = problem.message;
      }
    },
  },
  h('h1', {}, 'Sign in'),
  h('p', { class: 'soft' }, 'Authentication is enabled on this cluster.'),
  h('p', {}, h('label', { for: 'name' }, 'User'), h('input', { id: 'name', name: 'name', required: true, autocomplete: 'username', spellcheck: 'false' })),
  h('p', {}, h('label', { for: 'password' }, 'Password'), h('input', { id: 'password', name: 'password', type: 'password', required: true, autocomplete: 'current-password' })),
  fault,
  h('button', { class: 'primary' }, 'Sign in'));
  main.replaceChildren(form);
  form.elements.name.focus();
}

async function signIn(name, password) {
  token.set((await change('POST', 'auth/login', { name, password })).token);
}

async function signOut() {
  if (!await confirmDiscard(hasEdits()))
    return;
  token.set(null);
  places.clear();
  attempt(enter);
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
