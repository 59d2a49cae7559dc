// The log lines from which the history of a region is read, as data: what each of them shows.
import type { ClusterLogLine } from '../../lib/pacemaker/cluster-log.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { attributes, type PromotionScore } from '../../meta/attributes.ts';

export type LoggedEvent = { readonly atMs: number } & (
  | { readonly kind: 'promoted' | 'demoted' | 'lost' | 'shut down' | 'in standby' | 'address'; readonly node: string }
  /** What the other nodes log of a node: it is the primary when they join, it is about to stop its server, or it has done so. */
  | { readonly kind: 'found primary' | 'stopping' | 'resigned'; readonly node: string }
  /** The primary has recorded that the standby on the node streams. */
  | { readonly kind: 'streaming'; readonly node: string }
  /** The last commit of the former primary that a promoted node has. */
  | { readonly kind: 'last write' }
  /** An operation of PostgreSQL has failed on the node. Only that node logs the reason. */
  | { readonly kind: 'failed'; readonly node: string; readonly operation: string; readonly because?: string }
  /** Corosync does not reach another node. */
  | { readonly kind: 'silence' }
  /** Pacemaker has decided to fence the node. */
  | { readonly kind: 'fencing'; readonly node: string; readonly because: string }
  | {
      readonly kind: 'fenced';
      readonly node: string;
      readonly by: string;
      readonly client: string;
      readonly ok: boolean;
    }
  /** An administrator has confirmed the plan of a `cfha` command. */
  | { readonly kind: 'requested'; readonly by: string; readonly plan: string }
  /** A message of the agent on the node. */
  | { readonly kind: 'message'; readonly node: string; readonly code: string; readonly text: string }
);

/** The resources of PostgreSQL and of the virtual IP for clients. */
export type RegionResources = { readonly resource: string; readonly vip: string | undefined };

type EventLine = ClusterLogLine & {
  /** The node that wrote the line. */
  readonly node: string;
};
type EventReader = (found: readonly string[], line: EventLine, resources: RegionResources) => LoggedEvent | undefined;

/** The agent of the primary withdraws its promotion score just before it stops the server. */
const scoreWithdrawal: `${PromotionScore} -> ${PromotionScore}` = '1000 -> -INFINITY';

/**
 * Each pattern with the function that reads its match. The first word of each pattern is a fixed text, so that grep can select the lines on
 * the nodes (`loggedEventPatterns`).
 */
const eventReaders: readonly (readonly [RegExp, EventReader])[] = [
  [/^Result of (\w+) operation for (\S+) on (\S+): (.*)$/, readResult],
  [/^Node (\S+) state is now lost/, ([node = ''], { atMs }) => ({ kind: 'lost', node, atMs })],
  [
    /^Actions: Fence \(\w+\) (\S+) '(.*)'/,
    ([node = '', because = ''], { atMs }) => ({ kind: 'fencing', node, because, atMs }),
  ],
  [
    /^Operation '(?:reboot|off)' targeting (\S+) by (\S+) for ([^@ ]+)@\S+: (\w+)/,
    ([node = '', by = '', client = '', result], { atMs }) => ({
      kind: 'fenced',
      node,
      by,
      client,
      ok: result === 'OK',
      atMs,
    }),
  ],
  // Every node logs this change of a node attribute, so that the promotions of a node without power are known, too.
  [
    /^Setting (\S+)-status\[(\S+)\](?: in \S+)?: HS:\w+ -> PRI\b/,
    ([name, node = ''], { atMs }, { resource }) => (name === resource ? { kind: 'promoted', node, atMs } : undefined),
  ],
  [
    /^Setting (\S+)-status\[(\S+)\](?: in \S+)?: (PRI -> \w|\(unset\) -> PRI\b)/,
    ([name, node = '', change = ''], { atMs }, { resource }) =>
      name === resource ? { kind: change.startsWith('PRI') ? 'resigned' : 'found primary', node, atMs } : undefined,
  ],
  [
    /^Setting (\S+)-status\[(\S+)\](?: in \S+)?: \S+ -> HS:(?:sync|async|potential)\b/,
    ([name, node = ''], { atMs }, { resource }) => (name === resource ? { kind: 'streaming', node, atMs } : undefined),
  ],
  [
    new RegExp(String.raw`^Setting (\S+)\[(\S+)\](?: in \S+)?: ${scoreWithdrawal}`),
    ([name, node = ''], { atMs }, { resource }) =>
      name === attributes.score.name(resource) ? { kind: 'stopping', node, atMs } : undefined,
  ],
  [
    /^Setting fail-count-(\S+)#([a-z]+)_\d+\[(\S+)\](?: in \S+)?: \S+ -> [1-9I]/,
    ([name, operation = '', node = ''], { atMs }, { resource }) =>
      name === resource ? { kind: 'failed', node, operation, atMs } : undefined,
  ],
  [/^the primary is (\S+)$/, ([node = ''], { atMs }) => ({ kind: 'found primary', node, atMs })],
  [/^last commit of the former primary$/, (_, { atMs }) => ({ kind: 'last write', atMs })],
  [
    /^Setting (standby|shutdown)\[(\S+)\](?: in \S+)?: .* -> (on|true|[1-9]\d+)\b/,
    ([name, node = ''], { atMs }) => ({ kind: name === 'standby' ? 'in standby' : 'shut down', node, atMs }),
  ],
  [
    /(\S+)_[a-z]+_\d+\[\d+\] error output \[ (?:\w+: |ocf-exit-reason:)\[([A-Z_]+)\] (.*) \]$/,
    ([name, code = '', text = ''], { atMs, node }, { resource }) =>
      name === resource ? { kind: 'message', node, code, text, atMs } : undefined,
  ],
  [
    /^(?:\[KNET *\] link: host: \d+ link: \d+ is down|\[TOTEM *\] (?:Token has not been received|A processor failed))/,
    (_, { atMs }) => ({ kind: 'silence', atMs }),
  ],
  [
    /^confirmed by (.+? on \S+): (.*)$/,
    ([by = '', plan = ''], { atMs, program }) =>
      program === 'cfha' ? { kind: 'requested', by, plan, atMs } : undefined,
  ],
];

/** Returns true for the line of a plan that names the next primary: of `cfha switchover`, `failover` and `standby`. */
export const isPromotionPlan = (line: string): boolean => /^\S+ (is promoted|becomes the primary)/.test(line);

/** Returns the line by which the recorder saves the time of the last commit before a promotion. */
export const createLastWriteLine = (atMs: number): ClusterLogLine => ({
  atMs,
  program: 'cfha',
  text: 'last commit of the former primary',
});

/** Returns the line by which the recorder saves which node is the primary. */
export const createPrimaryLine = (node: string, atMs: number): ClusterLogLine => ({
  atMs,
  program: 'cfha',
  text: `the primary is ${node}`,
});

/** The words of which a line has at least one, for `grep -E` on the nodes. */
export const loggedEventPatterns = [
  'Result of (promote|demote|start|stop|monitor) operation',
  'state is now lost',
  'Actions: Fence ',
  "Operation '(reboot|off)' targeting",
  'Setting (standby|shutdown|.*-status|fail-count-.*)\\[',
  `Setting ${attributes.score.name('.*')}: ${scoreWithdrawal}`,
  'error output \\[ ((INFO|WARNING|ERROR): |ocf-exit-reason:)\\[[A-Z]',
  'link: host: .* is down',
  'Token has not been received',
  'A processor failed',
  'confirmed by ',
];

/** Results that are no failure and change no role: `promoted` is that of a monitor. Pacemaker 3 writes them with capitals. */
const harmlessResults: readonly string[] = ['ok', 'cancelled', 'promoted', 'master', 'pending'];

function readResult(
  found: readonly string[],
  { atMs }: EventLine,
  { resource, vip }: RegionResources,
): LoggedEvent | undefined {
  const [operation = '', name, node = '', result = ''] = found;
  const isOk = /^ok\b/i.test(result);
  if (name === vip) return operation === 'start' && isOk ? { kind: 'address', node, atMs } : undefined;
  return name === resource ? readServerResult({ operation, node, result, atMs }) : undefined;
}

type OperationResult = Readonly<Record<'operation' | 'node' | 'result', string>> & { readonly atMs: number };

/** Reads `ok | CIB update 7`, or `error (reason) | CIB update 7`. */
function readServerResult({ operation, node, result, atMs }: OperationResult): LoggedEvent | undefined {
  const [code = '', because] = /^(.*?)(?: \((.*)\))?(?: \| .*)?$/.exec(result)?.slice(1) ?? [];
  if (!harmlessResults.includes(code.toLowerCase()))
    return { kind: 'failed', node, operation, because: because ?? code, atMs };
  const changes = { promote: 'promoted', demote: 'demoted' } as const;
  const kind = /^ok$/i.test(code) ? changes[operation as keyof typeof changes] : undefined;
  return kind && { kind, node, atMs };
}

/**
 * Returns what the lines show, with signs from other sources, in order of time. A sign that several nodes have logged at the same time is
 * returned once.
 */
export function readLoggedEvents(
  lines: readonly EventLine[],
  resources: RegionResources,
  others: readonly LoggedEvent[] = [],
): readonly LoggedEvent[] {
  const read = lines.flatMap((line) => {
    for (const [pattern, readMatch] of eventReaders) {
      const found = pattern.exec(line.text);
      if (found !== null) return readMatch(found.slice(1), line, resources) ?? [];
    }
    return [];
  });
  const explained = read.filter((sign) => sign.kind === 'failed' && sign.because !== undefined);
  const isExplainedElsewhere = (sign: LoggedEvent): boolean =>
    sign.kind === 'failed' && sign.because === undefined && explained.some((other) => isSameEvent(other, sign));
  const sorted = [...others, ...read].filter((sign) => !isExplainedElsewhere(sign)).toSorted((a, b) => a.atMs - b.atMs);
  return sorted.filter((sign, n) => !isRepetition(sign, sorted.slice(Math.max(0, n - 20), n)));
}

/** A node that has resigned since its promotion is promoted again, however soon. */
function isRepetition(sign: LoggedEvent, earlier: readonly LoggedEvent[]): boolean {
  const isResignation = (other: LoggedEvent): boolean =>
    sign.kind === 'promoted' && other.kind === 'resigned' && isSameNode(other.node, sign.node);
  return earlier.slice(earlier.findLastIndex(isResignation) + 1).some((other) => isSameEvent(other, sign));
}

const sameMs = 1500;
/** The agent records the promotion before Pacemaker logs the end of the operation. */
const samePromotionMs = 20_000;

function isSameEvent(a: LoggedEvent, b: LoggedEvent): boolean {
  const limitMs = a.kind === 'promoted' ? samePromotionMs : sameMs;
  return Math.abs(b.atMs - a.atMs) <= limitMs && formatIdentity(a) === formatIdentity(b);
}

function formatIdentity(sign: LoggedEvent): string {
  const node = 'node' in sign ? sign.node.toLowerCase() : '';
  return `${sign.kind} ${node} ${sign.kind === 'message' ? sign.code : ''}`;
}
