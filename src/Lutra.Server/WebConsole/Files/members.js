// Changes of the members. The cluster checks each, as it does for the command line.

import { change } from './api.js';
import { ask, h, tell } from './dom.js';
import { nameOf } from './format.js';

const path = (member, action = '') => `members/${encodeURIComponent(member.id)}${action}`;
const filled = values => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''));
const confirmation = member => ({ name: 'typed', label: `To confirm, type ${nameOf(member)}`, required: true });
const warnOfOwnNode = (member, cluster) => member.id === cluster.asked && 'This node serves this page, so the page will stop working.';

function requireName(member, typed) {
  if (typed !== nameOf(member))
    throw new Error(`You typed "${typed}", but the node is called ${nameOf(member)}.`);
}

export function changeMember(member, cluster) {
  const choice = (label, action, kind) => h('button', { type: 'button', class: kind, onclick: event => {
    event.target.closest('dialog').close();
    return action(member, cluster);
  } }, label);
  return ask({
    title: `Change node ${nameOf(member)}`,
    content: h('div', { class: 'choices' },
      member.report?.role !== 'leader' && !member.is_learner && !member.is_silent && choice('Make it the leader …', handOver),
      member.is_learner && choice('Make it a voter …', promoteMember),
      choice('Replace it …', replaceMember),
      choice('Remove it …', removeMember, 'danger')),
  });
}

export const addMember = () => ask({
  title: 'Add a member',
  text: 'The new node joins as a learner, copies the data, and votes once it has caught up.',
  fields: [
    { name: 'address', label: 'Its address for other nodes', placeholder: 'host:port', required: true },
    { name: 'name', label: 'Its id', hint: 'A number or a name. Empty: the one that the node is started with.' },
    { name: 'client_address', label: 'Its address for clients', placeholder: 'host:port', hint: 'Empty: the same.' },
    { name: 'promotion', label: 'Becomes a voter', options: [['automatic', 'once it has caught up'], ['manual', 'when it is promoted']] },
  ],
  button: 'Add',
  action: async values => {
    const { changed } = await change('POST', 'members', filled(values));
    tell(changed ? 'The member was added. The page now shows how to start its node.' : 'The cluster has this member already.');
  },
});

const replaceMember = (member, cluster) => ask({
  title: `Replace node ${nameOf(member)}`,
  text: [
    member.is_learner ? 'The old member is removed at once.'
      : 'At the same address, the old member is removed at once. At another, it votes until the new one has caught up.',
    'This cannot be undone: the data directory of the old node cannot be used again.',
    warnOfOwnNode(member, cluster),
  ],
  fields: [
    { name: 'address', label: 'Address of the new node', placeholder: member.peer_address, hint: 'Empty: the same, for a machine that lost its data.' },
    { name: 'name', label: 'Id of the new node', hint: 'Empty: the one that the node is started with.' },
    { name: 'client_address', label: 'Its address for clients', placeholder: 'host:port', hint: 'Empty: the same as its peer address.' },
    confirmation(member),
  ],
  button: 'Replace',
  isDangerous: true,
  action: async ({ typed, ...values }) => {
    requireName(member, typed);
    await change('POST', path(member, '/replace'), filled(values));
    tell('The page now shows how to start the new node.');
  },
});

function removeMember(member, cluster) {
  const voters = cluster.members.filter(one => !one.is_learner);
  const isVoter = !member.is_learner;
  const left = voters.filter(one => one.id !== member.id && !one.is_silent).length;
  const needed = Math.floor((voters.length - 1) / 2) + 1;
  return ask({
    title: `Remove node ${nameOf(member)}`,
    text: [
      'Its node stops, and its data directory cannot be used again.',
      isVoter && voters.length > 1 && left <= needed ? 'After this, writes stop if another node fails.' : '',
      warnOfOwnNode(member, cluster),
    ].filter(Boolean),
    fields: [confirmation(member)],
    button: 'Remove',
    isDangerous: true,
    action: async ({ typed }) => {
      requireName(member, typed);
      await change('DELETE', path(member));
      tell(`Node ${nameOf(member)} was removed.`);
    },
  });
}

const promoteMember = member => ask({
  title: `Make node ${nameOf(member)} a voter`,
  text: 'It then counts towards the majority that every write needs.',
  button: 'Promote',
  action: async () => {
    await change('POST', path(member, '/promote'));
    tell(`Node ${nameOf(member)} was promoted.`);
  },
});

const handOver = member => ask({
  title: `Make node ${nameOf(member)} the leader`,
  text: 'Writes wait for a moment while it takes over.',
  button: 'Make it the leader',
  action: async () => {
    const { leader_id: leader } = await change('POST', 'leader', { to: member.name });
    tell(`Node ${leader} is the leader.`);
  },
});
