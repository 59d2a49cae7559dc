// Keeps the log lines that `cfha history` needs, for one year. Also builds the history from the logs of this node.
import { createOutputReader } from '../../../lib/host/hosts.ts';
import { readOwnItems } from '../../../lib/changes/own-node.ts';
import { listChanges } from '../../../lib/changes/record.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { limits } from '../../../lib/limits.ts';
import { findPrimaryNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { ClusterLogLine } from '../../../lib/pacemaker/cluster-log.ts';
import type { TimelineEnd } from '../../../lib/pacemaker/status-record.ts';
import type { HealthState } from '../../../lib/postgres/server/health-state.ts';
import { buildHistoryFileName, parseFollowedHistory } from '../../../lib/postgres/wal/timeline-history.ts';
import { attributeEntries } from '../attribution.ts';
import { findHistoryEntries } from '../entries.ts';
import { historyMessageCodes, buildMessageKey } from '../message-entries.ts';
import type { HistoryEntry } from '../entry.ts';
import {
  listRecordedLines,
  readNodeRecords,
  removeRepeatedLines,
  savedLinesFile,
  type NodeRecords,
} from '../node-records.ts';
import { createLastWriteLine, createPrimaryLine, parseLoggedEvents, type RegionResources } from '../signs.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { queryLocalServer } from '../../collect/server/local-query.ts';
import { writeJsonIfChanged } from '../../../lib/host/files/json-files.ts';

/** How long the saved log lines are retained: one year. */
export const retentionMs = 366 * 86_400_000;
/**
 * A repeated message of the agent is saved once in this interval. The agent logs a refusal, such as a refused
 * promotion, again at each monitor.
 */
const repetitionWindowMs = 300_000;

export type HistorySource = { readonly view: View; readonly node: string; readonly state: HealthState | undefined };

export type OwnHistory = {
  /** What this node has seen. It sends only these as events, because the others have sent theirs. */
  readonly entries: readonly HistoryEntry[];
  /** With the other nodes' lines, so that every node's page tells the same. */
  readonly shared: readonly HistoryEntry[];
  readonly save: () => void;
};

async function readOwnRecords(sinceMs: number, exec: Exec): Promise<NodeRecords> {
  const read = createOutputReader(exec, 300);
  try {
    return await readNodeRecords((argv) => read(['nice', ...argv]), Math.floor(sinceMs / 1000));
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    throw new OperationalError(`the logs cannot be read: ${error.message}`);
  }
}

const maxExcerptLines = 300;

/**
 * Returns the last lines since `sinceMs` that the history needs. Throws `OperationalError` if the logs cannot be read.
 */
export async function readOwnExcerpt(
  { resource, vip }: View,
  sinceMs: number,
  exec: Exec,
): Promise<readonly ClusterLogLine[]> {
  const lines = (await readOwnRecords(sinceMs, exec)).lines.filter(({ atMs }) => atMs >= sinceMs);
  return selectHistoryLines(lines, { resource, vip: vip?.id }, timeOfDayMs()).slice(-maxExcerptLines);
}

/**
 * Reads the saved lines, and the lines that were logged since `sinceMs`. Throws `OperationalError` if the logs cannot
 * be read.
 */
export async function readOwnHistory(source: HistorySource, sinceMs: number, exec: Exec): Promise<OwnHistory> {
  const { view, node } = source;
  const records = await readOwnRecords(sinceMs, exec);
  const resources = { resource: view.resource, vip: view.vip?.id };
  const lines = selectHistoryLines([...records.lines, ...listLastCommitLines(source)], resources, timeOfDayMs());
  const own = lines.map((line) => ({ ...line, node }));
  const events = parseLoggedEvents(own, resources);
  // The promotion of the present primary might be older than the logs. In that case a line with the primary's name is
  // saved, because the history entry of the next failover needs that name.
  const primary = events.some(({ kind }) => kind === 'promoted' || kind === 'found primary')
    ? undefined
    : findPrimaryNode(view);
  const added = primary === undefined ? [] : [createPrimaryLine(primary.name, timeOfDayMs())];
  const items = readOwnItems();
  const foreign = listRecordedLines(items).flatMap((excerpt) =>
    isSameNode(excerpt.node, node) ? [] : excerpt.lines.map((line) => ({ ...line, node: excerpt.node })),
  );
  const changes = listChanges(items);
  return {
    entries: attributeEntries(findHistoryEntries(events), changes),
    shared: attributeEntries(findHistoryEntries(parseLoggedEvents([...own, ...foreign], resources)), changes),
    save: () => writeJsonIfChanged(savedLinesFile, [...lines, ...added]),
  };
}

/**
 * Returns a log line with the time of the last replayed commit. A promoted server reports the time of the last commit
 * that it replayed as a standby, until it is restarted. That commit is the last one that it received from the former
 * primary.
 */
function listLastCommitLines({ state }: HistorySource): readonly ClusterLogLine[] {
  const time = state?.inRecovery === false ? state.wal.replayedAt : undefined;
  return time === undefined ? [] : [createLastWriteLine(Date.parse(time))];
}

/** Returns the log lines of the last year that the history needs, in order of time. */
export function selectHistoryLines(
  lines: readonly ClusterLogLine[],
  resources: RegionResources,
  nowMs: number,
): readonly ClusterLogLine[] {
  const lastMs = new Map<string, number>();
  const isNeeded = (line: ClusterLogLine): boolean => {
    const [event] = parseLoggedEvents([{ ...line, node: '' }], resources);
    if (event === undefined) return false;
    if (event.kind === 'promoted' || event.kind === 'streaming') lastMs.clear();
    if (event.kind !== 'message') return true;
    if (
      !historyMessageCodes.includes(event.code) ||
      line.atMs - (lastMs.get(buildMessageKey(event)) ?? -Infinity) < repetitionWindowMs
    )
      return false;
    lastMs.set(buildMessageKey(event), line.atMs);
    return true;
  };
  return removeRepeatedLines(lines)
    .filter(({ atMs, text }) => Math.abs(nowMs - atMs) < retentionMs && text.length < 2000)
    .toSorted((a, b) => a.atMs - b.atMs)
    .filter(isNeeded)
    .slice(-limits.savedHistory.max);
}

/**
 * Returns the LSN and the time at which each of the last hundred timelines ended; undefined if the server does not
 * answer. The time of each end is the modification time of the next timeline's history file on this node.
 */
export async function readTimelineEnds(
  { view, state }: HistorySource,
  exec: Exec,
): Promise<readonly TimelineEnd[] | undefined> {
  if (state === undefined) return undefined;
  const sql = `select pg_read_file('pg_wal/${buildHistoryFileName(state.server.timeline)}', 0, 1000000, true) as history,
 (select json_object_agg(name, modification)::text from pg_ls_waldir() where name like '%.history') as times`;
  const { history, times } = (await queryLocalServer(sql, view, exec)) ?? {};
  if (typeof history !== 'string') return undefined;
  const files = new Map(Object.entries(parseJson(String(times)) ?? {}));
  return parseFollowedHistory(history)
    .slice(-100)
    .map(({ timeline, until }, n, all): TimelineEnd => {
      const time: unknown = files.get(buildHistoryFileName(all[n + 1]?.timeline ?? state.server.timeline));
      const end = [timeline, Number(until), 'no recovery target specified'] as const;
      return typeof time === 'string' ? [...end, cleanLine(time, 40)] : end;
    });
}
