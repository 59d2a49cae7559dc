// Draws the nodes as a tree: the clients' address, the primary, and a line of replication to each other node. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { readAnswer, type ReportedNode, type StatusObject } from '../../status/report/status-object.ts';
import { describeNode, isSynchronous } from '../../status/present/node-table.ts';
import { element as e, type Content, type Html } from './html.ts';
import { drawNote, drawSection, drawSign, type Tone } from './parts.ts';
import type { Summary } from './summary.ts';

export function drawNodes({ status, nodes }: Summary): Html {
  if (status === undefined)
    return drawSection(
      'nodes',
      'This server',
      nodes.map((node) => drawNode(node, node.answers ? 'unknown' : 'bad')),
    );
  const primary = nodes.find(({ name }) => name === status.primary);
  const draw = (node: ReportedNode): Html => drawNode(node, judgeNode(node, status), drawReadersVip(node, status));
  const branches = nodes
    .filter((node) => node !== primary)
    .map((node) => e('li', {}, drawReplication(node), draw(node)));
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

function drawWrites({ writable, code, write: says = '', write_answer: answer }: StatusObject): Html {
  const isCertain = code === 4 && readAnswer({ answer, says }) !== 'unknown';
  return writable ? drawLink('solid', 'write') : drawLink('cut', isCertain ? 'cannot write' : 'unknown');
}

const runs = (node: ReportedNode): boolean => node.online && node.answers && node.role !== null;

const streams = (node: ReportedNode): boolean =>
  node.role === 'standby' && (node.data_status?.startsWith('STREAMING|') === true || node.lag_bytes !== null);

function drawReplication(node: ReportedNode): Html {
  if (!runs(node) || !streams(node)) return drawLink('cut', 'no replication');
  return isSynchronous(node) ? drawLink('solid', 'synchronous') : drawLink('dashed', 'asynchronous');
}

function judgeNode(node: ReportedNode, status: StatusObject): Tone {
  if (!runs(node)) return node.in_standby || node.rejoining === true ? 'warning' : 'bad';
  const isNamed = [...status.problems, ...status.warnings].some((one) => isSameNode(one.node ?? '', node.name));
  return status.writable && !isNamed && (node.name === status.primary || streams(node)) ? 'good' : 'warning';
}

function drawReadersVip({ name }: ReportedNode, { readers_vip: vip }: StatusObject): Content {
  return vip?.node === name && e('p', { class: 'readers' }, `clients read here at ${vip.address}`);
}

function drawNode(node: ReportedNode, tone: Tone, footer?: Content): Html {
  const cells = describeNode(node);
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
      e('h3', {}, node.name),
      cells.has('Role') && e('span', { class: 'role' }, cells.get('Role')),
    ),
    e('p', {}, cells.get('State')),
    drawNote(details),
    footer,
  );
}
