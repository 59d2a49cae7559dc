// Parses global.yaml, the configuration of a pair of sites, and reads the secret file that global.yaml names.
import { resolveConfiguredPath, readPrivateFile } from '../../lib/host/files/transfer.ts';
import { parseConfigText, type Problem } from '../../lib/config-file/yaml-file.ts';
import { getOwn } from '../../lib/own-property.ts';
import { splitPlugs } from '../../lib/pacemaker/fencing/device.ts';
import { pairSchema, type PairSpec } from './schema.ts';
import { hasRegion } from './site-hosts.ts';
import { siteNames } from './site-name.ts';

export function parsePairSpec(text: string): { spec: PairSpec } | { problems: readonly Problem[] } {
  return parseConfigText(text, pairSchema, (spec) => [
    ...findKeyConflicts(spec),
    ...findFencingConflicts(spec),
    ...findRegionConflicts(spec),
  ]);
}

/**
 * The keys that can contradict each other. `postgres.data` is optional, because a sites file may rely on the
 * distribution's default.
 */
type RelatedKeys = Omit<PairSpec, 'archive' | 'database' | 'postgres' | 'ssh'> & {
  archive?: { write: string } | undefined;
  postgres: { data?: string | undefined };
};

/**
 * Returns a problem for each key of the YAML file whose value contradicts another key, such as one address for both
 * sites.
 */
export function findKeyConflicts({
  first,
  second,
  archive,
  postgres,
  witnesses,
  failover,
}: RelatedKeys): readonly Problem[] {
  const not = (path: string, given: string, other: string): Problem => ({
    path,
    given: `"${given}"`,
    expected: `not ${other}`,
  });
  const inData = archive !== undefined && `${archive.write}/`.startsWith(`${postgres.data ?? '.'}/`);
  return [
    ...(first.host === second.host ? [not('second.host', second.host, 'the host of the first site')] : []),
    ...(first.address === second.address
      ? [not('second.address', second.address, 'the address of the first site')]
      : []),
    ...(witnesses?.hosts ?? []).flatMap((host, index, all) => {
      const path = `witnesses.hosts[${index}]`;
      if (host === first.address || host === second.address)
        return [not(path, host, 'a site: a witness must be on a third host')];
      return all.indexOf(host) === index ? [] : [not(path, host, 'a witness that is listed already')];
    }),
    ...findFailoverConflicts({ failover, witnesses }),
    ...(inData ? [not('archive.write', archive.write, 'in the data directory, which a base backup replaces')] : []),
  ];
}

function findFailoverConflicts({ failover, witnesses }: Pick<PairSpec, 'failover' | 'witnesses'>): readonly Problem[] {
  if (failover.rejoin === true && witnesses === undefined)
    return [{ path: 'failover.rejoin', given: 'true', expected: 'false in a pair without witnesses' }];
  return failover.automatic === false && witnesses !== undefined
    ? [{ path: 'failover.automatic', given: 'false', expected: 'true in a pair with witnesses' }]
    : [];
}

function findFencingConflicts({ fencing, first, second }: PairSpec): readonly Problem[] {
  if (fencing === undefined) return [];
  const machines = [first, second].flatMap(({ host }) => getOwn(fencing.hosts, host) ?? []);
  const plugs = machines.flatMap((machine) => splitPlugs({ attributes: fencing.options }, machine));
  const expected = `a different machine for each of ${first.host} and ${second.host}`;
  return machines.length === 2 && new Set(plugs).size === plugs.length
    ? []
    : [{ path: 'fencing.hosts', given: JSON.stringify(fencing.hosts), expected }];
}

/**
 * Returns the problems of a pair in which a site is a region (a Pacemaker cluster): such a pair needs witnesses, and
 * supports fewer keys.
 */
function findRegionConflicts(spec: PairSpec): readonly Problem[] {
  if (!hasRegion(spec)) return [];
  const { witnesses, archive, fencing } = spec;
  const unsupported = Object.entries({ archive, fencing }).filter(([, value]) => value !== undefined);
  return [
    ...(witnesses === undefined
      ? [{ path: 'witnesses', given: 'nothing', expected: 'witnesses, because a site is a region' }]
      : []),
    ...unsupported.map(([path]) => ({ path, given: 'a mapping', expected: 'no such key, because a site is a region' })),
    ...findRepeatedNodeValues(spec),
  ];
}

/** Returns a problem for each node whose name or address is also that of a site, a witness or an earlier node. */
function findRepeatedNodeValues(spec: PairSpec): readonly Problem[] {
  const taken = siteNames.flatMap((site) => [spec[site].host, spec[site].address]).concat(spec.witnesses?.hosts ?? []);
  const values = siteNames.flatMap((site) =>
    (spec[site].nodes ?? []).flatMap((node, index) =>
      Object.entries(node).map(([name, value]) => ({ path: `${site}.nodes[${index}].${name}`, value })),
    ),
  );
  return values
    .filter(({ value }, index) => taken.includes(value) || values.findIndex((one) => one.value === value) < index)
    .map(({ path, value }) => ({
      path,
      given: `"${value}"`,
      expected: 'a value that no other site, node or witness has',
    }));
}

/**
 * Reads the secret that signs the messages between sites and witnesses, from `witnesses.secret.file`. A relative path
 * starts at `folder`.
 */
export function readVoterSecret(
  { witnesses }: Pick<PairSpec, 'witnesses'>,
  folder: string,
): { secret: string | undefined } | { problems: readonly Problem[] } {
  if (witnesses === undefined) return { secret: undefined };
  const { file } = witnesses.secret;
  const read = readPrivateFile(resolveConfiguredPath(folder, file));
  const secret = 'text' in read ? read.text.trim() : '';
  if (secret.length >= 16) return { secret };
  const because = 'problem' in read ? read.problem : 'has fewer than 16 characters';
  const whole = 'a file with a secret of at least 16 characters, the same on both sites';
  const expected = ('expected' in read ? read.expected : undefined) ?? whole;
  return { problems: [{ path: 'witnesses.secret.file', given: `"${file}", which ${because}`, expected }] };
}
