// Parses the log lines from which the history of a region is built. Each known line becomes one logged event.
import { translateCode } from '../../agent/reasons.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { ClusterLogLine } from '../../lib/pacemaker/cluster-log.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { returnCaller } from '../../lib/pacemaker/placement/preference.ts';
import { logMarks, type LoggedValues } from '../../meta/logged-values.ts';
import { attributes, type PromotionScore } from '../../meta/attributes.ts';
import { readLineValues } from './line-values.ts';

/** One event from the logs. The kind `address` means that the virtual IP has started on the node. */
export type LoggedEvent = { readonly atMs: number } & (
  | { readonly kind: 'promoted' | 'demoted' | 'lost' | 'shut down' | 'in standby' | 'address'; readonly node: string }
  /**
   * Other nodes log these events about a node. `found primary`: the node is already the primary when another node joins
   * the cluster. `stopping`: the node is about to stop PostgreSQL. `resigned`: the node has stopped PostgreSQL.
   */
  | { readonly kind: 'found primary' | 'stopping' | 'resigned'; readonly node: string }
  /** The node's status attribute now shows a standby that streams from the primary. */
  | { readonly kind: 'streaming'; readonly node: string }
  /** The time of the last commit that the promoted node had replayed before its promotion. */
  | { readonly kind: 'last write' }
  /**
   * A Pacemaker operation of the PostgreSQL resource has failed on the node. Only that node logs the reason
   * (`because`).
   */
  | { readonly kind: 'failed'; readonly node: string; readonly operation: string; readonly because?: string }
  /**
   * A watcher has measured whether the primary's settings let every commit wait for its disk and its synchronous
   * standbys.
   */
  | { readonly kind: 'commits protected' }
  | { readonly kind: 'commits unprotected'; readonly because: string }
  /** Corosync has logged that it cannot reach another node. */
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
  /**
   * The plan of a `cfha` command was confirmed. `promotes`: as in `LoggedValues`. `isReturn`: the watcher has started
   * the return to the preferred primary.
   */
  | { readonly kind: 'requested'; readonly by: string; readonly promotes: string | boolean; readonly isReturn: boolean }
  /** A message of the agent on the node. */
  | {
      readonly kind: 'message';
      readonly node: string;
      readonly code: string;
      readonly text: string;
      readonly values: LoggedValues;
    }
);

/** The resource IDs of PostgreSQL and of the clients' virtual IP. */
export type RegionResources = { readonly resource: string; readonly vip: string | undefined };

type EventLine = ClusterLogLine & {
  /** The node that wrote the line. */
  readonly node: string;
};
type EventParser = (found: readonly string[], line: EventLine, resources: RegionResources) => LoggedEvent | undefined;

/**
 * The change of the promotion score that marks the event `stopping`. The primary's agent lowers its score from 1000 to
 * -INFINITY just before it stops PostgreSQL.
 */
const scoreWithdrawalText: `${PromotionScore} -> ${PromotionScore}` = '1000 -> -INFINITY';

/**
 * Pairs of a pattern and the function that converts its match into an event. Each pattern contains a fixed text, so
 * that grep can select the lines on the nodes (`loggedEventPatterns`).
 */
const eventParsers: readonly (readonly [RegExp, EventParser])[] = [
  [/^Result of (\w+) operation for (\S+) on (\S+): (.*)$/, parseOperationResult],
  [/^Node (\S+) state is now lost/, ([node = ''], { atMs }) => ({ kind: 'lost', node, atMs })],
  [
    /^Actions: Fence \(\w+\) (\S+) '(.*)'/,
    ([node = '', because = ''], { atMs }) => ({ kind: 'fencing', node, because, atMs }),
  ],
  [
    /^Operation '(?:reboot|off)' targeting (\S+) by (a human|\S+) for ([^@ ]+)@\S+: (\w+)/,
    ([node = '', by = '', client = '', result], { atMs }) => ({
      kind: 'fenced',
      node,
      by,
      client,
      ok: result === 'OK',
      atMs,
    }),
  ],
  // Every node logs this change of a node attribute. So the other nodes' logs show a promotion even if the promoted
  // node is now powered off.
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
    new RegExp(String.raw`^Setting (\S+)\[(\S+)\](?: in \S+)?: ${scoreWithdrawalText}`),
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
      name === resource
        ? { kind: 'message', node, code: translateCode(code), ...readLineValues(text, code), atMs }
        : undefined,
  ],
  [
    /^(?:\[KNET *\] link: host: \d+ link: \d+ is down|\[TOTEM *\] (?:Token has not been received|A processor failed))/,
    (_, { atMs }) => ({ kind: 'silence', atMs }),
  ],
  // A rejoin in the background writes to the journal.
  [
    /^INFO: \[(WAL_PRESERVED)\] (.*)$/,
    ([code = '', text = ''], { atMs, node }) => ({ kind: 'message', node, code, ...readLineValues(text, code), atMs }),
  ],
  [new RegExp(`^cfha watcher: ${logMarks.protected}`), (_, { atMs }) => ({ kind: 'commits protected', atMs })],
  [
    /^cfha watcher: \[COMMITS_UNPROTECTED\] (.*)$/,
    ([because = ''], { atMs }) => ({ kind: 'commits unprotected', because, atMs }),
  ],
  [new RegExp(String.raw`^${logMarks.confirmed}((.+?) on \S+): (.*)$`), parseConfirmation],
];

function parseConfirmation([by = '', user, plan = '']: readonly string[], line: EventLine): LoggedEvent | undefined {
  if (line.program !== 'cfha') return undefined;
  const { promotes = false } = readLineValues(plan).values;
  return { kind: 'requested', by, promotes, isReturn: user === returnCaller, atMs: line.atMs };
}

/**
 * Returns an artificial log line with the time of the last commit before a promotion, which Pacemaker's log lacks.
 * cfha-status.service saves it with the real lines.
 */
export const createLastWriteLine = (atMs: number): ClusterLogLine => ({
  atMs,
  program: 'cfha',
  text: 'last commit of the former primary',
});

/**
 * Returns an artificial log line that names the primary, for a primary whose promotion is older than the logs.
 * cfha-status.service saves it with the real lines.
 */
export const createPrimaryLine = (node: string, atMs: number): ClusterLogLine => ({
  atMs,
  program: 'cfha',
  text: `the primary is ${node}`,
});

/** Patterns for `grep -E` on the nodes. Every log line that the history needs matches at least one pattern. */
export const loggedEventPatterns = [
  'Result of (promote|demote|start|stop|monitor) operation',
  'state is now lost',
  'Actions: Fence ',
  "Operation '(reboot|off)' targeting",
  'Setting (standby|shutdown|.*-status|fail-count-.*)\\[',
  `Setting ${attributes.score.name('.*')}: ${scoreWithdrawalText}`,
  'error output \\[ ((INFO|WARNING|ERROR): |ocf-exit-reason:)\\[[A-Z]',
  'link: host: .* is down',
  'Token has not been received',
  'A processor failed',
  '\\[(COMMITS_UNPROTECTED|WAL_PRESERVED)\\]',
  ...Object.values(logMarks),
];

/**
 * Operation results that are not failures: `promoted` (formerly `master`) is the result of a primary's monitor.
 * Pacemaker 3 writes the results with capital letters.
 */
const harmlessResults: readonly string[] = ['ok', 'cancelled', 'promoted', 'master', 'pending'];

function parseOperationResult(
  found: readonly string[],
  { atMs }: EventLine,
  { resource, vip }: RegionResources,
): LoggedEvent | undefined {
  const [operation = '', name, node = '', result = ''] = found;
  const isOk = /^ok\b/i.test(result);
  if (name === vip) return operation === 'start' && isOk ? { kind: 'address', node, atMs } : undefined;
  return name === resource ? parsePostgresOperationResult({ operation, node, result, atMs }) : undefined;
}

type OperationResult = Readonly<Record<'operation' | 'node' | 'result', string>> & { readonly atMs: number };

/** Parses an operation result such as `ok | CIB update 7` or `error (reason) | CIB update 7`. */
function parsePostgresOperationResult({ operation, node, result, atMs }: OperationResult): LoggedEvent | undefined {
  const [code = '', because] = /^(.*?)(?: \((.*)\))?(?: \| .*)?$/.exec(result)?.slice(1) ?? [];
  if (!harmlessResults.includes(code.toLowerCase()))
    return { kind: 'failed', node, operation, because: because ?? code, atMs };
  const changes = { promote: 'promoted', demote: 'demoted' } as const;
  const kind = /^ok$/i.test(code) ? getOwn(changes, operation) : undefined;
  return kind && { kind, node, atMs };
}

/**
 * Returns the events parsed from `lines` in order of time. An event that several nodes have logged at the same time is
 * returned once. `remembered`: Pacemaker's history of fencings. Its times differ between the nodes, so it only adds
 * the fencings that the lines lack.
 */
export function parseLoggedEvents(
  lines: readonly EventLine[],
  resources: RegionResources,
  remembered: readonly LoggedEvent[] = [],
): readonly LoggedEvent[] {
  const read = lines.flatMap((line) => {
    for (const [pattern, parseMatch] of eventParsers) {
      const found = pattern.exec(line.text);
      if (found !== null) return parseMatch(found.slice(1), line, resources) ?? [];
    }
    return [];
  });
  const explained = read.filter((event) => event.kind === 'failed' && event.because !== undefined);
  const isExplainedElsewhere = (event: LoggedEvent): boolean =>
    event.kind === 'failed' && event.because === undefined && explained.some((other) => isSameEvent(other, event));
  const isLogged = (event: LoggedEvent): boolean =>
    read.some(
      (other) =>
        Math.abs(other.atMs - event.atMs) <= sameOperationWindowMs && buildEventKey(other) === buildEventKey(event),
    );
  const sorted = [...remembered.filter((event) => !isLogged(event)), ...read]
    .filter((event) => !isExplainedElsewhere(event))
    .toSorted((a, b) => a.atMs - b.atMs);
  return sorted.filter((event, n) => !isRepetition(event, sorted.slice(Math.max(0, n - 20), n)));
}

/**
 * Returns true if `event` duplicates an event in `earlier`. If a node has left the primary's role between two of its
 * promotions, both promotions count, however close they are.
 */
function isRepetition(event: LoggedEvent, earlier: readonly LoggedEvent[]): boolean {
  const isResignation = (other: LoggedEvent): boolean =>
    event.kind === 'promoted' && other.kind === 'resigned' && isSameNode(other.node, event.node);
  return earlier.slice(earlier.findLastIndex(isResignation) + 1).some((other) => isSameEvent(other, event));
}

/** Equal events that are logged at most this far apart, for example by two nodes, count as one event. */
const sameEventWindowMs = 1500;
/**
 * The same for a promotion and a successful fencing. Each promotion is logged twice: when the agent sets the status
 * attribute to PRI, and when Pacemaker's promote operation ends. A fencing is logged for each node that requested it.
 */
const sameOperationWindowMs = 20_000;

function isSameEvent(a: LoggedEvent, b: LoggedEvent): boolean {
  const limitMs = a.kind === 'promoted' || (a.kind === 'fenced' && a.ok) ? sameOperationWindowMs : sameEventWindowMs;
  return Math.abs(b.atMs - a.atMs) <= limitMs && buildEventKey(a) === buildEventKey(b);
}

function buildEventKey(event: LoggedEvent): string {
  const node = 'node' in event ? event.node.toLowerCase() : '';
  const detail = event.kind === 'fenced' ? String(event.ok) : '';
  return `${event.kind} ${node} ${event.kind === 'message' ? event.code : detail}`;
}

export type Message = Extract<LoggedEvent, { readonly kind: 'message' }>;
