// Builds the shell script that prints the logs of a node for `cfha history`, and parses the output of that script.
import * as z from 'zod';
import type { RecordItem } from '../lib/changes/entry.ts';
import { quoted } from '../lib/host/processes/shell.ts';
import { parseJson } from '../lib/json.ts';
import { statusStateDirectory } from '../lib/pacemaker/status-record.ts';
import { humanDelegate, parseFenceHistory } from '../lib/pacemaker/fencing/history.ts';
import { parseClusterLog, type ClusterLogLine, clusterLogsFunction } from '../lib/pacemaker/cluster-log.ts';
import { loggedEventPatterns, type LoggedEvent } from './signs.ts';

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

/**
 * Returns the shell script that prints a node's logs. The script needs root and changes nothing. `sinceSeconds`: the
 * earliest time to read, in seconds since 1970. The script reads the rotated Pacemaker logs oldest first, so that its
 * `tail` keeps the latest lines. The script reads only root's lines from the journal, because any other user could
 * forge an event by logging with the identifier `cfha`.
 */
export function buildHistoryScript(sinceSeconds: number): string {
  return `${clusterLogsFunction}words=${quoted(loggedEventPatterns.join('|'))}
zone=$(readlink -f /etc/localtime | sed -n 's,.*/zoneinfo/,,p')
echo "@clock $(date +%s.%N) $(date +%z) \${zone:-UTC}"
echo @cib
head -c 4000000 /var/lib/pacemaker/cib/cib.xml 2>/dev/null
echo
echo @fencing
timeout 5 stonith_admin --history='*' --verbose --output-as=xml 2>/dev/null
echo @log
print_cluster_logs ${sinceSeconds} | grep -E "$words" | tail -n 50000
echo @journal
timeout 20 journalctl --quiet --no-pager --output=short-unix --identifier=corosync --identifier=cfha --identifier=cfpgsql --since='@${sinceSeconds}' _UID=0 2>/dev/null |
  grep -E "$words" | tail -n 20000
echo @saved
head -c 16000000 ${savedLinesFile} 2>/dev/null
echo @end
`;
}

/** Parses the output of the script from `buildHistoryScript`; undefined if the output is not complete. */
export function parseNodeRecords(output: string): NodeRecords | undefined {
  const sections =
    /^@clock (\d+\.\d+) ([+-])(\d\d)(\d\d) (\S+)\n@cib\n([^]*?)\n@fencing\n([^]*?)@log\n([^]*?)@journal\n([^]*?)(?:@saved\n(.*\n)?)?@end\n$/.exec(
      output,
    );
  if (sections === null) return undefined;
  const [, seconds, sign, hours, minutes, zone = 'UTC', cib = '', fencing = '', log = '', journal = '', saved] =
    sections;
  const offsetMinutes = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
  const clock = { nowMs: Number(seconds) * 1000, zone, offsetMinutes };
  return {
    cib,
    lines: removeRepeatedLines([...parseSavedLines(saved), ...parseClusterLog(log, clock), ...parseJournal(journal)]),
    fencings: parseFenceHistory({ code: 0, stdout: fencing }).flatMap(
      ({ target, status, endedMs, client, origin, delegate }) =>
        endedMs === undefined
          ? []
          : [
              {
                kind: 'fenced',
                node: target,
                by: delegate === humanDelegate ? delegate : origin,
                client,
                ok: status === 'success',
                atMs: endedMs,
              },
            ],
    ),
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

const parseSavedLines = (text: string | undefined): readonly ClusterLogLine[] =>
  savedLinesSchema.safeParse(parseJson(text)).data ?? [];

export function removeRepeatedLines(lines: readonly ClusterLogLine[]): readonly ClusterLogLine[] {
  return [...new Map(lines.map((line) => [`${line.atMs} ${line.text}`, line])).values()];
}

const excerptSchema = z.object({ node: z.string(), lines: savedLinesSchema });

/** Returns the lines of a node's logs that its watcher has put into the region's record. */
export function listRecordedLines(items: readonly RecordItem[]): readonly z.infer<typeof excerptSchema>[] {
  return items.flatMap((item) => excerptSchema.safeParse(item).data ?? []);
}
