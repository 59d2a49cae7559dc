// Creates the shell script that prints a host's current files, units, data directory and cluster state. Bootstrap
// compares that output with each desired state (goal). The script changes nothing, and runs again after the commands of
// each goal.
import { isNoPauseSql } from '../../lib/postgres/summarizer/pause-line.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { agentFilePattern } from '../../meta/agent-names.ts';
import { compressionNoteName, compressionRecordFile } from '../../meta/wal/archive.ts';
import {
  archiveFilePaths,
  findWalArchive,
  listArchiveConfigFiles,
  listArchivePrograms,
  pruneTimerUnit,
} from '../files/wal-archive.ts';
import { serviceUser } from '../files/data-directory.ts';
import { formatLabelsScript } from '../files/selinux.ts';
import { logDirectoryScript } from '../files/server-log.ts';
import { formatLacksRewindGrantsSql, listDatabases, listRoles, publicPasswords } from '../files/roles.ts';
import { formatUnitQuery, resolveNameScript } from '../survey/common-facts.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { formatDeviceVoteScript } from './fencing/device-vote.ts';
import { dataAndServerFactsScript, fileFactsScript, serviceUserFactsPrograms } from './owner-files-script.ts';
import { certificateFilePath, executablePath, listComparedFiles } from '../../region/inventory/paths.ts';
import { formatSbdFactsScript, sbdSettingsPath, sbdUnit } from '../files/sbd.ts';
import { formatStorageAndRoutesScript } from '../files/storage.ts';
import {
  listAgentParameters,
  listClientHostNames,
  listHostsToResolve,
  usesTls,
  type RegionSpec,
} from '../../region/file/schema.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { standbyLimitNames } from '../../lib/postgres/settings/standby-limits.ts';
import { healthRole } from '../../lib/postgres/server/health-role.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { monitoringUnits } from '../files/monitoring.ts';
import { jobFilePaths, jobs } from '../files/jobs.ts';
import { formatWalVolumeScript } from '../wal-volume/scripts.ts';
import { findRepository, repositoryFiles } from '../../region/repository/repository.ts';
import { formatRepositoryFactsScript } from '../repository/state.ts';
import { formatServerUseSql } from '../setting-changes/server-use.ts';

const clusterUnits = `pcsd.service corosync.service pacemaker.service corosync-qdevice.service ${sbdUnit} cfha-routes.service cfha-firewall.service`;
const optionalUnits = [...monitoringUnits, ...jobs.map(({ unit }) => unit)];
const longRunningServices = optionalUnits.filter((unit) => unit.endsWith('.service'));

// Prints the hash, mode and owner of the installed cfha. The shell variable `known` has the size, modification time,
// inode and hash of the executable from the previous run of the script. With `known` the script hashes the executable
// (117 MB) again only after a change.
export const executableFactsScript = `if [ -f "$executable" ]; then
  stat=$(stat -c '%s:%Y:%i' "$executable")
  case $known in
  "$stat="*) hash=\${known#*=} ;;
  *) hash=$(sha256sum <"$executable" | cut -d ' ' -f 1) ;;
  esac
  echo "known $stat=$hash"
  printf 'file %s %s %s\\n' "$hash" "$(stat -c '0%a %U' "$executable")" "$executable"
fi
`;

/** Prints whether an archive has a backup. `archive`: a shell variable, with its dollar sign. */
export const formatBackupFactScript = (
  archive: string,
): string => `[ -n "${archive}" ] && as_user "$user" timeout 20 sh -c 'set -- "$1"/backups/[0-9]*/backup.json; [ -f "$1" ]' backups "${archive}" && echo 'backup yes'
`;

/** The main part of the script that prints a host's state. `formatHostFactsScript` defines its shell variables. */
const hostFactsProgram = `
${fileFactsScript}${executableFactsScript}for name in $names; do ${resolveNameScript}; done
ip -o addr show | sed -n 's/.* inet6\\{0,1\\} \\([0-9a-f.:]*\\).*/address \\1/p'
# shellcheck disable=SC2086
${formatUnitQuery(`${clusterUnits} ${optionalUnits.join(' ')} "$unit" $timer`)}
for service in ${longRunningServices.join(' ')}; do
  [ "$(readlink "/proc/$(systemctl show -p MainPID --value "$service")/exe")" = "$executable (deleted)" ] && echo "outdated $service"
done
[ -x /etc/cfha/firewall ] && /etc/cfha/firewall check >/dev/null 2>&1 && echo 'firewall yes'
[ -e /etc/corosync/corosync.conf ] && echo "corosync $(base64 -w0 /etc/corosync/corosync.conf)"
if [ -e /var/lib/pcsd/known-hosts ]; then
  tr -d '\\n' </var/lib/pcsd/known-hosts | grep -o '"[A-Za-z0-9_.-]*": *{' | sed 's/"\\(.*\\)".*/authenticated \\1/'
fi

${logDirectoryScript}${dataAndServerFactsScript}[ -n "$archive" ] && echo "archive $(as_user "$user" timeout 20 head -c 65536 "$archive/cfha-archive.json" 2>/dev/null | base64 -w0)"
${formatBackupFactScript('$archive')}[ -n "$archive" ] && echo "compressed-wal $(as_user "$user" timeout 20 sh -c 'if [ -e "$1/${compressionNoteName}" ]; then echo present; elif [ -r "$1/cfha-archive.json" ]; then echo absent; fi' note "$archive")"
[ -z "$programs" ] || printf '%s\\n' "$programs" | while IFS= read -r program; do
  as_user "$user" test -x "$program" && echo "runs $program"
done
systemctl -q is-active pacemaker && echo "cib $(timeout 20 cibadmin --query 2>/dev/null | base64 -w0)"
`;

/**
 * Returns the SQL that reads a running server's facts: recovery state, pending settings, files changed since the last
 * reload, roles and databases. The query ignores the files that the resource agent writes and reloads itself.
 *
 * pg_file_settings shows the same error for a wrong value and for a change that needs a restart. The query tells the
 * two apart by pg_settings.pending_restart. A session sees that flag only after it has read pg_file_settings, which is
 * the purpose of the DO block.
 *
 * The resource agent starts a standby with the primary's limits (such as max_connections) on the command line. These
 * values stay in effect after a promotion, so they count as waiting for a restart if the configuration files have other
 * values. Other settings on the command line never count as waiting, because the agent passes the same values at the
 * next start.
 *
 * A line of pg_hba.conf counts as valid if pg_hba_file_rules shows its type, even with an error. For example, a
 * `hostssl` line has both a type and an error while `ssl` is off.
 */
export function formatServerFactsSql(spec: RegionSpec): string {
  const roles = [...listRoles(spec).map(({ name }) => name), healthRole, ...publicPasswords.keys()]
    .map((name) => `'${name}'`)
    .join(', ');
  const options = parseServerOptions(listAgentParameters(spec)['start_opt'] ?? '', 'start_opt');
  const limits = standbyLimitNames.filter((name) => options[name] === undefined).join(',');
  return `DO $$ BEGIN PERFORM FROM pg_file_settings; END $$;
SELECT json_build_object(
  'standby', pg_is_in_recovery(),
  'invalid', (SELECT json_agg(json_build_object('line', line_number, 'error', error)) FROM pg_hba_file_rules l
              WHERE error IS NOT NULL AND type IS NULL AND coalesce(to_jsonb(l)->>'file_name', '') IN ('', current_setting('hba_file'))),
  'pending', (SELECT json_agg(json_build_object('name', name, 'now', current_setting(name), 'next', coalesce(written, boot_val),
      'isKept', source = 'command line') ORDER BY name)
    FROM pg_settings LEFT JOIN (
      SELECT DISTINCT ON (lower(name)) lower(name) AS of, setting AS written FROM pg_file_settings ORDER BY lower(name), seqno DESC) f ON of = lower(name)
    WHERE CASE source WHEN 'command line' THEN name = ANY ('{${limits}}') AND setting <> coalesce(written, boot_val) ELSE pending_restart END),
  'lines', (SELECT json_agg(json_build_object('file', sourcefile, 'line', sourceline, 'name', lower(coalesce(name, '')), 'value', coalesce(setting, ''),
      'error', coalesce(refusal, ''), 'last', seqno > coalesce((SELECT max(seqno) FROM pg_file_settings WHERE sourcefile LIKE '%/cfha.conf'), 0)) ORDER BY seqno)
    FROM pg_file_settings LEFT JOIN (SELECT lower(name) AS of, context = 'postmaster' AND pending_restart AS waits FROM pg_settings) s ON of = lower(name),
      LATERAL (SELECT CASE WHEN error <> 'setting could not be applied' OR NOT waits THEN error END AS refusal) r
    WHERE sourcefile !~ '${agentFilePattern}' AND ${isNoPauseSql} AND (sourcefile NOT LIKE '%/cfha.conf' OR refusal IS NOT NULL)),
  'use', ${formatServerUseSql(true)},
  'unloaded', (SELECT json_agg(file ORDER BY file) FROM (
      SELECT sourcefile AS file FROM pg_file_settings UNION SELECT current_setting('config_file') UNION SELECT current_setting('hba_file')
      UNION SELECT setting FROM pg_settings WHERE name IN ('ssl_cert_file', 'ssl_key_file', 'ssl_ca_file') AND setting <> '' AND current_setting('ssl') = 'on') f
    WHERE file !~ '${agentFilePattern}' AND (pg_stat_file(file, true)).modification > pg_conf_load_time()),
  'roles', (SELECT json_object_agg(rolname, coalesce(rolpassword, '')) FROM pg_authid
            WHERE rolname IN (${roles})),
  'attributes', (SELECT json_object_agg(rolname, array_remove(ARRAY[CASE WHEN rolcanlogin THEN 'login' END,
                   CASE WHEN rolcreatedb THEN 'createdb' END, CASE WHEN rolcreaterole THEN 'createrole' END,
                   CASE WHEN rolreplication THEN 'replication' END, CASE WHEN rolsuper THEN 'superuser' END,
                   CASE WHEN rolvaliduntil < now() + interval '30 days' THEN 'expires' END,
                   CASE WHEN NOT has_function_privilege(a.oid, 'pg_ls_archive_statusdir()', 'execute') THEN 'no archive status' END,
                   CASE WHEN ${formatLacksRewindGrantsSql('a.oid')} THEN 'no rewind' END, 'connections ' || rolconnlimit], NULL)
                   || ARRAY(SELECT 'member of ' || pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = a.oid))
                 FROM pg_authid a WHERE rolname IN (${roles})),
  'locales', (SELECT json_object_agg(datname, json_build_object('encoding', pg_encoding_to_char(encoding), 'locale', datcollate))
              FROM pg_database),
  'databases', (SELECT json_object_agg(datname, pg_get_userbyid(datdba)) FROM pg_database));
`;
}

function listArchiveVariables(spec: RegionSpec) {
  const archive = findWalArchive(spec);
  const [directory, timer] = archive?.by === 'cfha' ? [archive.directory, pruneTimerUnit] : ['', ''];
  return { archive: directory, timer, programs: listArchivePrograms(spec).join('\n') };
}

function listExtensionVariables(spec: RegionSpec, { version }: NodeLayout) {
  const all = listDatabases(spec).filter(({ extensions }) => extensions.length > 0);
  return {
    extended: all.map(({ name }) => name).join(' '),
    extensions: [...new Set(all.flatMap(({ extensions }) => extensions))].join(' '),
    version: String(version),
  };
}

function listConnectionVariables(spec: RegionSpec) {
  const socket = listAgentParameters(spec)['socketdir'] ?? '';
  return {
    port: String(spec.postgres.port),
    socket,
    vip: spec.vip?.address ?? '',
    repuser: spec.postgres.replication.user,
  };
}

/**
 * Returns the script that prints the current state of one host. `known`: the executable's hash, as the previous run of
 * the script printed it on this host. `functions`: the shell functions of owner-script.ts; empty if the caller's script
 * has defined them already.
 */
export function formatHostFactsScript(
  spec: RegionSpec,
  layout: NodeLayout,
  { name = layout.first.name, known = '', functions = ownerShellFunctions } = {},
): string {
  const archiveFiles =
    findRepository(spec) === undefined
      ? new Set([...listArchiveConfigFiles(spec, layout).map(({ path }) => path), compressionRecordFile])
      : [...archiveFilePaths, ...Object.values(repositoryFiles)];
  const variables = {
    files: [...listComparedFiles(spec, layout), ...archiveFiles, ...jobFilePaths, sbdSettingsPath(layout)].join('\n'),
    ...listArchiveVariables(spec),
    ...listExtensionVariables(spec, layout),
    executable: executablePath,
    known,
    names: [...new Set([...listHostsToResolve(spec).map(({ name }) => name), ...listClientHostNames(spec)])].join(' '),
    unit: layout.unit,
    data: layout.data,
    bindir: layout.bindir,
    ...listConnectionVariables(spec),
    user: serviceUser,
    ...serviceUserFactsPrograms,
    certificate: usesTls(spec) ? certificateFilePath(layout) : '',
    options: formatPgOptionsAssignment(),
    question: formatServerFactsSql(spec),
  };
  return `${formatAssignments(variables)}${functions}${hostFactsProgram}${formatStorageAndRoutesScript(spec, layout, name)}${formatWalVolumeScript(spec, layout)}${formatRepositoryFactsScript(spec)}${formatSbdFactsScript(spec, layout)}${formatLabelsScript(spec, layout, name)}${formatDeviceVoteScript(spec)}echo end\n`;
}
