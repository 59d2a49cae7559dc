// Parses a sites file, and derives from it the two descriptions that a run needs: global.yaml, and a region of two
// servers. The region is the input for the code that is shared with `cfha bootstrap`.
import { join } from 'node:path';
import { formatYaml } from '../../lib/config-file/yaml/writer.ts';
import { authorityFilePath, executablePath } from '../../region/inventory/paths.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { addApplicationKeys } from '../../region/file/application-keys.ts';
import { toMapping } from '../../region/file/consistency/untyped-values.ts';
import { completeRegionFile, type RegionFile } from '../../region/file/region-file.ts';
import { regionFileSchema, usesTls, type RegionSpec } from '../../region/file/schema.ts';
import { fencingSchema } from '../../region/file/schema/fencing.ts';
import { listSchemaProblems, parseYaml, type Problem } from '../../lib/config-file/yaml-file.ts';
import type { SshSettings } from '../../lib/host/ssh/ssh.ts';
import { secretInput, type SecretInput } from '../../lib/host/secrets/secret-input.ts';
import { findKeyConflicts, readVoterSecret } from '../config/pair-file.ts';
import type { PairSpec } from '../config/schema.ts';
import { siteNames } from '../config/site-name.ts';
import { passfilePath, serviceName, siteKeyPath, voterSecretPath } from './paths.ts';
import { findUnsupportedKeys, sitesFileSchema, type SitesFileKeys } from './schema.ts';
import { readCertificates } from '../../region/certificates/certificate-files.ts';
import { findConsistencyProblems } from '../../region/file/consistency.ts';

/**
 * A pair, described as a region of two nodes so that the goals of `cfha bootstrap` can be reused. `keys`: the parsed
 * sites file.
 */
export type PairRegionSpec = RegionSpec & { readonly keys: SitesFileKeys };
/**
 * A parsed sites file with its secrets. `secret`: the content of `witnesses.secret.file`; undefined without witnesses.
 * `content`: the keys as the file has them. `gainsTls`: whether the file gives TLS to a pair that runs without.
 */
export type SitesFile = RegionFile<PairRegionSpec> &
  Readonly<{ secret: string | undefined; content: unknown; gainsTls?: boolean }>;

type Problems = { readonly problems: readonly Problem[] };

/**
 * Parses a sites file and reads its secrets. Returns all problems if there are any. Relative paths start at `folder`.
 */
export function parseSitesFile(text: string, folder: string, here: SecretInput = secretInput): SitesFile | Problems {
  const parsed = parseYaml(text, sitesFileSchema);
  if ('problems' in parsed) return parsed;
  const result = sitesFileSchema.transform(deriveRegionSpec).safeParse(addApplicationKeys(parsed.value));
  const unsupported = findUnsupportedKeys(parsed.value);
  const invalid = listSchemaProblems(result, parsed.value);
  const isOtherKey = ({ path }: Problem) => !unsupported.some((one) => one.path === path);
  if (unsupported.length > 0) return { problems: parsed.placed([...unsupported, ...invalid.filter(isOtherKey)]) };
  const { secret, problems } = readSecretAndFindConflicts(result.data, folder);
  const placed = (all: readonly Problem[]) => parsed.placed(all.map(convertToSiteKey));
  const asRegion = { value: addNodes(parsed.value), placed };
  const read = completeRegionFile(asRegion, result, { folder, here, problems: [...invalid, ...problems] });
  return 'problems' in read ? read : { ...read, secret, content: parsed.value };
}

/** Returns the file with more keys, which name no further secret. */
export function replaceSitesContent(file: SitesFile, content: unknown): SitesFile | Problems {
  const result = sitesFileSchema.transform(deriveRegionSpec).safeParse(addApplicationKeys(content));
  const problems = [...listSchemaProblems(result, content), ...findConsistencyProblems(addNodes(content))];
  if (!result.success || problems.length > 0) return { problems: file.parsed.placed(problems) };
  return { ...file, content, spec: result.data, certificates: readCertificates(result.data, file.folder) };
}

/**
 * Returns the file with the sites as the key `nodes`, where the checks of a region look for routes and certificates.
 * `findUnsupportedKeys` checks `backup`.
 */
function addNodes(file: unknown): unknown {
  const top = toMapping(file);
  const nodes = siteNames.map((site) => toMapping(top[site])).map(({ routes, tls }) => ({ routes, tls }));
  return { ...top, nodes, backup: undefined };
}

/** Replaces `nodes[0]` and `nodes[1]` in a problem with `first` and `second`, the keys that the sites file has. */
function convertToSiteKey({ path, given, expected }: Problem): Problem {
  const convert = (text: string) => text.replaceAll('nodes[0]', 'first').replaceAll('nodes[1]', 'second');
  return { path: convert(path), given: convert(given), expected: convert(expected) };
}

/**
 * Reads `witnesses.secret.file`. Returns that secret, and the problems: an unusable secret file, or YAML keys that
 * contradict each other.
 */
function readSecretAndFindConflicts(
  spec: PairRegionSpec | undefined,
  folder: string,
): Problems & { secret?: string | undefined } {
  if (spec === undefined) return { problems: [] };
  const read = readVoterSecret(spec.keys, folder);
  const conflicts = [...findKeyConflicts(spec.keys), ...findMountConflicts(spec.keys)];
  return 'problems' in read ? { problems: [...conflicts, ...read.problems] } : { ...read, problems: conflicts };
}

/**
 * Returns a problem if one of `archive.write` and `archive.read` contains the other, because a mount would then hide an
 * archive.
 */
function findMountConflicts({ archive, first, second }: SitesFileKeys): readonly Problem[] {
  if (archive?.read === undefined || (first.mounts ?? second.mounts) === undefined) return [];
  const contains = (outer: string, inner: string): boolean => join(inner, '/').startsWith(join(outer, '/'));
  const expected = 'a directory that neither contains archive.write nor is in it, because a site has mounts';
  return contains(archive.write, archive.read) || contains(archive.read, archive.write)
    ? [{ path: 'archive.read', given: `"${archive.read}"`, expected }]
    : [];
}

/** A site without a mirror reads only its own archive. */
const completeArchive = ({ archive }: SitesFileKeys): PairSpec['archive'] =>
  archive && { write: archive.write, read: archive.read ?? archive.write, days: archive.days };

function deriveRegionSpec(keys: SitesFileKeys): PairRegionSpec {
  const { pair, witnesses, ssh, packages, tls, firewall, storage, postgres, accept } = keys;
  const { backup, monitoring, maintenance } = keys;
  const archive = completeArchive(keys);
  const command = `${executablePath} sites archive-wal %p %f`;
  const archiving = archive === undefined ? {} : { archive_mode: 'on', archive_command: command };
  const sites = siteNames.map((site) => keys[site]);
  const mounts = Object.fromEntries(sites.map((site) => [site.host, site.mounts]));
  return {
    ...regionFileSchema.pick({ cluster: true, agent: true, verify: true }).parse({}),
    // The name of a real region cannot contain a dot. So with this suffix, `cfha bootstrap` never mistakes the data
    // directory of a pair for that of a region.
    region: `${pair}.pair`,
    pair: { name: pair, witnesses, archives: archive && { write: archive.write, read: archive.read, mounts } },
    nodes: sites.map(({ host, ...site }) => ({ name: host, ...site })),
    fencing: { ...fencingSchema.parse({}), devices: [] },
    postgres: { ...postgres, settings: { ...postgres.settings, ...archiving } },
    ssh,
    packages,
    tls,
    firewall,
    storage,
    accept,
    backup,
    monitoring,
    maintenance,
    keys,
  };
}

/** Returns the first line of global.yaml. Bootstrap replaces only a global.yaml that starts with this line. */
export const formatConfigHeader = ({ pair }: SitesFileKeys): string =>
  `# Written by cfha sites bootstrap for the pair ${pair}: change the sites file, not this one.\n`;

/**
 * Returns the content of global.yaml for both sites. The key `fencing` is left out, because only the power-cut tests of
 * `cfha verify` use it.
 */
export function formatPairConfig(spec: PairRegionSpec, layout: NodeLayout): string {
  const { first, second, postgres, failover, gate, failback, witnesses, ssh, site_login: login } = spec.keys;
  const config: Record<Exclude<keyof PairSpec, 'fencing'>, unknown> = {
    first: { host: first.host, address: first.address },
    second: { host: second.host, address: second.address },
    database: {
      name: postgres.database.name,
      user: postgres.database.owner,
      replication_user: postgres.replication.user,
      passfile: passfilePath(layout),
      ca: usesTls(spec) ? authorityFilePath(layout) : undefined,
    } satisfies Partial<PairSpec['database']>,
    postgres: { programs: layout.bindir, data: layout.data, port: postgres.port, service: serviceName },
    ssh: {
      user: ssh.user,
      port: ssh.port,
      identity: login === 'create' ? siteKeyPath : undefined,
      known_hosts: undefined, // that file is on the administrator's host
    } satisfies Record<keyof SshSettings, unknown>,
    witnesses: witnesses && { ...witnesses, secret: { file: voterSecretPath } },
    failover,
    archive: completeArchive(spec.keys),
    gate,
    failback,
    turn_off: spec.keys.turn_off,
  };
  return formatConfigHeader(spec.keys) + formatYaml(config);
}
