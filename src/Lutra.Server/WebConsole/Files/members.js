// Changes of the members. The cluster checks each, as it does for the command line.

import { change } from './api.js';
import { ask, attempt, tell } from './dom.js';
import { nameOf } from './format.js';

const path = (member, action = '') => `members/${encodeURIComponent(member.id)}${action}`;
const filled = values => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''));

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
    await change('POST', 'members', filled(values));
    tell('The member was added. The page now shows how to start its node.');
  },
});

export const replaceMember = member => ask({
  title: `Replace node ${nameOf(member)}`,
  text: 'A new node takes over its vote once it has caught up; then the old one is removed. Use this for a machine or disk that is lost, or to move to another machine.',
  fields: [
    { name: 'address', label: 'Address of the new node', placeholder: member.peer_address, hint: 'Empty: the same, for a machine that lost its data.' },
    { name: 'name', label: 'Id of the new node', hint: 'Empty: the one that the node is started with.' },
    { name: 'client_address', label: 'Its address for clients', placeholder: 'host:port', hint: 'Empty: the same as its peer address.' },
  ],
  button: 'Replace',
  action: async values => {
    await change('POST', path(member, '/replace'), filled(values));
    tell('The page now shows how to start the new node.');
  },
});

export function removeMember(member, cluster) {
  const voters = cluster.members.filter(one => !one.is_learner);
  const isVoter = !member.is_learner;
  const left = voters.filter(one => one.id !== member.id && !one.is_silent).length;
  const needed = Math.floor((voters.length - 1) / 2) + 1;
  return ask({
    title: `Remove node ${nameOf(member)}`,
    text: [
      'Its node stops, and its data directory cannot be used again.',
      isVoter && voters.length > 1 && left <= needed ? 'After this, writes stop if another node fails.' : '',
    ].filter(Boolean),
    fields: [{ name: 'typed', label: `To confirm, type ${nameOf(member)}`, required: true }],
    button: 'Remove',
    isDangerous: true,
    action: async ({ typed }) => {
      if (typed !== nameOf(member))
        throw new Error(`You typed "${typed}", but the node is called ${nameOf(member)}.`);
      await change('DELETE', path(member));
      tell(`Node ${nameOf(member)} was removed.`);
    },
  });
}

export const promoteMember = member => attempt(async () => {
  await change('POST', path(member, '/promote'));
  tell(`Node ${nameOf(member)} was promoted.`);
});

export const handOver = member => attempt(async () => {
  const { leader_id: leader } = await change('POST', 'leader', { to: member.name });
  tell(`Node ${leader} is the leader.`);
});
