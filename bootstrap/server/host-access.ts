// The pg_hba.conf that a node will have, and PostgreSQL's test of that file together with cfha.conf.
import type { RegionContext } from '../context.ts';
import { buildConfigurationTest } from './configuration-test.ts';
import { serviceUser } from './data-directory.ts';
import type { HostFacts } from '../look/facts.ts';
import type { Command } from '../engine/goal.ts';
import { listAgentParameters } from '../../region/file/schema.ts';
import type { AccessMergeResult } from '../../region/access/access-merge.ts';
import { mergeRegionAccess } from '../../region/access/region-rules.ts';
import { encodeLosslessly } from '../../lib/host/files/lossless-text.ts';
import { formatLimit, limits } from '../../lib/limits.ts';

/** Returns the new content of a host's pg_hba.conf, with the added, removed and remaining lines. */
export function mergeHostAccess(context: RegionContext, host: HostFacts): AccessMergeResult {
  const { spec, layout, passwords, removeForeign = false } = context;
  const { access: text = '', invalidAccess: invalid = [] } = host;
  return mergeRegionAccess(spec, {
    text,
    invalid,
    removeForeign,
    version: layout.version,
    passwords: passwords.access,
  });
}

/** Whether the host's data directory belongs to a region already, or `cfha adopt` is taking it over. */
export function hasRegionData({ adoption }: RegionContext, { data }: HostFacts): boolean {
  return data.state === 'ours' || (adoption === 'adopt' && data.state === 'foreign');
}

/**
 * Returns a problem if bootstrap has read only the beginning of the host's pg_hba.conf, and so cannot judge that file.
 */
export function listAccessSizeProblems(context: RegionContext, host: HostFacts): string[] {
  const isCut = hasRegionData(context, host) && encodeLosslessly(host.access ?? '').length >= limits.accessFile.max;
  return isCut ? [`${context.accessFile.path} must be smaller than ${formatLimit(limits.accessFile)}`] : [];
}

/** Returns the pg_hba.conf that bootstrap leaves on a host. */
export function formatHostAccess(context: RegionContext, host: HostFacts): string {
  return hasRegionData(context, host) ? mergeHostAccess(context, host).text : context.accessFile.content;
}

/** Returns the test of whether PostgreSQL would start on a node with the new cfha.conf and pg_hba.conf. */
export function buildNewFilesTest(context: RegionContext, host: HostFacts, mustPass = false) {
  const { spec, layout, settingsFile } = context;
  const keepsOtherFiles = hasRegionData(context, host) && context.removeForeign !== true;
  const config = host.outerPaths?.config_file ?? `${layout.data}/postgresql.conf`;
  return buildConfigurationTest({
    bindir: layout.bindir,
    user: serviceUser,
    instance: keepsOtherFiles ? { data: layout.data, config } : undefined,
    startOptions: listAgentParameters(spec)['start_opt'],
    newFiles: { settings: settingsFile.content, access: formatHostAccess(context, host) },
    mustPass,
  });
}

/** A goal runs this command on all nodes before it writes to any, so a refused file replaces none. */
export function testNewFilesCommand(context: RegionContext, on: string, host: HostFacts): Command {
  const { argv, input } = buildNewFilesTest(context, host, true);
  return { on, summary: 'let PostgreSQL test the new cfha.conf and pg_hba.conf', run: argv, input };
}
