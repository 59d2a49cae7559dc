// The script that collects a node's facts in one round trip. The script changes nothing. node-facts.ts parses its
// output.
import { formatUnitQuery, resolveNameScript } from '../../bootstrap/survey/common-facts.ts';
import { tryPortCommand } from '../../lib/host/network/port-script.ts';
import { layoutFunctions } from '../../lib/postgres/data/layout-script.ts';
import { expandRestoreCommand } from '../../lib/postgres/wal/restore-command.ts';
import { agentPath, executablePath } from '../../region/inventory/paths.ts';
import { findStartersScript, starterVariables } from '../../bootstrap/look/postgres-starters.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { quoteConninfoValue } from '../../lib/postgres/client/conninfo.ts';
import { listSupportedPackagings } from '../../lib/postgres/packagings.ts';
import { agentFilePattern } from '../../meta/agent-names.ts';
import type { ParameterName } from '../../meta/parameters.ts';
import { watcherName } from '../../meta/watcher.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { createLoginVariables, loginShellFunction } from './login-test.ts';
import { agentSettings, checkedSettings } from './setting-names.ts';
import { readBindir, readParameter } from '../../status/facts/cib-queries.ts';
import { weakPasswordsQuery } from './passwords-query.ts';
import { collationQuery, collationScript, platformScript, tablespaceStateScript } from './scripts/platform-script.ts';
import { archiveStallSql } from '../../lib/postgres/server/archiver.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { calculatePowerQuerySeconds, formatPowerQueries } from './scripts/power-script.ts';
import { isOwnAgent } from '../../meta/agent-names.ts';
import { configValuesFunction } from '../../lib/postgres/settings/config-scripts.ts';
import { feedServiceFiles } from '../../meta/feed/service.ts';

const packagedPostgresUnits = [...new Set(listSupportedPackagings().map(({ unit }) => unit))];

/**
 * Selects one JSON object with the settings and the replication state of a server. node-facts.ts parses it into
 * `ServerFacts`.
 */
export const serverFactsQuery = `SELECT json_build_object(
  'standby', pg_is_in_recovery(),
  'settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN (${checkedSettings.map((name) => `'${name}'`).join(', ')})),
  'pending', (SELECT coalesce(json_agg(name), '[]') FROM pg_settings WHERE pending_restart),
  'errors', (SELECT coalesce(json_agg(sourcefile || ':' || sourceline || ' ' || coalesce(name, '') || ': ' || error), '[]') FROM pg_file_settings WHERE error IS NOT NULL AND error NOT LIKE '%could not be applied'),
  'outranking', (SELECT coalesce(json_agg(name || ' in ' || sourcefile || ' line ' || sourceline), '[]')
    FROM (SELECT *, max(seqno) OVER (PARTITION BY name) AS last FROM pg_file_settings WHERE name IN (${agentSettings.map((name) => `'${name}'`).join(', ')})) f
    WHERE seqno = last AND setting NOT IN ('', '0') AND sourcefile !~ '${agentFilePattern}'),
  'paused', CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END,
  'behind', CASE WHEN pg_is_in_recovery() THEN pg_wal_lsn_diff(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) END,
  'streaming', (SELECT count(*) > 0 FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  'bytes', (SELECT sum(pg_database_size(oid)) FROM pg_database),
  'system', (SELECT system_identifier::text FROM pg_control_system()),
  'timeline', (SELECT CASE WHEN pg_is_in_recovery() THEN coalesce((SELECT received_tli FROM pg_stat_wal_receiver), timeline_id) ELSE ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int END FROM pg_control_checkpoint()),
  'checksums', (SELECT data_page_checksum_version > 0 FROM pg_control_init()),
  'slots', (SELECT coalesce(json_agg(json_build_object('name', slot_name, 'active', active, 'walStatus', coalesce(wal_status, ''), 'synced', coalesce((to_jsonb(s)->>'synced')::bool, false))), '[]') FROM pg_replication_slots s WHERE NOT temporary),
  'tablespaces', (SELECT coalesce(json_agg(place), '[]') FROM (SELECT pg_tablespace_location(oid) AS place FROM pg_tablespace) s WHERE place LIKE '/%'),
  'passwords', (${weakPasswordsQuery}),
  'archiver', (SELECT json_build_object('last', coalesce(last_archived_wal, ''), 'failed', failed_count, 'stalledSeconds', ${archiveStallSql},
    'failing', coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false)) FROM pg_stat_archiver));
`;

/** Selects the path of the server's TLS certificate, if TLS is on. */
const certificatePathQuery = `SELECT CASE WHEN setting LIKE '/%' THEN setting ELSE current_setting('data_directory') || '/' || setting END
  FROM pg_settings WHERE name = 'ssl_cert_file' AND current_setting('ssl') = 'on';
`;

// Finds environment files that only pg_ctlcluster reads. The script runs as the service user, who owns these files.
const findEnvironmentFilesScript = `${configValuesFunction}for file in "\${1%/*}/environment" /etc/postgresql/*/*/environment; do
  [ -f "$file" ] || continue
  [ "\${file%/*}" = "\${1%/*}" ] || head -c 16777216 -- "\${file%/*}/postgresql.conf" | config_values data_directory | grep -qxF "data_directory $2" || continue
  grep -D skip -qs '^[[:space:]]*[^#[:space:]]' "$file" && echo "environment $file"
done`;

const nodeFactsScript = `${loginShellFunction}
postgres() { as_user "$user" "$@"; }
own=$(crm_node --name 2>/dev/null)
echo "before $(date +%s%N)"
# Under each of its names, cfha's agent consists of the launcher and the executable, so the hash covers both.
[ -e "$agent" ] && echo "agent $(cat "$agent" "$launcher" "$executable" 2>/dev/null | sha256sum | cut -d ' ' -f 1)"
[ -x "$executable" ] && echo "version cfha $("$executable" --version 2>/dev/null | tr '\\n' ' ')"
echo "version pacemaker $(pacemakerd --version 2>/dev/null | sed -n 's/^Pacemaker //p')"
echo "version corosync $(corosync -v 2>/dev/null | sed -n "s/.*version '\\([^']*\\)'.*/\\1/p")"
echo "version postgres $(postgres "$bindir/postgres" --version 2>/dev/null | sed 's/^postgres (PostgreSQL) //')"
echo "corosync-hash $(sha256sum </etc/corosync/corosync.conf | cut -d ' ' -f 1)"
echo "corosync-conf $(base64 -w0 /etc/corosync/corosync.conf)"
corosync-cmapctl 2>/dev/null | sed -n 's/^\\(\\(runtime\\.\\(config\\.totem\\|votequorum\\)\\|totem\\|quorum\\)\\.[A-Za-z0-9_.]*\\) ([a-z0-9]*) = \\(.*\\)$/cmap \\1 \\4/p'
corosync-cfgtool -s 2>/dev/null | sed -n 's/^[[:space:]]*nodeid:[[:space:]]*\\([0-9]*\\):[[:space:]]*\\(.*\\)$/link \\1 \\2/p' | grep -v localhost
${formatUnitQuery(`corosync.service pacemaker.service pcsd.service ${packagedPostgresUnits.join(' ')} 2>/dev/null`)} | grep -v 'enabled *$'
echo "synchronised $(timedatectl show -p NTPSynchronized --value 2>/dev/null)"
[ "$(systemctl show -p UnitFileState --value cfha-serve.service 2>/dev/null)" = enabled ] && echo "health-user $(systemctl show -p User --value cfha-serve.service)"
if systemctl is-active --quiet ${watcherName} 2>/dev/null; then
  case $(systemctl show -p ExecStart ${watcherName}) in *--report-only*) echo 'watcher report-only' ;; *) echo 'watcher full' ;; esac
fi
if [ -e ${feedServiceFiles.feed} ]; then
  echo "feed-age $(($(date +%s) - $(stat -c %Y ${feedServiceFiles.state} 2>/dev/null || echo 0)))"
  sed 's/^/feed-state /' ${feedServiceFiles.state} 2>/dev/null
fi
systemctl is-active --quiet sbd.service 2>/dev/null && echo 'sbd yes'
echo "container $(systemd-detect-virt -c 2>/dev/null)"
[ -e "$tmpdir/PGSQL.lock" ] && echo 'lock yes'
ip -o addr show | sed -n 's/^[0-9]*: *\\([^ ]*\\) *inet6\\{0,1\\} \\([0-9a-f.:/]*\\).*/address \\1 \\2/p'
[ "$(stat -L -c %d "$pgdata/pg_wal" 2>/dev/null)" = "$(stat -c %d /)" ] && echo 'wal-on-root yes'
obstacle=$(
${layoutFunctions}require_replaceable "$pgdata" 2>&1
) || echo "copy-obstacle \${obstacle%%. *}"
most=$(awk '$1 == "SYS_UID_MAX" { print $2 }' /etc/login.defs 2>/dev/null)
removed=$(busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager RemoveIPC 2>/dev/null)
echo "ipc $(id -u "$user") \${most:-999} \${removed#b }"
postgres timeout 20 sh -c "$environment" environment "$config" "$pgdata" 2>/dev/null | grep '^environment /' | sort -u
ip -o link show | sed -n 's/^[0-9]*: *\\([^:@]*\\).*link\\/ether \\([0-9a-f:]*\\).*/mac \\1 \\2/p'
for name in $nodes; do ${resolveNameScript}; done
for place in "data $pgdata" "WAL $pgdata/pg_wal"; do
  set -- "\${place%% *}" "\${place#* }"
  df -B1 --output=avail,size "$(readlink -f "$2")" 2>/dev/null | sed -n "2s/^ *\\([0-9]*\\) *\\([0-9]*\\).*/disk $1 \\1 \\2/p"
done
for name in $nodes; do
  [ "$name" = "$own" ] && continue
  if timeout 5 ${tryPortCommand} "$name" "$port" 2>/dev/null; then echo "port $name yes"; else echo "port $name no connection to TCP port $port"; fi
  said=$(try_login "$name") &&
    echo "login $name yes" || echo "login $name $(printf '%s' "$said" | tr '\\n' ' ')"
done
if command -v openssl >/dev/null; then
  certificates=$(printf '%s' "$certificate" | feed_user "$user" timeout 10 env "$options" "$bindir/psql" -XAtq \${socket:+-h "$socket"} -p "$port" -d postgres -f - 2>/dev/null | head -n 1 | head -c 1000)
  for file in /var/lib/pcsd/pcsd.crt "$certificates"; do
    [ -n "$file" ] || continue
    # The server names the path of its certificate, so the file is read as the service user, not as root.
    end=$(as_owner "$file" "$user" timeout 5 openssl x509 -noout -enddate -in "$file" 2>/dev/null </dev/null | cut -d= -f2) && [ -n "$end" ] &&
      echo "certificate $(( ($(date -d "$end" +%s) - $(date +%s)) / 86400 )) $file"
  done
fi
${platformScript}${findStartersScript}
pid=$(postgres timeout 5 head -c 20 "$pgdata/postmaster.pid" 2>/dev/null | head -n 1)
if [ -n "$pid" ] && [ -e "/proc/$pid" ]; then
${collationScript}
  answer=$(printf '%s' "$question" | feed_user "$user" timeout 20 env "$options" "$bindir/psql" -XAtq -v ON_ERROR_STOP=1 \${socket:+-h "$socket"} -p "$port" -d postgres -f - 2>/dev/null | head -c 1048576)
  [ -n "$answer" ] && echo "server $(printf '%s' "$answer" | base64 -w0)"
fi
`;

// The service user, not root, creates and removes the temporary directory and runs restore_command. The command may
// have a secret, so it is not an argument.
const walRestoreTestScript = `
said=$(printf '%s' "$restore" | feed_user "$user" timeout 60 sh -c "$restoring" restoring 2>&1 | tail -n 1)
case $said in
"restored") echo "restored $wal yes" ;;
*) echo "restored $wal restore_command did not restore $wal: $said" ;;
esac
echo end
`;

const restoreIntoTempDirScript = `place=$(mktemp -d) && cd "$place" || exit 1
(eval "$(cat)")
if [ -s "$place/restored" ]; then said=restored; else said=; fi
cd / && rm -rf -- "$place"
[ -z "$said" ] || echo "$said"`;

/** Returns the shell variables of the node script. A parameter that is not set has the agent's default. */
export function createScriptVariables(cib: CibFacts): Readonly<Record<string, string>> {
  const read = (name: ParameterName) => readParameter(cib.postgres, name);
  const [, provider = '', type = ''] = cib.postgres.agent.split(':');
  const { socketdir } = cib.postgres.attributes;
  return {
    agent: `/usr/lib/ocf/resource.d/${provider}/${type}`,
    ...(isOwnAgent(cib.postgres.agent)
      ? { launcher: agentPath, executable: executablePath }
      : { launcher: '/dev/null', executable: '/dev/null' }),
    bindir: readBindir(cib),
    user: read('pgdba'),
    pgdata: read('pgdata'),
    tmpdir: read('tmpdir'),
    config: read('config').replace('$pgdata', () => read('pgdata')),
    port: read('pgport'),
    socket: socketdir ?? '',
    nodes: cib.view.nodes.map(({ name }) => name).join(' '),
    ...createLoginVariables(
      `user=${quoteConninfoValue(read('repuser'))} port=${read('pgport')} ${read('primary_conninfo_opt')}`,
    ),
    options: formatPgOptionsAssignment({ default_transaction_read_only: undefined }), // not overridden: the query reads this setting
    certificate: certificatePathQuery,
    environment: findEnvironmentFilesScript,
    ...starterVariables,
    question: serverFactsQuery,
    collations: collationQuery,
  };
}

/**
 * Returns the script that prints a node's facts. The script also queries each fence device for the power status of
 * every node.
 */
export function createNodeScript(cib: CibFacts): string {
  return `${formatAssignments(createScriptVariables(cib))}${ownerShellFunctions}${nodeFactsScript}${formatPowerQueries(cib.view.fenceSetup)}echo end\n`;
}

/**
 * Returns the time limit of the node's script, in seconds. The limit includes each query of a fence device. Otherwise a
 * device that hangs would be reported as a node that does not answer.
 */
export function calculateNodeScriptSeconds(cib: CibFacts): number {
  return 120 + calculatePowerQuerySeconds(cib.view.fenceSetup);
}

/** Returns the script that restores a WAL segment into a temporary directory, as a standby would. */
export function createWalRestoreTestScript(cib: CibFacts, restore: string, wal: string): string {
  const command = expandRestoreCommand(restore, wal, 'restored');
  return `${formatAssignments({ user: createScriptVariables(cib)['user'] ?? '', restore: command, restoring: restoreIntoTempDirScript, wal })}${ownerShellFunctions}${walRestoreTestScript}`;
}

/** Returns the script that reads the state of the tablespace directories. */
export function createTablespacesScript(cib: CibFacts, directories: readonly string[]): string {
  const { user = '', pgdata = '' } = createScriptVariables(cib);
  return `${formatAssignments({ user, pgdata, directories: directories.join('\n') })}${tablespaceStateScript}`;
}

/** Prints only the node's time: a short script has a short round trip, which keeps the measurement error small. */
export const clockScript = 'echo "clock $(date +%s%N)"\necho end\n';
