// Removes the cluster and cfha from the nodes, and tells what is left.
import {
  adoptionFolder,
  firewallScriptPath,
  logrotatePath,
  routesUnitPath,
} from '../../../../region/inventory/paths.ts';
import { listFenceDevices, listFenceSecretPaths } from '../../../../region/inventory/fence-devices.ts';
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import { withdrawAccessArgv } from '../../../../region/repository/repository.ts';
import { jobSettingsFile } from '../../../../lib/jobs/settings.ts';
import { monitoringFile, statusStateDirectory } from '../../../../lib/pacemaker/status-record.ts';
import { poolersFile } from '../../../../lib/postgres/client/pooler.ts';
import { findPackaging, listPackagings } from '../../../../lib/postgres/packagings.ts';
import { callOn, runAsPostgres, runOn } from '../../region.ts';
import type { AddResult, ReachedRegion } from '../plan.ts';
import { callOnAll, runOnAll } from '../survey.ts';
import { removeClusterCall, removeFilesCall, removeProgramsCall } from './node-cleanup.ts';
import { endPositionFile } from '../../../../lib/node/follower/record.ts';

export async function removeCluster(region: ReachedRegion): Promise<void> {
  await runOnAll(region, ['systemctl', 'stop', 'pacemaker']);
  await callOnAll(region, removeClusterCall, {});
}

async function removeRootFiles(region: ReachedRegion): Promise<void> {
  const secrets = listFenceDevices(region.spec).flatMap(listFenceSecretPaths);
  const files = [
    firewallScriptPath,
    adoptionFolder,
    jobSettingsFile,
    monitoringFile,
    poolersFile,
    endPositionFile,
    ...secrets,
  ];
  await callOnAll(region, removeFilesCall, { files });
}

/** For a cluster that has never run PostgreSQL. */
export async function removeUnusedCfha(region: ReachedRegion, addResult: AddResult): Promise<void> {
  await removeRootFiles(region);
  const secrets = listPackagings('').flatMap(({ home }) => [
    `${home}/.cfha/replication.pgpass`,
    `${home}/.cfha/server.pem`,
  ]);
  for (const node of region.present) {
    await runAsPostgres(region, node, ['rm', '-f', '--', ...secrets]);
    const left = await callOn(region, node, removeProgramsCall, { kept: [routesUnitPath, '/var/log/cfha'] });
    addResult(`Left on ${node}: ${['the packages of Pacemaker, Corosync and pcs', ...left].join(', ')}.`);
  }
}

export async function removeCfha(region: ReachedRegion, removal: Removal, addResult: AddResult): Promise<void> {
  const { primary, data, config, agentFolder } = removal;
  const own = `${findPackaging(removal.bindir, removal.version).home}/.cfha`;
  const standbys = region.present.filter((node) => node !== primary);
  const passwords = [`${own}/replication.pgpass`, `${agentFolder}/recovery.conf`];
  await removeRootFiles(region);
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
    addResult(`Left on ${node}: ${(await callOn(region, node, removeProgramsCall, { kept })).join(', ')}.`);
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
