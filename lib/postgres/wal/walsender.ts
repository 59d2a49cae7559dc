// Queries the primary's system identifier and timeline history with psql, over the replication protocol.
// https://www.postgresql.org/docs/current/protocol-replication.html The queries use psql instead of the package pg. A
// standby's connection may need features that only libpq has (sslmode, certificates, channel binding, GSSAPI). psql
// sends each query of `-c` without substituting variables. No answer is stored in a psql variable. psql could later
// interpret that text, which would let a malicious server start programs.
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { getOwn } from '../../own-property.ts';
import type { ServiceClient } from '../client/libpq/service-file.ts';
import { parseHistoryFile, type EarlierTimeline, type TimelineHistory } from './timeline-history.ts';
import { parseLsn } from './lsn.ts';

/**
 * The result of `queryTimelineHistory`. `answers`: the timeline history that the server has sent. `silent`: why the
 * server did not answer.
 */
export type HistoryAnswer =
  | { readonly answers: TimelineHistory; readonly inRecovery: boolean }
  | { readonly silent: string; readonly isTimeout?: true };

type HistoryQuery = {
  readonly psql: string;
  /** The name of the connection in the service file, with a standby's connection parameters. */
  readonly service: string;
  readonly timeoutMs: number;
  /** Returns why the server accepts no connections now; undefined if it does, or if the reason is unknown. */
  readonly notReady: () => Promise<string | undefined>;
};

/**
 * Returns the primary's system identifier and timeline history, or why the primary does not answer. Throws
 * `OperationalError` if the answer is not that of a PostgreSQL server.
 */
export async function queryTimelineHistory(
  primary: Pick<ServiceClient, 'run'>,
  from: HistoryQuery,
): Promise<HistoryAnswer> {
  const { timeoutMs } = from;
  const first = await primary.run(identifySystemArgv(from), { timeoutMs });
  if (hasNoConnection(first)) return explainFailedConnection(first, from);
  const timeline = parseIdentifySystemTimeline(first);
  const whole = await primary.run(queryHistoryArgv(from, timeline), { timeoutMs });
  return hasNoConnection(whole) ? explainFailedConnection(whole, from) : parseHistoryAnswer(whole, timeline);
}

function buildPsqlArgv({ psql, service }: Pick<HistoryQuery, 'psql' | 'service'>, commands: readonly string[]): Argv {
  return [psql, '-XAtq', '-d', `service=${service}`, ...commands.flatMap((command) => ['-c', command])];
}

export function identifySystemArgv(from: Pick<HistoryQuery, 'psql' | 'service'>): Argv {
  return buildPsqlArgv(from, ['IDENTIFY_SYSTEM']);
}

/**
 * Returns the command that queries the timeline history, and whether the server is a standby. in_hot_standby exists
 * since PostgreSQL 14; in older versions, transaction_read_only shows a standby. IDENTIFY_SYSTEM is repeated, because
 * this second connection may reach a different server. Timeline 1 has no history.
 */
export function queryHistoryArgv(from: Pick<HistoryQuery, 'psql' | 'service'>, timeline: number): Argv {
  const titled = [
    ['standby', 'SHOW in_hot_standby'],
    ['readonly', 'SHOW transaction_read_only'],
    ['history', ...(timeline === 1 ? [] : [`TIMELINE_HISTORY ${timeline}`])],
    ['end'],
  ].flatMap(([title = '', ...command]) => [`\\echo ${title}`, ...command]);
  return buildPsqlArgv(from, ['IDENTIFY_SYSTEM', ...titled]);
}

/** Returns true if psql could not connect. psql(1) then exits with 2. */
function hasNoConnection({ code, failure }: Result): boolean {
  return code === 2 || failure === 'timed out';
}

/**
 * Parts of the error messages that libpq prints in the C locale if no server answers. A server's own messages may be in
 * any language.
 */
const connectionErrors = [
  'could not connect',
  'Connection refused',
  'Connection timed out',
  'timeout expired',
  'No such file or directory',
  'No route to host',
  'Network is unreachable',
  'Host is unreachable',
  'server closed the connection unexpectedly',
];

export const isSilence = (stderr: string): boolean => connectionErrors.some((words) => stderr.includes(words));

async function explainFailedConnection(result: Result, { notReady }: HistoryQuery): Promise<HistoryAnswer> {
  if (result.failure === 'timed out') return { silent: 'no answer in time', isTimeout: true };
  if (isSilence(result.stderr))
    return {
      silent: selectPsqlError(result.stderr),
      ...(result.stderr.includes('timeout expired') && { isTimeout: true }),
    };
  const silent = await notReady();
  if (silent !== undefined) return { silent };
  return throwInvalidAnswer(result);
}

function throwInvalidAnswer({ failure, stderr }: Result): never {
  const message = selectPsqlError(stderr) || 'nothing readable';
  throw new OperationalError(`unexpected answer from the primary's address: ${failure ?? message}`);
}

/** libpq's warnings come before the error. */
export function selectPsqlError(stderr: string): string {
  const lines = stderr.trim().split('\n');
  return (lines.find((line) => line.includes('psql: error:')) ?? lines[0] ?? '').slice(0, 250);
}

/** The row that IDENTIFY_SYSTEM returns: `systemid|timeline|xlogpos|dbname`. */
const identifySystemRowSource = String.raw`(?<system>\d{1,20})\|(?<timeline>[1-9]\d{0,9})\|(?<position>[0-9A-F]{1,8}/[0-9A-F]{1,8})\|[^\n|]*\n`;
const identifySystemRowPattern = new RegExp(`^${identifySystemRowSource}$`);
const historyAnswerPattern = new RegExp(
  `^${identifySystemRowSource}standby\n(?<standby>[^]*?)readonly\n(?<readonly>[^]*?)history\n(?<history>[^]*)end\n$`,
);

function parseIdentifySystemTimeline(result: Result): number {
  const found = result.code === 0 ? identifySystemRowPattern.exec(result.stdout)?.groups?.['timeline'] : undefined;
  return found === undefined ? throwInvalidAnswer(result) : Number(found);
}

/**
 * Returns the primary's timeline history and recovery state from the output of `queryHistoryArgv`. `timeline`: the
 * timeline whose history was requested.
 */
export function parseHistoryAnswer(result: Result, timeline: number): HistoryAnswer {
  const sections = result.code === 0 ? historyAnswerPattern.exec(result.stdout)?.groups : undefined;
  if (sections === undefined) return throwInvalidAnswer(result);
  const answers = buildTimelineHistory(sections);
  if (answers.timeline !== timeline)
    throw new OperationalError(`the primary's timeline changed from ${timeline} to ${answers.timeline} meanwhile`);
  return { answers, inRecovery: isStandbyAnswer(sections) };
}

type PsqlOutputFields = Readonly<Record<string, string>>;

function isStandbyAnswer({ standby = '', readonly = '' }: PsqlOutputFields): boolean {
  return standby === '' ? readonly === 'on\n' : standby !== 'off\n';
}

/**
 * Returns the timeline history from psql's output, where it has the form `00000002.history|…`. Timeline 1 has no
 * history file.
 */
function buildTimelineHistory(sections: PsqlOutputFields): TimelineHistory {
  const [systemId, id, position, history] = ['system', 'timeline', 'position', 'history'].map(
    (name) => getOwn(sections, name) ?? '',
  ) as [string, string, string, string];
  const timeline = Number(id);
  const ancestors = parseHistoryFile(/^[0-9A-F]{8}\.history\|([^]*)$/.exec(history)?.[1] ?? '');
  const end = parseLsn(position);
  if (end === undefined || !isCompleteHistory(timeline, ancestors))
    throw new OperationalError(
      `the primary sent an incomplete history of its timeline ${id} (LSN ${position.slice(0, 20)})`,
    );
  return { systemId, timeline, end, ancestors };
}

/**
 * Returns true if a history is complete: every timeline except 1 has ancestors, and all ancestors have lower numbers.
 */
function isCompleteHistory(timeline: number, ancestors: readonly EarlierTimeline[]): boolean {
  const parent = ancestors.at(-1)?.timeline ?? 0;
  return parent < timeline && (parent === 0) === (timeline === 1);
}
