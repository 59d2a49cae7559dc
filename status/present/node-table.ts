// The table of the nodes in `cfha status`. Pure.
import { formatSize } from '../../lib/units/size.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { ReportedNode } from '../report/status-object.ts';

const columns: Readonly<Record<string, (node: ReportedNode) => string | number | null | undefined>> = {
  Node: ({ name }) => name,
  Address: ({ address }) => address,
  Role: ({ online, role, reader }) => (reader === true && role !== 'primary' ? 'reader' : online ? role : null),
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

export function formatNodeTable(nodes: readonly ReportedNode[]): readonly string[] {
  const cells = Object.entries(columns).map(([head, read]) => {
    const texts = [head, ...nodes.map((node) => String(read(node) ?? '-'))];
    const width = Math.max(...texts.map(({ length }) => length));
    return texts.map((text) => text.padEnd(width));
  });
  const formatRow = (row: number): string => cells.map((column) => column[row]).join('  ');
  return Array.from({ length: nodes.length + 1 }, (_, row) => formatRow(row).trimEnd());
}

function describeState(node: ReportedNode): string {
  if (!node.online) return 'offline';
  if (node.in_standby) return 'in standby mode';
  if (node.rejoining === true) return 'rejoins';
  if (!node.answers) return 'does not answer';
  if (node.role === null) return 'stopped';
  return node.role === 'primary' ? 'runs' : describeStandby(node);
}

function describeStandby(node: ReportedNode): string {
  const { replay_delay_seconds: seconds = 0, replay_on_time: isOnTime } = node;
  if (seconds === 0) return describeStreaming(node);
  return `${isOnTime === true ? 'replays on time' : describeStreaming(node)}, with a delay of ${seconds} s`;
}

/** Without a cluster there is no `data_status`, and only a standby that streams has a lag. */
function describeStreaming(node: ReportedNode): string {
  if (node.data_status === null && node.lag_bytes !== null) return 'streams';
  if (isSynchronous(node)) return 'streams, synchronous';
  if (node.data_status?.startsWith('STREAMING|') === true) return 'streams, asynchronous';
  return node.lag_bytes === null ? 'does not stream' : 'catches up';
}

export function isSynchronous({ online, role, data_status: dataStatus }: ReportedNode): boolean {
  return online && role === 'standby' && isSynchronousStatus(dataStatus ?? undefined);
}
