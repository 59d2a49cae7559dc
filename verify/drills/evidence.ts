// Reads the hosts' journals after a drill, and measures the failover from these journals and the test client's writes.
// Journal times are converted to the local clock.
import type { Hosts } from '../../lib/host/hosts.ts';
import { pipelineArgv } from '../../lib/host/processes/shell.ts';
import { getOwn } from '../../lib/own-property.ts';
import { findFailoverPhases, parseJournal, type LogLine } from '../measure/phases.ts';
import { summarizeWrites, countAcknowledgedPerSecond, type WriteHistory } from '../measure/writes.ts';
import { queryClock } from '../static/clock.ts';
import type { DrillMeasurements } from './result.ts';
import type { JournalSource } from './system.ts';

/** Milliseconds by which each host's clock is ahead of this machine's. */
export type ClockOffsets = Readonly<Record<string, number>>;

export async function readClockOffsets(hosts: Hosts): Promise<ClockOffsets> {
  const readOffset = async (host: string) => [host, (await queryClock(hosts, host)).clockMs] as const;
  return Object.fromEntries(await Promise.all(hosts.names.map(readOffset)));
}

type JournalReadOptions = { readonly offsets: ClockOffsets; readonly services: string };

/**
 * Returns the journal lines that the programs in `services` have logged since `sinceMs`, from each host that answers.
 */
export async function readJournals(
  hosts: Hosts,
  sinceMs: number,
  { offsets, services }: JournalReadOptions,
): Promise<readonly LogLine[]> {
  const since = String(Math.floor(sinceMs / 1000) - 1);
  const journal = ['journalctl', '--quiet', '--no-pager', '--output=short-unix', `--since=@${since}`] as const;
  const argv = pipelineArgv(journal, ['grep', '-E', ` (${services})`], ['tail', '-n', '4000']);
  const readHost = async (host: string) => {
    const { stdout } = await hosts.run(host, { argv, timeoutMs: 30_000 });
    return parseJournal(host, stdout, getOwn(offsets, host) ?? 0);
  };
  return (await Promise.all(hosts.names.map(readHost))).flat();
}

type DrillEvidence = {
  readonly lines: readonly LogLine[];
  readonly breaksMs: readonly number[];
  readonly journal: JournalSource;
  /**
   * For a pair of sites: when the drill began to make the first site the primary again, in ms since 1970. Interruptions
   * of the client's writes that start after this time do not count as part of the failover.
   */
  readonly untilMs: number | undefined;
};

/**
 * Summarizes the client's writes, and finds the failover phases within the longest gap between acknowledged writes. If
 * the drill caused several failures, the phases are measured from the last failure before the end of that gap.
 */
export function measureDrill(
  written: WriteHistory,
  { lines, breaksMs, journal: { signs, vip }, untilMs = Infinity }: DrillEvidence,
): Pick<DrillMeasurements, 'measure' | 'phases' | 'perSecond'> {
  const measure = summarizeWrites(written);
  const atMs = (seconds: number): number => written.beganMs + seconds * 1000;
  const gaps = measure.gaps.filter(({ at }) => atMs(at) < untilMs);
  const longest = gaps.toSorted((a, b) => b.seconds - a.seconds)[0];
  const firstWriteMs = longest === undefined ? undefined : atMs(longest.at + longest.seconds);
  const brokenMs = breaksMs.findLast((ms) => ms < (firstWriteMs ?? Infinity)) ?? breaksMs[0];
  const phases = brokenMs === undefined ? [] : findFailoverPhases({ lines, brokenMs, firstWriteMs, vip, signs });
  return { measure, perSecond: countAcknowledgedPerSecond(written), phases };
}
