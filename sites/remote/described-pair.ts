// What a sites file and a global.yaml both say about a pair: enough to log in to its hosts. No password or secret is
// read.
import { dirname, resolve } from 'node:path';
import { addApplicationKeys } from '../../region/file/application-keys.ts';
import { readOrPrintProblems } from '../../region/file/file-without-passwords.ts';
import { listSchemaProblems, parseYaml } from '../../lib/config-file/yaml-file.ts';
import { resolveSshFiles } from '../../lib/host/connections.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { Problem } from '../../lib/config-file/yaml-file.ts';
import { sitesFileSchema, type SitesFileKeys } from '../bootstrap/schema.ts';
import { findKeyConflicts, parsePairSpec } from '../config/pair-file.ts';
import type { PairSpec } from '../config/schema.ts';
import { listSiteHosts, type SiteHost } from '../config/site-hosts.ts';
import { configFile, siteNames, type SiteName } from '../config/site-name.ts';
import { findOwnSite } from '../config/site.ts';
import { findPairFileKind } from './file-kind.ts';

/** The paths in `ssh` are absolute. `keys`: undefined for a global.yaml. */
export type DescribedPair = Pick<PairSpec, 'first' | 'second' | 'witnesses' | 'ssh'> &
  Readonly<{ file: string; name: string; keys: SitesFileKeys | undefined }>;

/** Prints the problems of an invalid file, and returns undefined then. */
export function readDescribedPair(file: string, output: Output): DescribedPair | undefined {
  const parse = findPairFileKind(file) === 'sites file' ? parseSitesKeys : parsePairSpec;
  const spec = readOrPrintProblems<{ spec: SitesFileKeys | PairSpec }>(file, output, parse)?.spec;
  if (spec === undefined) return undefined;
  const { first, second, witnesses } = spec;
  const keys = 'pair' in spec ? spec : undefined;
  const ssh = resolveSshFiles(spec.ssh, dirname(resolve(file)));
  return { file, name: keys?.pair ?? `${first.host}+${second.host}`, first, second, witnesses, ssh, keys };
}

export function parseSitesKeys(text: string): { spec: SitesFileKeys } | { problems: readonly Problem[] } {
  const parsed = parseYaml(text, sitesFileSchema);
  if ('problems' in parsed) return parsed;
  const result = sitesFileSchema.safeParse(addApplicationKeys(parsed.value));
  const problems = result.success ? findKeyConflicts(result.data) : listSchemaProblems(result, parsed.value);
  return result.success && problems.length === 0 ? { spec: result.data } : { problems: parsed.placed(problems) };
}

export type PairServer = SiteHost & Readonly<{ site: SiteName }>;

/**
 * Returns the hosts that run PostgreSQL. `name` selects one host, or all nodes of a region; an unknown name throws
 * `OperationalError`.
 */
export function listPairServers(pair: DescribedPair, name?: string): readonly PairServer[] {
  const all = siteNames.flatMap((site) => listSiteHosts(pair[site]).map((host) => ({ ...host, site })));
  if (name === undefined) return all;
  const named = all.filter(({ host, site }) => isSameNode(host, name) || isSameNode(pair[site].host, name));
  if (named.length > 0) return named;
  throw new OperationalError(
    `the pair ${pair.name} has no site "${name}": its sites are ${pair.first.host} and ${pair.second.host}`,
  );
}

/** Returns the site of this host, if the pair is described by this host's own global.yaml. */
export function findOwnPairSite(pair: DescribedPair): SiteName | undefined {
  return resolve(pair.file) === configFile ? findOwnSite(pair) : undefined;
}
