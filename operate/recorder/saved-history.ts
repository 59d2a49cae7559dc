// Saves for a year the log lines from which `cfha history` reads, and returns the history as this node has it.
import { describeProgramExit } from '../../agent/act/outcome.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { parseJson } from '../../lib/json.ts';
import { primaryOf, type View } from '../../lib/pacemaker/cib/region-view.ts';
import type { ClusterLogLine } from '../../lib/pacemaker/cluster-log.ts';
import type { TimelineEnd } from '../../lib/pacemaker/status-record.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import { buildHistoryName, parseHistoryFile } from '../../lib/postgres/wal/timeline-history.ts';
import { findHistoryEntries, historyCodes, identifyMessage, type HistoryEntry } from '../history/entries.ts';
import { buildHistoryScript, readNodeRecords, removeRepeatedLines, savedLinesFile } from '../history/node-script.ts';
import { createLastWriteLine, createPrimaryLine, readLoggedEvents, type RegionResources } from '../history/signs.ts';
import { queryLocalServer } from '../local-query.ts';
import { writeSaved } from './saved-files.ts';

export const retentionMs = 366 * 86_400_000;
/** A failover has about twenty lines. */
const maxLines = 20_000;
/** A refusal is repeated by each monitor. One line in this time shows that it lasts. */
const repetitionMs = 300_000;

export type HistorySource = { readonly view: View; readonly node: string; readonly state: HealthState | undefined };

export type OwnHistory = { readonly entries: readonly HistoryEntry[]; readonly save: () => void };

/** Reads the saved lines, and those that were logged since a time. Throws `OperationalError` if the logs cannot be read. */
export async function readOwnHistory(source: HistorySource, sinceMs: number, exec: Exec): Promise<OwnHistory> {
  const { view, node } = source;
  const result = await exec({
    argv: ['nice', 'sh', '-s'],
    input: buildHistoryScript(Math.floor(sinceMs / 1000)),
    timeoutMs: 300_000,
  });
  const records = readNodeRecords(result.stdout);
  if (records === undefined) throw new OperationalError(`the logs cannot be read: ${describeProgramExit(result)}`);
  const resources = { resource: view.resource, vip: view.vip?.id };
  const lines = selectLines([...records.lines, ...findLastWrite(source)], resources, timeOfDayMs());
  const signs = readLoggedEvents(
    lines.map((line) => ({ ...line, node })),
    resources,
  );
  // The promotion of the present primary may be older than the logs. The next failover needs its name.
  const primary = signs.some(({ kind }) => kind === 'promoted' || kind === 'found primary')
    ? undefined
    : primaryOf(view);
  const added = primary === undefined ? [] : [createPrimaryLine(primary.name, timeOfDayMs())];
  return { entries: findHistoryEntries(signs), save: () => writeSaved(savedLinesFile, [...lines, ...added]) };
}

/** A promoted server reports the last commit that it has replayed, until it is restarted. */
function findLastWrite({ state }: HistorySource): readonly ClusterLogLine[] {
  const time = state?.inRecovery === false ? state.wal.replayedAt : undefined;
  return time === undefined ? [] : [createLastWriteLine(Date.parse(time))];
}

/** Returns the lines of the last year that the history reads, in order of time. */
export function selectLines(
  lines: readonly ClusterLogLine[],
  resources: RegionResources,
  nowMs: number,
): readonly ClusterLogLine[] {
  const lastMs = new Map<string, number>();
  const isNeeded = (line: ClusterLogLine): boolean => {
    const [sign] = readLoggedEvents([{ ...line, node: '' }], resources);
    if (sign === undefined) return false;
    if (sign.kind === 'promoted' || sign.kind === 'streaming') lastMs.clear();
    if (sign.kind !== 'message') return true;
    if (
      !historyCodes.includes(sign.code) ||
      line.atMs - (lastMs.get(identifyMessage(sign)) ?? -Infinity) < repetitionMs
    )
      return false;
    lastMs.set(identifyMessage(sign), line.atMs);
    return true;
  };
  return removeRepeatedLines(lines)
    .filter(({ atMs, text }) => Math.abs(nowMs - atMs) < retentionMs && text.length < 2000)
    .toSorted((a, b) => a.atMs - b.atMs)
    .filter(isNeeded)
    .slice(-maxLines);
}

/** Returns the last hundred ends of timelines; undefined if the server does not answer. The time of an end is that of its file on this node. */
export async function readTimelineEnds(
  { view, state }: HistorySource,
  exec: Exec,
): Promise<readonly TimelineEnd[] | undefined> {
  if (state === undefined) return undefined;
  const sql = `select pg_read_file('pg_wal/${buildHistoryName(state.server.timeline)}', 0, 1000000, true) as history,
 (select json_object_agg(name, modification)::text from pg_ls_waldir() where name like '%.history') as times`;
  const { history, times } = (await queryLocalServer(sql, view, exec)) ?? {};
  if (typeof history !== 'string') return undefined;
  const files = new Map(Object.entries(parseJson(String(times)) ?? {}));
  return parseHistoryFile(history)
    .slice(-100)
    .map(({ timeline, until }, n, all): TimelineEnd => {
      const time: unknown = files.get(buildHistoryName(all[n + 1]?.timeline ?? state.server.timeline));
      const end = [timeline, Number(until), 'no recovery target specified'] as const;
      return typeof time === 'string' ? [...end, cleanLine(time, 40)] : end;
    });
}
