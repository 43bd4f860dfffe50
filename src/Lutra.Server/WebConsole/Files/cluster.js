// The cluster at a glance: who leads, what is wrong, how much is going on, and the members.

import { call, NoAnswer, receive } from './api.js';
import { chart } from './chart.js';
import { download, h, tell, update, withProgress } from './dom.js';
import { count, counted, duration, milliseconds, nameOf, rate, size } from './format.js';
import { addMember, changeMember } from './members.js';

const refreshMillis = 2000;

// A node waits up to four seconds for the others, so one that takes much longer hangs.
const patienceMillis = 8000;
const sampleMillis = 5000;

export class ClusterPage {
  constructor(place, caller) {
    this.place = place;
    this.caller = caller;
    this.ended = new AbortController();
    update(place, h('p', { class: 'soft', 'data-key': 'asking' }, 'Loading …'));
    this.follow();
  }

  leave() {
    this.ended.abort();
    clearTimeout(this.timer);
  }

  async follow() {
    if (!document.hidden) {
      try {
        this.cluster = await call('GET', 'console/cluster', { signal: this.ended.signal, patienceMillis });
        this.fault = null;
      } catch (fault) {
        this.fault = fault;
      }
      if (this.ended.signal.aborted)
        return;
      this.render();
    }
    this.timer = setTimeout(() => this.follow(), refreshMillis);
  }

  render() {
    const { cluster, fault } = this;
    if (fault) {
      const headline = fault instanceof NoAnswer || !fault.code ? 'This node is unreachable' : 'This node cannot report on its cluster';
      const others = (cluster?.members ?? []).filter(member => member.id !== cluster.asked && !member.is_silent);
      update(this.place,
        h('section', { class: 'headline problem', 'data-key': 'fault' }, h('h1', {}, headline),
          h('p', {}, fault.message, ' Retrying automatically.')),
        others.length > 0 && h('section', { 'data-key': 'others' }, h('h2', {}, 'Consoles of the other nodes'),
          h('ul', {}, others.map(member => h('li', {}, h('a', { href: `${location.protocol}//${member.client_address}/console/` }, `Node ${nameOf(member)}`))))));
      return;
    }
    const { findings: found, headline, detail } = cluster;
    const worst = found[0]?.level;
    const state = worst === 'problem' ? 'problem' : worst === 'warning' ? 'warning' : 'good';
    update(this.place,
      h('section', { class: `headline ${state}`, 'data-key': 'head' }, h('h1', {}, headline), h('p', {}, detail)),
      found.length > 0 && h('section', { 'data-key': 'found' }, h('ul', { class: 'findings' }, found.map(one => h('li', { class: one.level },
        h('span', { class: 'level' }, { problem: 'Problem', warning: 'Warning', note: 'Note' }[one.level]),
        h('div', {}, h('strong', {}, one.text), ' ', one.advice, one.command && h('code', {}, one.command)))))),
      cluster.facts.length > 0 && h('section', { 'data-key': 'answers' },
        h('dl', { class: 'answers' }, cluster.facts.map(({ name, text }) => h('div', {}, h('dt', {}, name), h('dd', {}, text))))),
      this.renderCharts(cluster),
      this.renderMembers(cluster),
      this.renderStore(cluster));
  }

  renderCharts(cluster) {
    const reports = cluster.members.map(member => member.report).filter(Boolean);
    const all = name => join(reports, name, values => values.reduce((sum, value) => sum + value, 0));
    const worst = name => join(reports, name, values => Math.max(...values));
    return h('section', { class: 'charts', 'data-key': 'charts', 'aria-label': 'Recent activity' },
      chart('Writes per second', all('writes'), rate),
      chart('Reads per second', all('reads'), rate),
      chart('Write latency, p99', worst('write_slowest'), milliseconds, { low: 5 }),
      chart('Disk sync, p99', worst('sync_slowest'), milliseconds, { low: 5 }));
  }

  renderMembers(cluster) {
    const leader = cluster.members.find(member => member.report?.role === 'leader')?.report;
    const lagOf = member => member.report?.role === 'leader' ? 0 : leader?.peers.find(peer => peer.name === member.name)?.lag;
    return h('section', { 'data-key': 'members' },
      h('div', { class: 'title' }, h('h2', {}, 'Members'), this.caller.is_root && h('button', { onclick: () => addMember() }, 'Add a member')),
      h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': 'Members' }, h('table', {},
        h('thead', {}, h('tr', {}, ['Node', 'Role', 'Term', 'Behind', 'Disk free', 'Memory', 'CPU', 'Uptime', 'Version'].map((name, at) =>
          h('th', { scope: 'col', class: at > 1 && at < 8 ? 'number' : null }, name)), this.caller.is_root && h('th', {}, h('span', { class: 'unseen' }, 'Changes')))),
        h('tbody', {}, cluster.members.map(member => this.renderMember(member, lagOf(member)))))));
  }

  renderMember(member, lag) {
    const { report } = member;
    const cpu = report?.samples.cpu.at(-1);
    const cell = (value, title) => h('td', { class: 'number', title }, value ?? '–');
    return h('tr', { 'data-key': member.id, class: member.is_silent ? 'silent' : null },
      h('th', { scope: 'row' }, nameOf(member), ' ', h('small', {}, member.client_address), member.id === this.cluster.asked && h('small', { class: 'tag' }, 'this node')),
      h('td', {}, h('span', { class: `role ${member.is_silent ? 'silent' : report?.role ?? ''}` }, roleOf(member))),
      cell(report && count(report.term)),
      cell(lag === undefined ? null : counted(lag, 'entry', 'entries'), 'Log entries that the leader has and this node has not confirmed'),
      cell(report?.disk_total && size(report.disk_free), report?.disk_total && `of ${size(report.disk_total)}`),
      cell(report && size(report.memory), report && `of ${size(report.memory_total)}`),
      cell(cpu === undefined || cpu === null ? null : `${Math.round(cpu * 100 / report.processors)} %`),
      cell(report && duration(report.up_seconds)),
      h('td', {}, report?.version ?? '–'),
      this.caller.is_root && h('td', { class: 'actions' }, h('button', {
        'aria-label': `Change node ${nameOf(member)}`, onclick: () => changeMember(member, this.cluster),
      }, 'Change')));
  }

  renderStore(cluster) {
    const { node } = cluster;
    const fact = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
    return h('section', { 'data-key': 'store' },
      h('div', { class: 'title' }, h('h2', {}, 'Store'),
        this.caller.is_root && h('button', { onclick: downloadSnapshot }, 'Download a snapshot')),
      h('dl', { class: 'facts' },
        fact('Log', node.log_bytes === undefined ? '–' : size(node.log_bytes)),
        fact('Revision', count(node.revision)),
        fact('History since revision', count(Math.max(1, node.compact_revision))),
        fact('Leases', count(node.leases ?? 0)),
        fact('Watches on this node', count(node.watches ?? 0)),
        fact('Cluster', h('span', {}, `${cluster.cluster_name} `, h('small', {}, cluster.cluster ?? 'not created yet')))));
  }
}

function roleOf(member) {
  if (member.is_silent)
    return 'unreachable';
  if (!member.has_started)
    return 'never started';
  const role = member.report?.role ?? (member.is_leader ? 'leader' : member.is_learner ? 'learner' : 'follower');
  return role === 'pre_candidate' || role === 'candidate' ? 'in an election' : role;
}

/** Joins the samples of all nodes by their time. */
function join(reports, name, merge) {
  const slots = new Map();
  for (const { samples } of reports) {
    samples.time.forEach((time, at) => {
      const slot = Math.floor(time / sampleMillis);
      if (!slots.has(slot))
        slots.set(slot, []);
      if (samples[name][at] !== null)
        slots.get(slot).push(samples[name][at]);
    });
  }
  return [...slots.keys()].sort((a, b) => a - b).map(slot => [slot * sampleMillis, slots.get(slot).length > 0 ? merge(slots.get(slot)) : null]);
}

const downloadSnapshot = () => withProgress(async (report, signal) => {
  report('Downloading a snapshot …');
  const onProgress = bytes => report(`Downloading a snapshot: ${size(bytes)} …`);
  const { parts, headers } = await receive('GET', 'snapshot', { onProgress, signal });
  const name = /filename="([^"]+)"/.exec(headers.get('Content-Disposition') ?? '')?.[1] ?? 'lutra.snapshot';
  download(name, new Blob(parts));
  tell(`${name} was downloaded. "lutra snapshot inspect" checks it, "lutra snapshot restore" restores it.`);
});
