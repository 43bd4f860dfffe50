// The frame around the pages: navigation, sign-in, and the light or dark theme.

import { change, get, onSignedOut, token } from './api.js';
import { attempt, h, tell, update } from './dom.js';
import { ClusterPage } from './cluster.js';
import { DataPage } from './data.js';
import { ChangesPage } from './changes.js';
import { HistoryPage } from './history.js';
import { LeasesPage } from './leases.js';
import { UsersPage } from './users.js';

const pages = [
  ['cluster', 'Cluster', ClusterPage],
  ['data', 'Data', DataPage],
  ['changes', 'Changes', ChangesPage],
  ['history', 'History', HistoryPage],
  ['leases', 'Leases', LeasesPage],
  ['users', 'Users', UsersPage],
];
const top = document.getElementById('top');
const main = document.getElementById('main');
const themeName = 'lutra-theme';

let caller;
let open;

async function start() {
  applyTheme(localStorage.getItem(themeName));
  onSignedOut(() => {
    tell('Your session has expired. Sign in again.', 'failed');
    enter();
  });
  addEventListener('hashchange', navigate);
  await enter();
}

/** Asks who the caller is, and shows the page or the form to sign in. */
async function enter() {
  try {
    caller = await get('console/me');
  } catch (fault) {
    showTop();
    update(main, h('p', { class: 'notice' }, `${fault.message} `, h('button', { onclick: enter }, 'Try again')));
    return;
  }
  if (caller.must_sign_in) {
    leave();
    showTop();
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
  const [name, ...rest] = location.hash.slice(1).split('/');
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
      h('a', { href: `#${id}`, 'aria-current': open?.id === id ? 'page' : null }, title)),
      caller.has_lab && h('a', { href: '../lab/', title: 'See how consensus works' }, 'Lab')),
    h('div', { class: 'session' },
      caller?.node && h('span', { class: 'soft', title: 'The connected node' }, `Node ${caller.node}`),
      isIn && caller.user && h('span', {}, caller.user),
      isIn && caller.user && h('button', { class: 'quiet', 'data-key': 'out', onclick: signOut }, 'Sign out'),
      h('button', { class: 'quiet', 'data-key': 'theme', onclick: switchTheme, 'aria-label': 'Switch between light and dark', title: 'Light or dark' }, '◐')));
}

function showSignIn() {
  document.title = 'Sign in – Lutra';
  const fault = h('p', { class: 'fault', role: 'alert' });
  const form = h('form', {
    class: 'sign-in',
    onsubmit: async event => {
      event.preventDefault();
      fault.textContent = '';
      try {
        const { name, password } = form.elements;
        token.set((await change('POST', 'auth/login', { name: name.value, password: password.value })).token);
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

function signOut() {
  token.set(null);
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
