// Removes the cluster and cfha from the nodes. Files are removed by name, because an administrator may keep others in
// the same folders.
import { recordFolder } from '../../../lib/changes/marks.ts';
import { compressionRecordFile } from '../../../meta/wal/archive.ts';
import { watcherStateDirectory } from '../../../meta/watcher.ts';
import {
  agentAliasPath,
  agentPath,
  adoptionFolder,
  executablePath,
  firewallScriptPath,
  logrotatePath,
  routesUnitPath,
} from '../../../region/inventory/paths.ts';
import { listFenceDevices, listFenceSecretPaths } from '../../../region/inventory/fence-devices.ts';
import { removalFile, type Removal } from '../../../bootstrap/procedure/removal-record.ts';
import { withdrawAccessArgv } from '../../../region/repository/repository.ts';
import { jobSettingsFile } from '../../../lib/jobs/settings.ts';
import { monitoringFile, statusStateDirectory } from '../../../lib/pacemaker/status-record.ts';
import { poolersFile } from '../../../lib/postgres/client/pooler.ts';
import { findPackaging } from '../../../lib/postgres/packagings.ts';
import { runAsPostgres, runOn, scriptArgv } from '../../region.ts';
import type { AddResult, ReachedRegion } from '../plan.ts';
import { runOnAll } from '../survey.ts';

// The routes stay, because the clients or the archive may need them. pcs ignores its own errors, so its result is
// checked.
const removeClusterScript = `cd /etc/systemd/system || exit
systemctl stop 'cfha-*.timer' 'cfha-*.socket' 'cfha-*.path'
if [ -e /etc/corosync/corosync.conf ] || [ -e /var/lib/pacemaker/cib/cib.xml ]; then pcs cluster destroy </dev/null; fi
if systemctl --quiet is-active corosync pacemaker || [ -e /etc/corosync/corosync.conf ] || [ -e /var/lib/pacemaker/cib/cib.xml ]; then
  echo 'pcs cluster destroy has left the cluster in place' >&2
  exit 1
fi
systemctl --quiet --no-reload disable pcsd.service
# pcsd can hang after SIGTERM, and clients would wait for systemd's timeout.
timeout 10 systemctl stop pcsd.service || { systemctl kill --signal=KILL pcsd.service; systemctl stop pcsd.service; }
systemctl stop 'cfha-*.service'
for unit in cfha-*.service cfha-*.timer cfha-*.socket cfha-*.path; do
  [ "$PWD/$unit" = ${routesUnitPath} ] || rm -rf -- ./*.wants/"$unit" ./*.requires/"$unit" "$unit.d" "$unit"
done
rm -f ./*.service.d/cfha-*.conf
systemctl daemon-reload
systemctl reset-failed 'cfha-*' 'pcsd*'`;

export async function removeCluster(region: ReachedRegion): Promise<void> {
  await runOnAll(region, ['systemctl', 'stop', 'pacemaker']);
  await runOnAll(region, scriptArgv(removeClusterScript));
}

const removeFilesScript = `rm -rf -- "$@" /etc/cfha/fencing*[.-]password /etc/cfha/feed-service.* /etc/cfha/wal.conf ${compressionRecordFile} /var/lib/cfha/cfpgsql ${watcherStateDirectory}
rm -f /var/lib/pcsd/known-hosts /var/lib/pcsd/pcs_users.conf
usermod --password '!' hacluster
if id cfha_health >/dev/null 2>&1; then userdel cfha_health; fi`;

// Prints what is left. The record goes last, and in the same program as the executable, which may be the one that
// continues the removal.
const removeProgramsScript = `if dpkg-query --search ${executablePath} >/dev/null 2>&1 || rpm --query --file ${executablePath} >/dev/null 2>&1; then
  echo 'the package cfha'
else
  rm -f ${agentPath} ${agentAliasPath} ${executablePath}
fi
rm -rf ${recordFolder} || rm -rf ${recordFolder} # the present step may be written meanwhile
rm -f ${removalFile}
for folder in /etc/cfha /var/lib/cfha /usr/lib/ocf/resource.d/cfha; do [ ! -d "$folder" ] || find "$folder" -maxdepth 0 -empty -delete; done
for path in "$@" /etc/cfha/* /var/lib/cfha/*; do [ ! -e "$path" ] || printf '%s\\n' "$path"; done`;

export async function removeCfha(region: ReachedRegion, removal: Removal, addResult: AddResult): Promise<void> {
  const { primary, data, config, agentFolder } = removal;
  const own = `${findPackaging(removal.bindir, removal.version).home}/.cfha`;
  const standbys = region.present.filter((node) => node !== primary);
  const passwords = [`${own}/replication.pgpass`, `${agentFolder}/recovery.conf`];
  const secrets = listFenceDevices(region.spec).flatMap(listFenceSecretPaths);
  const files = [firewallScriptPath, adoptionFolder, jobSettingsFile, monitoringFile, poolersFile, ...secrets];
  await runOnAll(region, scriptArgv(removeFilesScript, ...files));
  await runAsPostgres(region, primary, ['rm', '-f', '--', ...passwords]);
  // A standby's certificate is valid for the clients' address too.
  for (const node of standbys) await runAsPostgres(region, node, ['rm', '-f', '--', ...passwords, `${own}/server.pem`]);
  for (const node of standbys) await runOn(region, node, withdrawAccessArgv());
  addResult(`PostgreSQL cannot start on ${standbys.join(', ')}: the last line of ${config} prevents it.`);
  const kept = [
    data,
    `${own}/server.pem`,
    `${own}/ca.pem`,
    `${agentFolder}/kept`,
    routesUnitPath,
    logrotatePath,
    statusStateDirectory,
    '/var/log/cfha',
  ];
  for (const node of [...standbys, primary])
    addResult(
      `Left on ${node}: ${(await runOn(region, node, scriptArgv(removeProgramsScript, ...kept))).replaceAll('\n', ', ')}.`,
    );
  listCommonRemains(region).forEach((line) => addResult(line));
}

function listCommonRemains({ spec: { postgres, quorum, firewall } }: ReachedRegion): readonly string[] {
  const { directory } = postgres.archive ?? {};
  return [
    'Left on all nodes: the packages of Pacemaker, Corosync and pcs, the lines in /etc/hosts and /etc/fstab, and any SELinux rules.',
    `Left in the database: the role ${postgres.replication.user}, any roles and schemas named cfha*, and their access rules.`,
    ...(directory === undefined
      ? []
      : [`Left in ${directory}: the archive and its backups. Keep a copy of cfha to restore them.`]),
    ...(quorum === undefined ? [] : ['Left on the host of the quorum device: corosync-qnetd.']),
    ...(firewall === undefined
      ? []
      : [`cfha’s firewall rules are gone, so only your own decide who reaches port ${postgres.port}.`]),
  ];
}
