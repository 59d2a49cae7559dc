// Reads global.yaml and finds which site of the pair this host is.
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import type { Problem } from '../../lib/config-file/yaml-file.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { findUser, type User } from '../../lib/host/identity.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { readVoterSecret, parsePairSpec } from './pair-file.ts';
import type { LogLine } from '../rules/facts.ts';
import type { OptionalAction } from '../../meta/automatic/actions.ts';
import { findOtherSite, siteNames, type SiteName } from './site-name.ts';
import { listSiteHosts, type SiteHost } from './site-hosts.ts';
import type { PairSpec } from './schema.ts';

/** The context of a command on one of the two sites: the configuration, the site's name, the service user and a log. */
export type Site = {
  readonly spec: PairSpec;
  readonly secret: string | undefined;
  readonly site: SiteName;
  readonly user: User;
  readonly exec: Exec;
  readonly log: (line: LogLine) => void;
  /** Path of the lock file, which tests set; undefined selects the default path. */
  readonly lock?: string;
};

/**
 * The configuration as read on one host of the pair. `site` is undefined on a host that is no site, such as a witness.
 */
export type PairHost = {
  readonly spec: PairSpec;
  readonly secret: string | undefined;
  readonly site: SiteName | undefined;
};

/**
 * Reads global.yaml, and finds which site this host is: first by the host's addresses, then by its name. Reads
 * `witnesses.secret.file` only if `readsSecret` is true, because the service user, who archives WAL, is not allowed to
 * read the secret.
 */
export function readHostConfig(
  file: string,
  { readsSecret }: { readsSecret: boolean },
): PairHost | { problems: readonly Problem[] } {
  const read = readSmallFile(file);
  if ('problem' in read)
    return { problems: [{ path: 'the file', given: `"${file}", which ${read.problem}`, expected: 'a global.yaml' }] };
  const spec = parsePairSpec(read.text);
  if ('problems' in spec) return spec;
  if (!readsSecret) return { spec: spec.spec, secret: undefined, site: findOwnSite(spec.spec) };
  const secret = readVoterSecret(spec.spec, dirname(file));
  return 'problems' in secret ? secret : { spec: spec.spec, secret: secret.secret, site: findOwnSite(spec.spec) };
}

export function findOwnSite(spec: Pick<PairSpec, SiteName>): SiteName | undefined {
  const has = (matches: (host: SiteHost) => boolean) =>
    siteNames.find((site) => listSiteHosts(spec[site]).some(matches));
  return has(hasOwnAddress) ?? has(matchesLocalHostname);
}

const hasOwnAddress = ({ address }: SiteHost): boolean => isOwnAddress(address);
const matchesLocalHostname = ({ host }: SiteHost): boolean => host === hostname().toLowerCase();

/** Returns the name and address of this host: the site's own, or those of this node of a region. */
export function findOwnHost({ spec, site }: Readonly<{ spec: Pick<PairSpec, SiteName>; site: SiteName }>): SiteHost {
  const { nodes = [] } = spec[site];
  return nodes.find(hasOwnAddress) ?? nodes.find(matchesLocalHostname) ?? spec[site];
}

export const isTurnedOffAt = ({ spec }: Pick<Site, 'spec'>, name: OptionalAction): boolean =>
  spec.turn_off?.includes(name) === true;

/** Returns the other nodes of this host's region; none for a single server. */
export function listPeerNodes(site: Pick<Site, 'spec' | 'site'>): readonly SiteHost[] {
  const own = findOwnHost(site);
  return site.spec[site.site].nodes?.filter((node) => node !== own) ?? [];
}

/** Returns the address at which this host's voter listens; undefined if the host does not belong to the pair. */
export function findOwnVoterAddress({ spec, site }: PairHost): string | undefined {
  return site === undefined ? spec.witnesses?.hosts.find(isOwnAddress) : findOwnHost({ spec, site }).address;
}

/** Returns the user that runs PostgreSQL. Throws `OperationalError` if the user does not exist. */
export async function findServiceUser(spec: PairSpec, exec: Exec): Promise<User> {
  const user = await findUser(spec.postgres.user, exec);
  if (user === undefined)
    throw new OperationalError(
      `the user ${spec.postgres.user} does not exist on this host: correct postgres.user in global.yaml`,
    );
  return user;
}

export function getOtherSiteSpec({ spec, site }: Pick<Site, 'spec' | 'site'>): PairSpec['first'] {
  return spec[findOtherSite(site)];
}
