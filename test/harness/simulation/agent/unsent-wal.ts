// The step that fetches the last primary's unsent WAL. It may fail, end after any record, or outlast its limit.
import type { Step } from '../../../../agent/steps.ts';
import { changeNodeAttribute, type Cluster } from '../../../../lib/pacemaker/cib/state.ts';
import { attributes } from '../../../../meta/attributes.ts';
import { chance } from '../../random.ts';
import { connected } from '../postgres/replication.ts';
import { onNode, onServer, span, tell, type Node, type World } from '../world.ts';
import type { Reason } from '../../../../agent/reasons.ts';

type FetchStep = Extract<Step, { do: 'fetch unsent WAL' }>;

/** The watcher's attribute names all nodes, also those that cannot be reached now. */
export function withWalSources(cluster: Cluster, world: World, { name }: Node): Cluster {
  const own = cluster.nodes[name];
  if (world.schedule.fetchesWal !== true || own === undefined) return cluster;
  const value = Object.keys(cluster.nodes).join(' ');
  const changed = changeNodeAttribute(own, { lifetime: 'reboot', name: attributes.walSources.name('pg'), value });
  return { ...cluster, nodes: { ...cluster.nodes, [name]: changed } };
}

/** Returns the source's further records of the standby's timeline, if both have the same last record. */
function listUnsentRecords(world: World, { server }: Node, source: Node): readonly number[] {
  if (source.server.wal[server.wal.length - 1] !== server.wal.at(-1)) return [];
  return source.server.wal.slice(server.wal.length).filter((id) => world.records[id]?.timeline === server.timeline);
}

/** Returns whether all records have arrived. */
function append(world: World, node: Node, source: Node): boolean {
  const { server } = node;
  const unsent = listUnsentRecords(world, node, source);
  const isCutOff = node.slowDisk || source.slowDisk || chance(world.random, 0.1);
  const fetched = isCutOff ? unsent.slice(0, span(world, 0, unsent.length)) : unsent;
  if (fetched.length === 0) return !isCutOff;
  server.wal.push(...fetched);
  server.flushed = server.wal.length;
  tell(world, node.name, `fetches ${fetched.length} of ${unsent.length} unsent records from ${source.name}`);
  // Until its next look into pg_wal, the server reports its former end.
  const run = (): number => (server.replayed = Math.max(server.replayed, server.flushed));
  onServer(world, node, { ms: span(world, 0, 5000), run });
  return !isCutOff;
}

type Fetch = Readonly<{ step: FetchStep; done: (failed: Reason | undefined) => void }>;

export function fetchUnsentWal(world: World, node: Node, { step, done }: Fetch): void {
  const source = world.nodes.find(({ name }) => name === step.from);
  const answers = source !== undefined && connected(world, source, node) && source.hang === undefined;
  const isWhole = answers && (!node.server.recovery || append(world, node, source));
  const failed = { code: 'WAL_NOT_FETCHED', node: step.from, because: 'cut off', isKept: true } as const;
  const run = (): void => done(step.must && !isWhole ? failed : undefined);
  onNode(world, node, { ms: answers ? span(world, 10, 300) : step.limitMs, run });
}
