// Draws the nodes as a tree: the clients' address, the primary, and a line of replication to each other node. Pure.
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { formatWholeSeconds } from '../../../lib/units/duration.ts';
import type { QuorumHost, ReportedNode, StatusObject } from '../../report/status-object.ts';
import { describeNode, describeQuorumHost, readReportedRole } from '../../present/node-table.ts';
import { element as e, type Content, type Html } from './html.ts';
import { drawNote, drawSection, drawSign, type Tone } from './parts.ts';
import type { Summary } from './summary.ts';

export function drawNodes({ status, nodes }: Summary): Html {
  if (status === undefined)
    return drawSection(
      'nodes',
      'This server',
      nodes.map((node) => drawNode(describeNode(node), node.answers ? 'unknown' : 'bad')),
    );
  const primary = nodes.find(({ name }) => name === status.primary);
  const draw = (node: ReportedNode): Html =>
    drawNode(describeNode(node), judgeNode(node, status), drawReadersVip(node, status));
  const branches = nodes
    .filter((node) => node !== primary)
    .map((node) => e('li', {}, drawReplication(node), draw(node)))
    .concat(status.quorum_host == null ? [] : [drawQuorumHost(status.quorum_host)]);
  const tree = [
    e('div', { class: 'clients' }, e('b', {}, 'Clients'), drawNote(status.address ?? 'no virtual IP')),
    drawWrites(status),
    primary === undefined ? e('div', { class: 'node vacant' }, 'No primary') : draw(primary),
    branches.length > 0 && e('ul', {}, branches),
  ];
  return drawSection('nodes', 'Nodes and replication', e('div', { class: 'card tree' }, tree));
}

const drawLink = (kind: 'solid' | 'dashed' | 'cut', label: string): Html =>
  e('div', { class: `link ${kind}` }, e('span', {}, label));

function drawWrites({ writable, code, write_answer: answer }: StatusObject): Html {
  const isCertain = code === 4 && answer !== 'unknown';
  return writable ? drawLink('solid', 'write') : drawLink('cut', isCertain ? 'cannot write' : 'unknown');
}

const runs = (node: ReportedNode): boolean => node.online && node.answers && node.role !== null;

const streams = (node: ReportedNode): boolean =>
  node.role === 'standby' && (node.data_status?.startsWith('STREAMING|') === true || node.lag_bytes !== null);

/** A delayed reader that is on time may take its WAL from the archive. */
const follows = (node: ReportedNode): boolean => streams(node) || node.replay_on_time === true;

function drawReplication(node: ReportedNode): Html {
  if (!runs(node) || !follows(node)) return drawLink('cut', 'no replication');
  const role = readReportedRole(node);
  if (role === 'delayed reader')
    return drawLink('dashed', `delayed by ${formatWholeSeconds(node.replay_delay_seconds ?? 0)}`);
  return role === 'synchronous standby' ? drawLink('solid', 'synchronous') : drawLink('dashed', 'asynchronous');
}

function drawQuorumHost(host: QuorumHost): Html {
  const card = drawNode(describeQuorumHost(host), host.votes === null ? 'unknown' : host.votes ? 'good' : 'bad');
  return e('li', {}, drawLink(host.votes === false ? 'cut' : 'dashed', 'vote only'), card);
}

function judgeNode(node: ReportedNode, status: StatusObject): Tone {
  if (!runs(node)) return node.in_standby || node.rejoining === true ? 'warning' : 'bad';
  const isNamed = [...status.problems, ...status.warnings].some((one) => isSameNode(one.node ?? '', node.name));
  return status.writable && !isNamed && (node.name === status.primary || follows(node)) ? 'good' : 'warning';
}

function drawReadersVip({ name }: ReportedNode, { readers_vip: vip }: StatusObject): Content {
  return vip?.node === name && e('p', { class: 'readers' }, `clients read here at ${vip.address}`);
}

function drawNode(cells: ReadonlyMap<string, string>, tone: Tone, footer?: Content): Html {
  const details = [...cells]
    .filter(([head]) => !['Node', 'Role', 'State'].includes(head))
    .map(([head, text]) => e('span', {}, head === 'Address' ? text : `${head.toLowerCase()} ${text}`));
  return e(
    'article',
    { class: `node ${tone}` },
    e(
      'header',
      {},
      drawSign(tone),
      e('h3', {}, cells.get('Node')),
      cells.has('Role') && e('span', { class: 'role' }, cells.get('Role')),
    ),
    e('p', {}, cells.get('State')),
    drawNote(details),
    footer,
  );
}
