// Users, roles and what they may do.

import { change, connection, get } from './api.js';
import { areEqual, encode, field, show, toUrl } from './bytes.js';
import { actionButton, ask, h, tell, update } from './dom.js';
import { confirmBeyondFolder, describeRange, rangeOf } from './ranges.js';

const kinds = { read: 'read', write: 'write', readwrite: 'read and write' };
const passwordField = { name: 'password', label: 'Password', type: 'password', hint: 'At most 72 bytes.', autocomplete: 'new-password' };
const nameOf = name => show(encode(name));

/** A name as a part of a path. A browser would resolve "." and "..", and so name something else. */
function part(name) {
  if (name === '.' || name === '..')
    throw new Error(`The console cannot use the name "${name}". Use the commands lutra user and lutra role.`);
  return encodeURIComponent(name);
}

function checkNewName(name) {
  if (name !== name.trim())
    throw new Error('A name must not begin or end with a space.');
  return part(name);
}

export class UsersPage {
  constructor(place, caller) {
    Object.assign(this, { place, caller, ended: new AbortController() });
    if (caller.is_root)
      connection.follow({ signal: this.ended.signal, isTimed: true, read: () => this.read() });
    else
      update(place, renderOwnAccess(caller));
  }

  leave() {
    this.ended.abort();
  }

  /** Reads the accounts only after a change, and returns them. */
  async read() {
    const { enabled, auth_revision: revision } = await get('auth', {}, this.ended.signal);
    if (revision !== this.revision) {
      const { accounts, auth_revision: readAt } = await get('auth/accounts', {}, this.ended.signal);
      [this.accounts, this.revision] = [accounts, readAt];
    }
    this.render(enabled, this.accounts);
    return this.accounts;
  }

  /** Makes a change, and shows the result. If only the showing fails, the next refresh does it. */
  async do(method, path, json, query) {
    await change(method, path, json, query);
    await this.read().catch(() => {});
  }

  /** Asks before access is taken away. `describe` says what that means for the accounts, which must still hold when the user agrees. */
  async take({ title, button, describe, path, query, done }) {
    const text = describe(await this.read());
    await ask({
      title, text, button, isDangerous: true,
      action: async () => {
        if (String(describe(await this.read())) !== String(text))
          throw new Error('Someone has changed this in the meantime, so nothing was done. Cancel and look at it again.');
        await this.do('DELETE', path, undefined, query);
        tell(done);
      },
    });
  }

  render(isEnabled, { users, roles }) {
    update(this.place,
      this.renderSwitch(isEnabled, users.find(user => user.name === 'root')),
      h('section', { 'data-key': 'users' },
        h('div', { class: 'title' }, h('h2', {}, 'Users'), actionButton('Add a user', () => this.addUser())),
        users.length === 0 ? h('p', { class: 'soft' }, 'There are no users.')
          : h('ul', { class: 'cards' }, users.map(user => this.renderUser(user, roles)))),
      h('section', { 'data-key': 'roles' },
        h('div', { class: 'title' }, h('h2', {}, 'Roles'), actionButton('Add a role', () => this.addRole())),
        h('p', { class: 'soft' }, 'A role has permissions for keys. The role root allows everything.'),
        roles.length > 0 && h('ul', { class: 'cards' }, roles.map(role => this.renderRole(role)))));
  }

  renderSwitch(isEnabled, root) {
    const isReady = root?.roles.includes('root');
    return h('section', { 'data-key': `switch${isEnabled}${isReady}`, class: `headline ${isEnabled ? 'good' : 'plain'}` },
      h('h1', {}, isEnabled ? 'Authentication is on' : 'Authentication is off'),
      h('p', {}, isEnabled ? 'Every request needs a user with the right permissions.'
        : ['Everyone who can connect may read and change everything.', !isReady && ' To enable authentication, first add the user root.']),
      isEnabled ? actionButton('Turn authentication off …', () => this.turnOff(), 'danger')
        : isReady ? actionButton('Turn authentication on …', () => this.turnOn(root), 'primary')
          : actionButton('Add the user root …', () => this.addRoot(root), 'primary'));
  }

  turnOn(root) {
    return ask({
      title: 'Turn authentication on',
      text: ['Requests without a user are then refused.',
        root.no_password ? 'root has no password, so it can sign in only with a certificate.' : 'You will sign in as root.'],
      button: 'Turn on',
      action: () => this.do('POST', 'auth/enable'),
    });
  }

  turnOff() {
    const { disabling_refusal: refusal, restart_enables_auth: returns, console_needs_auth: closes } = this.caller;
    return ask({
      title: 'Turn authentication off',
      text: [
        refusal ?? 'Everyone who can connect may then read and change everything.',
        closes && 'Other machines can reach this address, so the console would close here.',
        returns && "This node has an initial root password. When it restarts, it turns authentication on again and resets root's password.",
      ],
      button: refusal ? undefined : 'Turn off',
      isDangerous: true,
      action: async () => {
        await change('POST', 'auth/disable');
        location.reload();
      },
    });
  }

  addRoot(root) {
    return ask({
      title: 'The user root',
      text: 'root may do everything. Authentication cannot be enabled without it.',
      fields: root ? [] : [{ ...passwordField, required: true }],
      button: root ? 'Give it the role root' : 'Add root',
      action: async ({ password }) => {
        if (!root)
          await change('POST', 'users', { name: 'root', password });
        await this.do('PUT', 'users/root/roles/root');
      },
    });
  }

  renderUser({ name, roles: granted, no_password: hasNoPassword }, roles) {
    const more = [...new Set([...roles.map(role => role.name), 'root'])].filter(role => !granted.includes(role));
    return h('li', { 'data-key': `user-${name}` },
      h('div', { class: 'title' }, h('h3', {}, h('bdi', {}, nameOf(name))),
        hasNoPassword ? h('small', { title: 'To give it a password, delete it and add it again.' }, 'certificate only')
          : actionButton('Set the password', () => this.setPassword(name), 'quiet'),
        actionButton('Delete …', () => this.deleteUser(name), 'quiet danger')),
      h('div', { class: 'chips' },
        granted.map(role => h('span', { class: 'chip', 'data-key': role }, h('bdi', {}, nameOf(role)),
          h('button', { 'aria-label': `Remove the role ${role} from ${name}`, onclick: () => this.revokeRole(name, role) }, '×'))),
        granted.length === 0 && h('span', { class: 'soft' }, 'no roles'),
        more.length > 0 && h('button', {
          class: 'quiet', 'aria-label': `Add a role to ${name}`, onclick: () => this.grantRole(name, more),
        }, 'Add a role …')));
  }

  renderRole({ name, permissions }) {
    return h('li', { 'data-key': `role-${name}` },
      h('div', { class: 'title' }, h('h3', {}, h('bdi', {}, nameOf(name))),
        name !== 'root' && actionButton('Add a permission', () => this.grant(name), 'quiet'),
        actionButton('Delete …', () => this.deleteRole(name), 'quiet danger')),
      h('ul', { class: 'permissions' }, permissions.map(permission => h('li', { 'data-key': JSON.stringify(permission) },
        `${kinds[permission.kind]} `, h('code', {}, h('bdi', {}, describeKeys(permission))),
        h('button', {
          class: 'quiet', 'aria-label': `Remove: ${permission.kind} ${describeKeys(permission)}`,
          onclick: () => this.revoke(name, permission),
        }, '×'))),
      permissions.length === 0 && h('li', { class: 'soft' }, name === 'root' ? 'everything' : 'nothing yet')));
  }

  addUser() {
    const ways = [['password', 'with a password'], ['certificate', 'with a certificate only, and can never get a password']];
    return ask({
      title: 'Add a user',
      fields: [{ name: 'name', label: 'Name', required: true }, passwordField, { name: 'way', label: 'Signs in', options: ways }],
      button: 'Add',
      action: ({ name, password, way }) => {
        checkNewName(name);
        if ((way === 'password') !== Boolean(password))
          throw new Error('Either enter a password, or choose that the user signs in with a certificate only.');
        return this.do('POST', 'users', password ? { name, password } : { name, no_password: true });
      },
    });
  }

  setPassword(name) {
    return ask({
      title: `Password of ${nameOf(name)}`,
      text: `This ends ${name === this.caller.user ? 'your' : "the user's"} sessions and watches, and the old password stops working.`,
      fields: [{ ...passwordField, label: 'New password', required: true }],
      button: 'Set',
      action: async ({ password }) => {
        await change('PUT', `users/${part(name)}/password`, { password });
        tell('The password was changed.');
      },
    });
  }

  deleteUser(name) {
    return this.take({
      title: `Delete the user ${nameOf(name)}`,
      describe: ({ users }) => [`Its roles: ${list(find(users, name).roles)}.`, this.warnOfSelf(name)],
      button: 'Delete',
      path: `users/${part(name)}`,
      done: `The user ${nameOf(name)} was deleted.`,
    });
  }

  // An arrow key changes a closed list at once, so the choice needs a button.
  grantRole(user, roles) {
    const options = [['', 'Choose a role'], ...roles.map(role => [role, nameOf(role)])];
    return ask({
      title: `Add a role to ${nameOf(user)}`,
      fields: [{ name: 'role', label: 'Role', options, required: true, hint: 'The role root may do everything.' }],
      button: 'Add',
      action: ({ role }) => this.do('PUT', `users/${part(user)}/roles/${part(role)}`),
    });
  }

  revokeRole(user, role) {
    const permits = roles => role === 'root' ? 'everything' : find(roles, role).permissions.map(describePermission).join('; ') || 'nothing';
    return this.take({
      title: `Remove the role ${nameOf(role)} from ${nameOf(user)}`,
      describe: ({ roles }) => [`The role permits: ${permits(roles)}.`, this.warnOfSelf(user)],
      button: 'Remove',
      path: `users/${part(user)}/roles/${part(role)}`,
      done: `${nameOf(user)} no longer has the role ${nameOf(role)}.`,
    });
  }

  warnOfSelf(user) {
    return user === this.caller.user && 'You are signed in as this user, so you may not be able to take this back.';
  }

  addRole() {
    return ask({
      title: 'Add a role',
      fields: [{ name: 'name', label: 'Name', required: true }],
      button: 'Add',
      action: ({ name }) => checkNewName(name) && this.do('POST', 'roles', { name }),
    });
  }

  deleteRole(name) {
    return this.take({
      title: `Delete the role ${nameOf(name)}`,
      describe: accounts => describeHolders(accounts, name),
      button: 'Delete',
      path: `roles/${part(name)}`,
      done: `The role ${nameOf(name)} was deleted.`,
    });
  }

  grant(role) {
    return ask({
      title: `Add a permission to ${nameOf(role)}`,
      fields: [
        { name: 'kind', label: 'Access', options: Object.entries(kinds) },
        { name: 'scope', label: 'Keys', options: [['prefix', 'with this prefix'], ['key', 'this key'], ['all', 'all keys']] },
        { name: 'text', label: 'Prefix or key', hint: 'End a folder with a slash: shop also covers shop-admin/.' },
      ],
      button: 'Add',
      action: async ({ kind, scope, text }) => {
        if ((scope === 'all') === Boolean(text))
          throw new Error('Either enter a prefix or key, or choose all keys.');
        // A role has one permission for the same keys, which a new one replaces.
        const accounts = await this.read();
        const had = findPermission(accounts, role, { [scope]: text || true })
          ?? find(accounts.roles, role).permissions.find(each => scope === 'prefix' && isRangeOf(encode(text), each));
        if (had && [kind, 'readwrite'].includes(had.kind))
          throw new Error(`The role may already ${kinds[had.kind]} these keys. To allow less, remove that permission first.`);
        const content = scope === 'prefix' && confirmBeyondFolder(text);
        if (content && !await ask({ title: 'This prefix does not end in / or :', content, button: 'Grant', cancel: 'Go back' }))
          throw new Error('Nothing was granted.');
        const permission = { kind: had ? 'readwrite' : kind, [text ? scope : 'prefix']: text };
        await this.do('POST', `roles/${part(role)}/permissions`, permission);
      },
    });
  }

  revoke(role, permission) {
    const describe = accounts => [
      `It will no longer permit: ${describePermission(findPermission(accounts, role, permission) ?? gone())}.`,
      describeHolders(accounts, role),
    ];
    return this.take({
      title: `Remove a permission from ${nameOf(role)}`,
      describe,
      button: 'Remove',
      path: `roles/${part(role)}/permissions`,
      query: permission.all ? { prefix: '' } : queryOf(permission),
      done: `The permission for ${describeKeys(permission)} was removed from ${nameOf(role)}.`,
    });
  }
}

/** The page is made again when the caller's roles change. */
function renderOwnAccess({ user, roles, ranges, writable }) {
  const items = (verb, all) => all.map(range => h('li', {}, `${verb} `, h('bdi', {}, describeRange(rangeOf(range)))));
  return h('section', {}, h('div', { class: 'title' }, h('h2', {}, 'You')), h('ul', { class: 'cards' }, h('li', {},
    h('h3', {}, h('bdi', {}, nameOf(user))),
    h('p', {}, 'Your roles: ', h('bdi', {}, list(roles))),
    h('ul', { class: 'permissions' }, items('You may read', ranges), items('You may write', writable),
      ranges.length + writable.length === 0 && h('li', { class: 'soft' }, 'You may neither read nor write keys.')))));
}

function gone() {
  throw new Error('This no longer exists.');
}

const find = (accounts, name) => accounts.find(each => each.name === name) ?? gone();

const list = names => names.map(nameOf).join(', ') || 'none';

function describeHolders({ users, bindings = [] }, role) {
  const has = holder => holder.roles.includes(role);
  const bound = bindings.filter(has).map(each => `${each.issuer}:${each.subject ?? each.group ?? `${each.subject_prefix}…`}`);
  return `Users who have this role: ${list([...users.filter(has).map(user => user.name), ...bound])}.`;
}

/** The parameters that name exactly the keys of a permission; none for all keys. */
const queryOf = permission => Object.fromEntries(['key', 'prefix', 'from', 'to']
  .filter(name => (permission[name] ?? permission[`${name}_base64`]) !== undefined)
  .map(name => [`${name}_base64`, toUrl(field(permission, name))]));

const findPermission = ({ roles }, role, keys) =>
  find(roles, role).permissions.find(each => JSON.stringify(queryOf(each)) === JSON.stringify(queryOf(keys)));

/** The accounts have a prefix without a separator as a range. */
const isRangeOf = (prefix, permission) =>
  areEqual(field(permission, 'from'), prefix) && areEqual(field(permission, 'to'), prefix.with(-1, prefix.at(-1) + 1));

function describeKeys(permission) {
  const range = queryOf(permission);
  if (range.key_base64)
    return show(field(permission, 'key'));
  return range.prefix_base64 ? `${show(field(permission, 'prefix'))}…` : describeRange(range);
}

const describePermission = permission => `${kinds[permission.kind]} ${describeRange(queryOf(permission))}`;
