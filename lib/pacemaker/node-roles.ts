// How the CIB stores which nodes are readers: standbys that are never promoted and never synchronous. Pure. A meta
// attribute of the PostgreSQL resource lists them. Unlike a parameter, it changes without a restart. Unlike a node
// attribute, it can name a node before that node joins. A location constraint for each reader forbids the promotion,
// whatever an agent decides.
import { getOwn } from '../own-property.ts';
import type { Values } from './cib/element.ts';

/** `delaySeconds`: how long the reader waits before it replays a commit; 0 without a replay delay. */
export type Reader = { readonly delaySeconds: number };

/** The readers of a region, by node name in lower case. */
export type Readers = ReadonlyMap<string, Reader>;

/** The meta attribute that lists the readers, each with its delay in seconds if it has one: `db3 db4:3600`. */
export const readersAttribute = 'cfha-readers';

/**
 * Returns the readers that the meta attributes of the PostgreSQL resource list. A node with an unreadable delay is a
 * reader without one.
 */
export function parseReaders(meta: Values | undefined): Readers {
  const entries = (getOwn(meta, readersAttribute) ?? '').toLowerCase().split(/\s+/).filter(Boolean);
  return new Map(
    entries.map((entry) => {
      const [name = '', delay = ''] = entry.split(':');
      return [name, { delaySeconds: /^\d{1,6}$/.test(delay) ? Number(delay) : 0 }];
    }),
  );
}

/** Returns the value of the meta attribute; empty without readers. */
export function formatReaders(readers: Readers): string {
  const entries = [...readers].map(([name, { delaySeconds }]) => (delaySeconds > 0 ? `${name}:${delaySeconds}` : name));
  return entries.toSorted().join(' ');
}

/** A node of the CIB, or of a model that is built from it. */
type NodeWithRole = { readonly reader?: Reader | undefined };

export function isReader(node: NodeWithRole | undefined): boolean {
  return node?.reader !== undefined;
}

/** Returns the intended replay delay of a node; 0 if it has none. */
export function getReplayDelaySeconds(node: NodeWithRole | undefined): number {
  return node?.reader?.delaySeconds ?? 0;
}

/** Returns the id of the location constraint that forbids a reader's promotion. */
export function buildReaderConstraintId(clone: string, node: string): string {
  return `${clone}-reader-${node.toLowerCase()}`;
}

/** Returns true if the value of a node's attribute `replayDelay` shows that its server runs with this delay. */
export function isDelayInForce(published: string | undefined, seconds: number): boolean {
  return seconds === 0
    ? published === undefined
    : published === `${seconds} waiting` || published === `${seconds} free`;
}

/** What a host does for its region. Pacemaker does not know a quorum host, which only votes. */
export type NodeRole = 'primary' | 'synchronous standby' | 'standby' | 'reader' | 'delayed reader' | 'quorum host';

/** The role of a node with PostgreSQL. */
export type ServerRole = Exclude<NodeRole, 'quorum host'>;

export function classifyNode(
  node: NodeWithRole & Readonly<{ isPrimary: boolean; isSynchronous: boolean }>,
): ServerRole {
  if (node.isPrimary) return 'primary';
  if (isReader(node)) return getReplayDelaySeconds(node) > 0 ? 'delayed reader' : 'reader';
  return node.isSynchronous ? 'synchronous standby' : 'standby';
}
