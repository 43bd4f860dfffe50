// Users, roles and what they may do.

import { change, connection, get } from './api.js';
import { field, show, toUrl } from './bytes.js';
import { ask, attempt, h, tell, update } from './dom.js';

const passwordHint = 'At most 72 bytes.';
const kinds = [['read', 'read'], ['write', 'write'], ['readwrite', 'read and write']];
const part = encodeURIComponent;

export class UsersPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, ended: new AbortController() });
    connection.follow({ signal: this.ended.signal, isTimed: true, read: () => this.refresh() });
  }

  leave() {
    this.ended.abort();
  }

  /** Reading all users takes a request for each, so it is done only after a change. */
  async refresh() {
    const state = this.caller.is_root && JSON.stringify(await get('auth'));
    if (!state || state !== this.state)
      await this.read();
    this.state = state;
  }

  async read() {
    if (!this.caller.is_root) {
      this.render([await get(`users/${part(this.caller.user)}`)], []);
      return;
    }
    const [{ users }, { roles }, { enabled }] = await Promise.all([get('users'), get('roles'), get('auth')]);
    this.enabled = enabled;
    this.render(await Promise.all(users.map(name => get(`users/${part(name)}`))), await Promise.all(roles.map(name => get(`roles/${part(name)}`))));
  }

  /** Does a change, then shows the result. */
  async do(method, path, json, query) {
    await change(method, path, json, query);
    await this.read();
  }

  render(users, roles) {
    const { is_root: isRoot } = this.caller;
    update(this.place,
      isRoot && this.renderSwitch(users),
      h('section', { 'data-key': 'users' },
        h('div', { class: 'title' }, h('h2', {}, isRoot ? 'Users' : 'You'), isRoot && h('button', { onclick: () => this.addUser() }, 'Add a user')),
        users.length === 0 ? h('p', { class: 'soft' }, 'There are no users.') : h('ul', { class: 'cards' }, users.map(user => this.renderUser(user, roles)))),
      isRoot && h('section', { 'data-key': 'roles' },
        h('div', { class: 'title' }, h('h2', {}, 'Roles'), h('button', { onclick: () => this.addRole() }, 'Add a role')),
        h('p', { class: 'soft' }, 'A role has permissions for keys. The role root allows everything.'),
        roles.length > 0 && h('ul', { class: 'cards' }, roles.map(role => this.renderRole(role)))));
  }

  renderSwitch(users) {
    const root = users.find(user => user.name === 'root');
    const isReady = root?.roles.includes('root');
    return h('section', { 'data-key': `switch${this.enabled}${isReady}`, class: `headline ${this.enabled ? 'good' : 'plain'}` },
      h('h1', {}, this.enabled ? 'Authentication is on' : 'Authentication is off'),
      h('p', {}, this.enabled ? 'Every request needs a user with the right permissions.'
        : `Everyone who can connect may read and change everything.${isReady ? '' : ' To enable authentication, first add the user root.'}`),
      this.enabled
        ? h('button', { class: 'danger', onclick: () => ask({ title: 'Turn authentication off', text: 'Everyone who can connect may then read and change everything.', button: 'Turn off', isDangerous: true, action: async () => {
          await change('POST', 'auth/disable');
          location.reload();
        } }) }, 'Turn authentication off …')
        : isReady
          ? h('button', { class: 'primary', onclick: () => ask({ title: 'Turn authentication on', text: 'Requests without a user are then refused. You will sign in as root.', button: 'Turn on', action: async () => {
            await change('POST', 'auth/enable');
            location.reload();
          } }) }, 'Turn authentication on …')
          : h('button', { class: 'primary', onclick: () => this.addRoot(root) }, 'Add the user root …'));
  }

  addRoot(root) {
    return ask({
      title: 'The user root',
      text: 'root may do everything. Authentication cannot be enabled without it.',
      fields: root ? [] : [{ name: 'password', label: 'Password', type: 'password', hint: passwordHint, required: true, autocomplete: 'new-password' }],
      button: root ? 'Give it the role root' : 'Add root',
      action: async ({ password }) => {
        if (!root)
          await change('POST', 'users', { name: 'root', password });
        await this.do('PUT', 'users/root/roles/root');
      },
    });
  }

  renderUser(user, roles) {
    const { is_root: isRoot } = this.caller;
    const name = part(user.name);
    const more = [...roles.map(role => role.name), 'root']
      .filter((role, at, all) => !user.roles.includes(role) && all.indexOf(role) === at);
    return h('li', { 'data-key': `user-${user.name}` },
      h('div', { class: 'title' }, h('h3', {}, h('bdi', {}, user.name)), isRoot && h('button', { class: 'quiet', onclick: () => ask({
        title: `Password of ${user.name}`, fields: [{ name: 'password', label: 'New password', type: 'password', hint: passwordHint, required: true, autocomplete: 'new-password' }], button: 'Set',
        action: async ({ password }) => {
          await change('PUT', `users/${name}/password`, { password });
          tell('The password was changed.');
        },
      }) }, 'Set the password'),
      isRoot && h('button', { class: 'quiet danger', onclick: () => ask({ title: `Delete the user ${user.name}`, button: 'Delete', isDangerous: true, action: () => this.do('DELETE', `users/${name}`) }) }, 'Delete …')),
      h('div', { class: 'chips' }, user.roles.map(role => h('span', { class: 'chip', 'data-key': role }, h('bdi', {}, role),
        isRoot && h('button', { 'aria-label': `Remove the role ${role} from ${user.name}`, onclick: () => attempt(() => this.do('DELETE', `users/${name}/roles/${part(role)}`)) }, '×'))),
      user.roles.length === 0 && h('span', { class: 'soft' }, 'no roles'),
      isRoot && more.length > 0 && h('button', {
        class: 'quiet', 'aria-label': `Add a role to ${user.name}`, onclick: () => this.grantRole(user, more),
      }, 'Add a role …')));
  }

  // An arrow key changes a closed list at once, so the choice needs a button.
  grantRole(user, roles) {
    const options = [['', 'Choose a role'], ...roles.map(role => [role, role])];
    return ask({
      title: `Add a role to ${user.name}`,
      fields: [{ name: 'role', label: 'Role', options, required: true, hint: 'The role root may do everything.' }],
      button: 'Add',
      action: ({ role }) => this.do('PUT', `users/${part(user.name)}/roles/${part(role)}`),
    });
  }

  renderRole(role) {
    const name = part(role.name);
    return h('li', { 'data-key': `role-${role.name}` },
      h('div', { class: 'title' }, h('h3', {}, h('bdi', {}, role.name)),
        role.name !== 'root' && h('button', { class: 'quiet', onclick: () => this.grant(role) }, 'Add a permission'),
        h('button', { class: 'quiet danger', onclick: () => ask({ title: `Delete the role ${role.name}`, button: 'Delete', isDangerous: true, action: () => this.do('DELETE', `roles/${name}`) }) }, 'Delete …')),
      h('ul', { class: 'permissions' }, role.permissions.map(permission => h('li', { 'data-key': JSON.stringify(permission) },
        `${kinds.find(([kind]) => kind === permission.kind)[1]} `, h('code', {}, h('bdi', {}, describe(permission))),
        h('button', { class: 'quiet', 'aria-label': `Remove: ${permission.kind} ${describe(permission)}`, onclick: () => attempt(() => this.do('DELETE', `roles/${name}/permissions`, undefined, rangeOf(permission))) }, '×'))),
      role.permissions.length === 0 && h('li', { class: 'soft' }, role.name === 'root' ? 'everything' : 'nothing yet')));
  }

  grant(role) {
    return ask({
      title: `Add a permission to ${role.name}`,
      fields: [
        { name: 'kind', label: 'Access', options: kinds },
        { name: 'scope', label: 'Keys', options: [['prefix', 'with this prefix'], ['key', 'this key']] },
        { name: 'text', label: 'Prefix or key', hint: 'Empty: all keys.' },
      ],
      button: 'Add',
      action: ({ kind, scope, text }) => this.do('POST', `roles/${part(role.name)}/permissions`, { kind, [scope]: text }),
    });
  }

  addUser() {
    return ask({
      title: 'Add a user',
      fields: [
        { name: 'name', label: 'Name', required: true },
        { name: 'password', label: 'Password', type: 'password', hint: `${passwordHint} Empty: the user signs in with a certificate only.`, autocomplete: 'new-password' },
      ],
      button: 'Add',
      action: ({ name, password }) => this.do('POST', 'users', password ? { name, password } : { name, no_password: true }),
    });
  }

  addRole() {
    return ask({ title: 'Add a role', fields: [{ name: 'name', label: 'Name', required: true }], button: 'Add', action: ({ name }) => this.do('POST', 'roles', { name }) });
  }
}

const has = (body, name) => body[name] !== undefined || body[`${name}_base64`] !== undefined;

function describe(permission) {
  if (has(permission, 'key'))
    return show(field(permission, 'key'));
  const from = field(permission, 'from');
  if (!has(permission, 'to'))
    return from.length === 1 && from[0] === 0 ? 'all keys' : `from ${show(from)} on`;
  const to = field(permission, 'to');
  const isPrefix = from.length === to.length && from.at(-1) + 1 === to.at(-1) && from.slice(0, -1).every((byte, at) => byte === to[at]);
  return isPrefix ? `${show(from)}…` : `${show(from)} to before ${show(to)}`;
}

/** The parameters that name exactly the keys of a permission. */
function rangeOf(permission) {
  if (has(permission, 'key'))
    return { key_base64: toUrl(field(permission, 'key')) };
  return { from_base64: toUrl(field(permission, 'from')), to_base64: has(permission, 'to') ? toUrl(field(permission, 'to')) : undefined };
}
