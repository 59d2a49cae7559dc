// cfha history: reads the logs of each node, converts their times to the clock of this host, and prints the events.
import { describeProgramExit } from '../../agent/act/outcome.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { buildRegionView } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCib } from '../../lib/pacemaker/cib/sections.ts';
import { parseSiteEvents, siteHistoryFile } from '../../lib/pair/site-history.ts';
import { findHistoryEntries } from './entries.ts';
import type { HistoryEntry } from './entry.ts';
import { buildHistoryScript, parseNodeRecords, type NodeRecords } from './node-script.ts';
import { formatHistory, formatHistoryJson } from './report.ts';
import { parseLoggedEvents, type RegionResources } from './signs.ts';
import { buildSiteEntries } from './site-entries.ts';

export type HistoryOptions = {
  readonly resource: string | undefined;
  readonly sinceMs: number;
  /** True if only the last event is printed. */
  readonly last: boolean;
  readonly json: boolean;
  /** True if the hosts are those of a pair of sites. */
  readonly isPair?: boolean;
};

/** The time limits for a short command on a node, and for the script that reads the node's logs. */
const commandTimeoutMs = 10_000;
const logReadTimeoutMs = 60_000;

/**
 * Returns the exit code. 0: printed; 1: no node could be read. If only some nodes cannot be read, a message names them and the exit code is
 * 0.
 */
export async function historyCommand(options: HistoryOptions, hosts: Hosts, { out, err }: Output): Promise<0 | 1> {
  try {
    const { missing, entries } = await (options.isPair === true ? readPairHistory : readRegionHistory)(options, hosts);
    for (const { node, problem } of missing) err(`cfha: the logs of ${node} cannot be read: ${problem}\n`);
    if (missing.length === hosts.names.length) return 1;
    const selected = options.last ? entries.slice(-1) : entries;
    out(options.json ? formatHistoryJson(selected) : formatHistory(selected));
    return 0;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    err(`cfha: ${error.message}\n`);
    return 1;
  }
}

export type RegionHistory = {
  readonly entries: readonly HistoryEntry[];
  /** The nodes whose logs could not be read, and why. */
  readonly missing: readonly { readonly node: string; readonly problem: string }[];
  /** The content of cib.xml from the first node that has this file; undefined if no node has one. */
  readonly cib: string | undefined;
};

/** Builds the history from the logs of all nodes. Throws `OperationalError` if nodes answer, but none of them has a CIB file. */
export async function readRegionHistory(
  options: Pick<HistoryOptions, 'resource' | 'sinceMs'>,
  hosts: Hosts,
): Promise<RegionHistory> {
  const answers = await Promise.all(hosts.names.map((node) => fetchNodeLogs(node, hosts, options)));
  const missing = answers.filter((answer) => 'problem' in answer);
  const found = answers.filter((answer) => 'records' in answer);
  if (found.length === 0) return { entries: [], missing, cib: undefined };
  const entries = buildEntriesFromLogs(found, options).filter(({ atMs }) => atMs >= options.sinceMs);
  return { entries, missing, cib: findCibText(found) };
}

async function readPairHistory(
  { sinceMs }: HistoryOptions,
  { names, run }: Hosts,
): Promise<Omit<RegionHistory, 'cib'>> {
  const argv = ['sh', '-c', '[ ! -e "$0" ] || tail -n 1000 "$0"', siteHistoryFile] as const;
  const answers = await Promise.all(
    names.map(async (node) => ({ node, ...(await run(node, { argv, timeoutMs: logReadTimeoutMs })) })),
  );
  return {
    missing: answers
      .filter(({ code }) => code !== 0)
      .map((one) => ({ node: one.node, problem: describeProgramExit(one) })),
    entries: buildSiteEntries(answers.flatMap(({ stdout }) => parseSiteEvents(stdout))).filter(
      ({ atMs }) => atMs >= sinceMs,
    ),
  };
}

type NodeWithLogs = {
  readonly node: string;
  readonly records: NodeRecords;
  /** How far the node's clock is ahead of this host's. */
  readonly offsetMs: number;
};

async function fetchNodeLogs(
  node: string,
  { run }: Hosts,
  { sinceMs }: Pick<HistoryOptions, 'sinceMs'>,
): Promise<NodeWithLogs | { readonly node: string; readonly problem: string }> {
  // The first command opens the ssh connection, so that the time to connect does not distort the clock offset that is measured next.
  const first = await run(node, { argv: ['id', '-u'], timeoutMs: commandTimeoutMs });
  if (first.code !== 0) return { node, problem: describeProgramExit(first) };
  if (first.stdout.trim() !== '0') return { node, problem: 'only root can read them: run cfha as root' };
  const askedMs = timeOfDayMs();
  const clock = await run(node, { argv: ['date', '+%s.%N'], timeoutMs: commandTimeoutMs });
  if (clock.code !== 0) return { node, problem: describeProgramExit(clock) };
  const offsetMs = Number(clock.stdout) * 1000 - (askedMs + timeOfDayMs()) / 2;
  const script = buildHistoryScript(Math.floor(sinceMs / 1000));
  const result = await run(node, { argv: ['sh', '-s'], input: script, timeoutMs: logReadTimeoutMs });
  const records = result.code === 0 ? parseNodeRecords(result.stdout) : undefined;
  if (records === undefined || Number.isNaN(offsetMs)) return { node, problem: describeProgramExit(result) };
  return { node, records, offsetMs };
}

function buildEntriesFromLogs(
  nodes: readonly NodeWithLogs[],
  { resource }: Pick<HistoryOptions, 'resource'>,
): readonly HistoryEntry[] {
  const resources = findResourceIds(nodes, resource);
  const lines = nodes.flatMap(({ node, records, offsetMs }) =>
    records.lines.map((line) => ({ ...line, node, atMs: line.atMs - offsetMs })),
  );
  const fencings = nodes.flatMap(({ records, offsetMs }) =>
    records.fencings.map((event) => ({ ...event, atMs: event.atMs - offsetMs })),
  );
  return findHistoryEntries(parseLoggedEvents(lines, resources, fencings));
}

/** Returns the resource IDs of PostgreSQL and of the virtual IP, from the first node that has a CIB file. */
function findResourceIds(nodes: readonly NodeWithLogs[], wanted: string | undefined): RegionResources {
  const cib = findCibText(nodes);
  if (cib === undefined) throw new OperationalError('no node has a Pacemaker configuration (cib.xml)');
  const { resource, vip } = buildRegionView(parseCib(cib), wanted);
  return { resource, vip: vip?.id };
}

function findCibText(nodes: readonly NodeWithLogs[]): string | undefined {
  return nodes.map(({ records }) => records.cib).find((text) => text !== '');
}
