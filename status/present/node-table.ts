// The table of the nodes in `cfha status`. Pure.
import { classifyNode, type NodeRole, type ServerRole } from '../../lib/pacemaker/node-roles.ts';
import { formatSize } from '../../lib/units/size.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { QuorumHost, ReportedNode, StatusObject } from '../report/status-object.ts';

const columns: Readonly<Record<string, (node: ReportedNode) => string | number | null | undefined>> = {
  Node: ({ name }) => name,
  Address: ({ address }) => address,
  Role: (node) => (node.reader === true ? readReportedRole(node) : node.online ? node.role : null),
  Timeline: ({ timeline }) => timeline,
  Lag: ({ lag_bytes: bytes, lag_seconds: seconds }) =>
    bytes === null ? null : `${formatSize(bytes)}${seconds == null ? '' : ` (${seconds.toFixed(2)} s)`}`,
  State: (node) => `${describeState(node)}${node.failures === 0 ? '' : `, failures: ${node.failures}`}`,
};

/** Returns the known cells of a node's row, by the heads of their columns. */
export function describeNode(node: ReportedNode): ReadonlyMap<string, string> {
  const cells = Object.entries(columns).map(([head, read]) => [head, String(read(node) ?? '')] as const);
  return new Map(cells.filter(([, text]) => text !== ''));
}

/** Returns the cells of the quorum host's row. */
export function describeQuorumHost({ host, votes }: QuorumHost): ReadonlyMap<string, string> {
  const state = votes === null ? 'unknown' : votes ? 'votes' : 'does not vote';
  return new Map([
    ['Node', host],
    ['Role', 'quorum host' satisfies NodeRole],
    ['State', state],
  ]);
}

/** The columns that a table loses until it fits, as with long names or IPv6. */
const omissions: readonly (readonly string[])[] = [[], ['Timeline'], ['Timeline', 'Address']];

export function formatNodeTable(
  { nodes, quorum_host: host }: Pick<StatusObject, 'nodes' | 'quorum_host'>,
  width = Infinity,
): readonly string[] {
  const rows = [...nodes.map(describeNode), ...(host == null ? [] : [describeQuorumHost(host)])];
  const tables = omissions.map((omitted) =>
    alignRows(
      Object.keys(columns).filter((head) => !omitted.includes(head)),
      rows,
    ),
  );
  return tables.find((lines) => lines.every(({ length }) => length <= width)) ?? tables.at(-1) ?? [];
}

function alignRows(heads: readonly string[], rows: readonly ReadonlyMap<string, string>[]): readonly string[] {
  const cells = heads.map((head) => {
    const texts = [head, ...rows.map((row) => row.get(head) ?? '-')];
    const width = Math.max(...texts.map(({ length }) => length));
    return texts.map((text) => text.padEnd(width));
  });
  const formatRow = (row: number): string => cells.map((column) => column[row]).join('  ');
  return Array.from({ length: rows.length + 1 }, (_, row) => formatRow(row).trimEnd());
}

function describeState(node: ReportedNode): string {
  if (!node.online) return 'offline';
  if (node.in_standby) return 'in standby mode';
  if (node.rejoining === true) return 'rejoins';
  if (!node.answers) return 'does not answer';
  if (node.role === null) return 'stopped';
  if (node.role === 'primary') return 'runs';
  return node.replay_on_time === true ? 'replays on time' : describeStreaming(node);
}

/** Without a cluster there is no `data_status`. A pair has `streams` instead, and an endpoint only the lag. */
function describeStreaming(node: ReportedNode): string {
  const { streams = node.data_status === null && node.lag_bytes !== null } = node;
  if (streams === false) return describeDataStatus(node);
  return streams === null ? 'runs; its stream is unknown' : 'streams';
}

function describeDataStatus(node: ReportedNode): string {
  if (isSynchronous(node)) return 'streams, synchronous';
  if (node.data_status?.startsWith('STREAMING|') === true) return 'streams, asynchronous';
  return node.lag_bytes === null ? 'does not stream' : 'catches up';
}

export function isSynchronous({ online, role, data_status: dataStatus }: ReportedNode): boolean {
  return online && role === 'standby' && isSynchronousStatus(dataStatus ?? undefined);
}

export function readReportedRole(node: ReportedNode): ServerRole {
  return classifyNode({
    reader: node.reader === true ? { delaySeconds: node.replay_delay_seconds ?? 0 } : undefined,
    isPrimary: node.role === 'primary',
    isSynchronous: isSynchronous(node),
  });
}
