// The command that installs the health endpoint, and the file that configures where cfha-status.service sends events,
// such as a failover.
import type { Argv } from '../../lib/host/processes/exec.ts';
import { monitoringFile } from '../../lib/pacemaker/status-record.ts';
import { siteStatusUnitName } from '../../lib/pair/site-record.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import { listAgentParameters, type RegionSpec } from '../../region/file/schema.ts';
import { buildWantedFile, type WantedFile } from '../engine/wanted-file.ts';

export const monitoringUnits = ['cfha-serve.service', 'cfha-status.service'];

export const listMonitoringUnits = ({ pair }: RegionSpec): readonly string[] =>
  pair === undefined ? monitoringUnits : ['cfha-serve.service', siteStatusUnitName];

/** Returns the command that installs the HTTP health endpoint (`cfha serve`) and cfha-status.service on a node. */
export function installEndpointArgv(spec: RegionSpec): Argv {
  const { port, allow, tls } = spec.monitoring ?? {};
  const options = {
    port,
    allow: allow?.join(),
    'server-port': spec.postgres.port,
    socket: listAgentParameters(spec)['socketdir'],
    ...(tls && { 'tls-cert': tls.cert, 'tls-key': tls.key, 'tls-client-ca': tls.client_ca }),
  };
  const words = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, String(value)],
  );
  return [executablePath, 'serve', '--install', ...words];
}

/**
 * Returns the settings file of monitoring; none without the key `monitoring`. The file also contains the endpoint's
 * options and the hash of the cfha executable. A new option or executable therefore changes the file, which makes
 * bootstrap restart both monitoring units.
 */
export function listMonitoringFiles(spec: RegionSpec, executableHash: string): WantedFile[] {
  if (spec.monitoring === undefined) return [];
  const content = `${JSON.stringify({ pair: spec.pair?.name, events: spec.monitoring.events, installed: [executableHash, ...installEndpointArgv(spec)] })}\n`;
  return [buildWantedFile({ path: monitoringFile, mode: '0600', description: 'the monitoring settings', content })];
}
