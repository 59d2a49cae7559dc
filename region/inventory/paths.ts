// Paths of the files that cfha bootstrap writes on the nodes.
import { executablePath } from '../../meta/executable-path.ts';
import { buildAdoptionCibPaths } from '../../lib/pacemaker/cib/migration.ts';
import { listFenceDevices, listFenceSecretPaths } from './fence-devices.ts';
import type { RegionSpec } from '../file/schema.ts';
import { monitoringFile } from '../../lib/pacemaker/status-record.ts';
import { pacemakerDropInPath } from '../../lib/pacemaker/drop-in.ts';

export { savedCibFile } from '../../lib/pacemaker/cib/file.ts';

/** The paths that depend on the node's distribution. node-layout.ts finds them. */
type NodePaths = Readonly<Record<'data' | 'home' | 'passfile', string>>;

export { executablePath };
/** The resource agent that Pacemaker calls: a script that starts cfha. */
export const agentPath = '/usr/lib/ocf/resource.d/custom/cfpgsql';
/** The agent's second name, ocf:cfha:pgsql: a script that starts the script at `agentPath`. */
export const agentAliasPath = '/usr/lib/ocf/resource.d/cfha/pgsql';
/** The script that opens and closes the region's ports in the firewall. */
export const firewallScriptPath = '/etc/cfha/firewall';
export const firewallUnit = 'cfha-firewall.service';
export const firewallUnitPath = `/etc/systemd/system/${firewallUnit}`;
export const fenceDirectoryDropInPath = '/etc/systemd/system/pacemaker.service.d/cfha-fence-agents.conf';
export const joinDelayDropInPath = '/etc/systemd/system/corosync.service.d/cfha-join-delay.conf';
/** The file that marks a node which `cfha bootstrap --remove` has taken out of service. */
export const removalMarkerPath = '/etc/cfha/removed';
/** The script that adds a node's static routes. */
export const routesScriptPath = '/etc/cfha/routes';
export const routesUnit = 'cfha-routes.service';
export const routesUnitPath = `/etc/systemd/system/${routesUnit}`;
/** The logrotate configuration for PostgreSQL's log. */
export const logrotatePath = '/etc/logrotate.d/cfha-postgresql';
/** The directory of PostgreSQL's log with `postgres.log.group`. */
export const groupLogDirectory = '/var/log/cfha-postgresql';
/**
 * The directory in which the first node keeps Pacemaker's configuration from before and after `cfha adopt`.
 * `cfha adopt --release` restores the former configuration from there. The files can contain passwords.
 */
export const adoptionFolder = '/etc/cfha/adoption';
export const adoptionFiles = buildAdoptionCibPaths(adoptionFolder);
export const accessFilePath = (layout: NodePaths): string => `${layout.data}/pg_hba.conf`;
export const settingsFilePath = (layout: NodePaths): string => `${layout.data}/cfha.conf`;
/** Returns the path of the CA's certificate on a node. The file exists only in a region with TLS. */
export const authorityFilePath = ({ home }: Pick<NodePaths, 'home'>): string => `${home}/.cfha/ca.pem`;
/**
 * Returns the path of the file with the node's certificate and private key. The file exists only in a region with TLS.
 */
export const certificateFilePath = ({ home }: Pick<NodePaths, 'home'>): string => `${home}/.cfha/server.pem`;

/** Returns the files on a node whose content bootstrap compares with the expected content. */
export function listComparedFiles(spec: RegionSpec, layout: NodePaths): string[] {
  return [
    agentPath,
    agentAliasPath,
    ...listFenceDevices(spec).flatMap(listFenceSecretPaths),
    firewallScriptPath,
    firewallUnitPath,
    fenceDirectoryDropInPath,
    pacemakerDropInPath,
    joinDelayDropInPath,
    ...(spec.nodes.some(({ routes }) => routes.length > 0) ? [routesScriptPath, routesUnitPath] : []),
    ...(spec.postgres.log.rotate === 'logrotate' ? [logrotatePath] : []),
    ...(spec.monitoring === undefined ? [] : [monitoringFile]),
    layout.passfile,
    adoptionFiles.former,
    removalMarkerPath,
    authorityFilePath(layout),
    certificateFilePath(layout),
    settingsFilePath(layout),
    accessFilePath(layout),
  ];
}
