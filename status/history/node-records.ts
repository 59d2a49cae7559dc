// Reads the logs of a node for `cfha history`. Only programs of the system run there, so this also works on a node whose
// disks have no room for a copy of cfha.
import * as z from 'zod';
import type { RecordItem } from '../../lib/changes/entry.ts';
import type { ReadOutput } from '../../lib/host/hosts.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import { pipelineArgv } from '../../lib/host/processes/shell.ts';
import { parseJson } from '../../lib/json.ts';
import { statusStateDirectory } from '../../lib/pacemaker/status-record.ts';
import { humanDelegate, parseFenceHistory } from '../../lib/pacemaker/fencing/history.ts';
import { parseClusterLog, type ClusterLogLine, listClusterLogs } from '../../lib/pacemaker/cluster-log.ts';
import { loggedEventPatterns, type LoggedEvent } from './signs.ts';
import { savedCibFile } from '../../lib/pacemaker/cib/file.ts';

/**
 * The file in which cfha-status.service saves log lines for a year, because log rotation deletes the original logs
 * sooner.
 */
export const savedLinesFile = `${statusStateDirectory}/history.json`;

/** The CIB, the log lines and the fencing history of one node. All times come from that node's clock. */
export type NodeRecords = {
  /** The content of the node's cib.xml. */
  readonly cib: string;
  readonly lines: readonly ClusterLogLine[];
  readonly fencings: readonly Extract<LoggedEvent, { readonly kind: 'fenced' }>[];
};

/** What the programs on a node have printed. `time`: seconds since 1970, and the offset from UTC. */
export type NodeOutputs = Readonly<
  Record<'time' | 'zoneFile' | 'cib' | 'fencing' | 'log' | 'journal' | 'saved', string>
>;

const maxLogLines = 50_000;
const maxJournalLines = 20_000;

/** Needs root, and changes nothing. `sinceSeconds`: the earliest time to read, in seconds since 1970. */
export async function readNodeRecords(read: ReadOutput, sinceSeconds: number): Promise<NodeRecords> {
  const fenceHistory: Argv = ['timeout', '5', 'stonith_admin', '--history=*', '--verbose', '--output-as=xml'];
  const identifiers = ['corosync', 'cfha', 'cfpgsql'].map((name) => `--identifier=${name}`);
  // Only root's lines count, because any other user could forge an event by logging with the identifier `cfha`.
  const matches = [...identifiers, `--since=@${sinceSeconds}`, '_UID=0'];
  const journal: Argv = ['timeout', '20', 'journalctl', '--quiet', '--no-pager', '--output=short-unix', ...matches];
  return parseNodeRecords({
    time: await read(['date', '+%s.%N %z']),
    zoneFile: await read(['readlink', '-f', '/etc/localtime']),
    cib: await read(['head', '-c', '4000000', savedCibFile]),
    fencing: await read(fenceHistory),
    log: await readLogEvents(read, sinceSeconds),
    journal: await read(selectEventsArgv(journal, maxJournalLines)),
    saved: await read(['head', '-c', '16000000', savedLinesFile]),
  });
}

/** A power loss can leave zero bytes in a log, after which grep prints no more lines without `-a`. */
const selectEventsArgv = (print: Argv, most: number): Argv =>
  pipelineArgv(print, ['grep', '-aE', loggedEventPatterns.join('|')], ['tail', '-n', String(most)]);

/** Returns the latest events of all Pacemaker logs, the oldest first. */
async function readLogEvents(read: ReadOutput, sinceSeconds: number): Promise<string> {
  let text = '';
  for (const print of await listClusterLogs(read, sinceSeconds)) {
    const room = maxLogLines + 1 - text.split('\n').length;
    if (room > 0) text = (await read(selectEventsArgv(print, room))) + text;
  }
  return text;
}

/** Throws `OperationalError` if the node's time is missing. */
export function parseNodeRecords({ time, zoneFile, cib, fencing, log, journal, saved }: NodeOutputs): NodeRecords {
  const [, seconds, sign, hours, minutes] = /^(\d+\.\d+) ([+-])(\d\d)(\d\d)$/m.exec(time) ?? [];
  if (seconds === undefined) throw new OperationalError('date has printed no time');
  const zone = /.*\/zoneinfo\/(\S+)/.exec(zoneFile)?.[1] ?? 'UTC';
  const offsetMinutes = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
  const clock = { nowMs: Number(seconds) * 1000, zone, offsetMinutes };
  return {
    cib,
    lines: removeRepeatedLines([...parseSavedLines(saved), ...parseClusterLog(log, clock), ...parseJournal(journal)]),
    fencings: parseFenceHistory({ code: 0, stdout: fencing }).flatMap((event) => {
      const { target: node, status, endedMs: atMs, client, origin, delegate } = event;
      if (atMs === undefined) return [];
      const by = delegate === humanDelegate ? delegate : origin;
      return [{ kind: 'fenced', node, by, client, ok: status === 'success', atMs }];
    }),
  };
}

/** Parses journal lines such as `1798117209.198099 db2 corosync[44]:   [KNET  ] text`. */
function parseJournal(text: string): readonly ClusterLogLine[] {
  return text.split('\n').flatMap((line) => {
    const [, seconds, program = '', message] = /^(\d+\.\d+) \S+ ([\w-]+)(?:\[\d+\])?: +(.*)$/.exec(line) ?? [];
    return message === undefined ? [] : [{ atMs: Number(seconds) * 1000, program, text: message }];
  });
}

const savedLinesSchema = z.array(
  z.object({ atMs: z.number().min(0).max(8e15), program: z.string(), text: z.string() }),
);

const parseSavedLines = (text: string): readonly ClusterLogLine[] =>
  savedLinesSchema.safeParse(parseJson(text)).data ?? [];

export function removeRepeatedLines(lines: readonly ClusterLogLine[]): readonly ClusterLogLine[] {
  return [...new Map(lines.map((line) => [`${line.atMs} ${line.text}`, line])).values()];
}

const excerptSchema = z.object({ node: z.string(), lines: savedLinesSchema });

/** Returns the lines of a node's logs that its watcher has put into the region's record. */
export function listRecordedLines(items: readonly RecordItem[]): readonly z.infer<typeof excerptSchema>[] {
  return items.flatMap((item) => excerptSchema.safeParse(item).data ?? []);
}
