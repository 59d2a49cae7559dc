// The script that prints a node's status, configuration and logs for `cfha report`. The script changes nothing. The
// script also prints the node's secrets, but only so that cfha can mask them in the collected files.
import { groupLogDirectory } from '../region/inventory/paths.ts';
import { ownerShellFunctions } from '../lib/host/files/owner-script.ts';
import { formatAssignments } from '../lib/host/processes/shell.ts';
import { clusterLogsFunction } from '../lib/pacemaker/cluster-log.ts';
import { parseConninfoOrEmpty } from '../lib/postgres/client/conninfo.ts';
import { parameters } from '../meta/parameters.ts';
import type { HistoryEntry } from '../history/entry.ts';
import type { CibFacts } from '../status/facts/cib-facts.ts';
import { createScriptVariables } from '../verify/static/node-script.ts';
import { repositoryFiles } from '../region/repository/repository.ts';

export const statusFileNames = { text: 'status.txt', json: 'status.json' } as const;

/** A span of time, in ms since 1970. */
export type TimeSpan = { readonly sinceMs: number; readonly untilMs: number };

/**
 * The time ranges for which `cfha report` collects logs. `failure` is the time around the last failure, and `now` is
 * the time just before the report.
 */
export type LogSpans = Readonly<Partial<Record<'failure' | 'now', TimeSpan>>>;

const minuteMs = 60_000;
const failureKinds: readonly HistoryEntry['kind'][] = ['failover', 'restart', 'fencing', 'refusal'];

/**
 * Returns two time ranges: around the last failure, and the last half hour. If there was no failure, returns the last
 * two hours.
 */
export function selectLogSpans(entries: readonly HistoryEntry[], nowMs: number): LogSpans {
  const failure = entries.findLast(({ kind }) => failureKinds.includes(kind));
  if (failure === undefined) return { now: { sinceMs: nowMs - 120 * minuteMs, untilMs: nowMs } };
  const endMs = failure.phases.at(-1)?.atMs ?? failure.atMs;
  const around = { sinceMs: failure.atMs - 10 * minuteMs, untilMs: Math.min(nowMs, endMs + 10 * minuteMs) };
  return { failure: around, now: { sinceMs: nowMs - 30 * minuteMs, untilMs: nowMs } };
}

/**
 * Selects lines of pacemaker.log by their time, such as `Dec 24 13:00:09.123`. These timestamps have no year, so a
 * range across New Year has `since` > `until`.
 */
const selectLogLinesAwk = `{
  key = sprintf("%02d%02d%s", (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3, $2, $3)
  if (since <= until ? key >= since && key <= until : key >= since || key <= until) print
}`;

/**
 * Filters the lines of ps. Only the cluster's own programs keep their arguments, because any other program may have
 * secrets there.
 */
const omitForeignArgumentsAwk = `{
  program = $4; sub(".*/", "", program)
  if (program ~ /^(cfha|cfpgsql|corosync(-[a-z]+)?|pacemaker(d|-[a-z]+)|postgres|postmaster|sbd):?$/) print $0
  else print $1, $2, $3, $4
}`;

/** Prints the last 1 MB of PostgreSQL's newest log file. The script runs as the service user, who owns these files. */
const tailServerLogScript = `for file in "$1" "$2"/log/* /var/log/postgresql/*.log ${groupLogDirectory}/*.log; do [ -f "$file" ] && echo "$file"; done |
  xargs -r -d '\\n' ls -t | head -n 1 | xargs -r -d '\\n' tail -c 1000000`;

const bundleScript = `${clusterLogsFunction}
most=4000000
take() (
  printf 'file %s ' "$1"
  shift
  "$@" 2>&1 </dev/null | tail -c "$most" | base64 -w0
  echo
)
secret() { [ -f "$1" ] && echo "secret $(head -c 20000 "$1" | base64 -w0)"; }
cluster_log() {
  from=$(date -d "@$1" '+%m%d%H:%M:%S') to=$(date -d "@$2" '+%m%d%H:%M:%S')
  print_cluster_logs "$1" | awk -v "since=$from" -v "until=$to" "$select"
}
journal() {
  # shellcheck disable=SC2086 # several words
  timeout 30 journalctl --quiet --no-pager --since="@$1" --until="@$2" $units
}
versions() {
  cat /etc/os-release; uname -a; cfha --version; pacemakerd --version; corosync -v
  as_user "$user" "$bindir/postgres" --version
}
machine() { uptime; free -m; df -h; ip address; ip route; timeout 5 timedatectl; ps -eww -o pid,user,etime,args | awk "$processes"; }
for file in /etc/cfha/*password* /etc/cfha/*secret* /root/.pgpass; do secret "$file"; done
for option in cipher-pass s3-key-secret; do
  [ ! -f ${repositoryFiles.config} ] || echo "secret $(head -c 20000 ${repositoryFiles.config} | sed -n "s/^repo1-$option=//p" | base64 -w0)"
done
for file in "$passfile" "$(getent passwd "$user" | cut -d : -f 6)/.pgpass"; do
  [ -z "$file" ] || echo "secret $(as_user "$user" timeout 5 head -c 20000 "$file" 2>/dev/null | base64 -w0)"
done
take ${statusFileNames.text} timeout 20 cfha status
take ${statusFileNames.json} timeout 20 cfha status --json
take explain.txt timeout 20 cfha explain
take facts.json timeout 20 cfha explain --facts
take cluster.txt timeout 10 crm_mon -Afr -1
take cib.xml timeout 10 cibadmin --query
take fencing.txt timeout 10 stonith_admin --history='*' --verbose
take corosync.txt timeout 10 sh -c 'corosync-cfgtool -s; corosync-quorumtool'
take corosync.conf cat /etc/corosync/corosync.conf
take versions.txt versions
take machine.txt machine
for file in postgresql.conf pg_hba.conf; do
  take "$file" as_user "$user" timeout 5 head -c "$most" "\${config%/*}/$file"
done
take postgresql.auto.conf as_user "$user" timeout 5 head -c "$most" "$pgdata/postgresql.auto.conf"
take server.log as_user "$user" timeout 20 sh -c "$log" log "$logfile" "$pgdata"
for span in $spans; do
  name=\${span%%:*} since=\${span#*:}; until=\${since#*:}; since=\${since%:*}
  take "pacemaker-$name.log" cluster_log "$since" "$until"
  take "journal-$name.log" journal "$since" "$until"
done
echo end
`;

const journalUnits = ['corosync', 'pacemaker', 'pcsd', 'cfha-*', 'postgresql@*'];

export function createBundleScript(cib: CibFacts, spans: LogSpans): string {
  const { logfile = parameters.logfile.default } = cib.postgres.attributes;
  const { bindir = '', user = '', pgdata = '', config = '' } = createScriptVariables(cib);
  const { passfile = '' } = parseConninfoOrEmpty(cib.postgres.attributes['primary_conninfo_opt']);
  const seconds = (ms: number) => Math.floor(ms / 1000);
  return `${formatAssignments({
    bindir,
    user,
    pgdata,
    config,
    passfile,
    logfile,
    select: selectLogLinesAwk,
    processes: omitForeignArgumentsAwk,
    log: tailServerLogScript,
    units: journalUnits.map((unit) => `--unit=${unit}`).join(' '),
    spans: Object.entries(spans)
      .map(([name, { sinceMs, untilMs }]) => `${name}:${seconds(sinceMs)}:${seconds(untilMs)}`)
      .join(' '),
  })}${ownerShellFunctions}${bundleScript}`;
}
