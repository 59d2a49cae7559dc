// The facts that `cfha sites bootstrap` collects: the same facts about each site as about a region's node, and the
// state of the pair on each host.
import { getOwn } from '../../lib/own-property.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../bootstrap/look/facts.ts';
import type { SiteView } from '../status/judge/site-view.ts';

/** The state of the pair on one member, which is a site or a witness. */
export type MemberFacts = {
  /** The content of global.yaml. */
  readonly config: string | undefined;
  /** The addresses of the sites in this host's witness.json; empty if the host has no such file. */
  readonly votesFor: readonly string[];
  /** Undefined if the site is not installed, or its status cannot be read. */
  readonly status: SiteView | undefined;
  /** The last epoch in which this site streamed as a standby; undefined if the site has never saved a state. */
  readonly followedEpoch: number | undefined;
  /** Whether the data directory has standby.signal, and no interrupted pg_rewind has left it inconsistent. */
  readonly startsAsStandby: boolean;
  /** Whether this is a running standby whose primary_conninfo does not verify the primary. */
  readonly streamsUnverified: boolean;
  /** Whether the service user can write in `archive.write`. */
  readonly canArchive: boolean;
  /** The public ssh key with which this site logs in to the other site, in base64. */
  readonly loginKey: string | undefined;
  /** The lines that cfha has added to authorized_keys on this site. */
  readonly authorizedKeys: readonly string[];
};

/**
 * `hosts` describes the two sites. `witnesses` describes the files and units of each witness. `members` covers sites
 * and witnesses.
 */
export type PairFacts = Facts & {
  readonly witnesses: Readonly<Record<string, HostFacts>>;
  readonly members: Readonly<Record<string, MemberFacts>>;
};

/** Returns the facts of sites and witnesses in the form of a region's facts. */
export const mergeSiteAndWitnessFacts = ({ hosts, witnesses }: PairFacts): Facts => ({
  hosts: { ...hosts, ...witnesses },
});

/** Returns all facts of one site or witness. Throws if the host is unknown. */
export function getMember(facts: PairFacts, name: string): HostFacts & MemberFacts {
  const member = getOwn(facts.members, name);
  if (member === undefined) throw new Error(`no facts about ${name}`);
  return { ...getHostFacts(mergeSiteAndWitnessFacts(facts), name), ...member };
}

export const lacksData = ({ data }: HostFacts): boolean => data.state === 'absent' || data.state === 'empty';

/**
 * Whether the pair has had a database. An existing global.yaml proves this too, because bootstrap writes that file only
 * after the first site has its database.
 */
export function isPairBuilt(facts: PairFacts): boolean {
  return Object.keys(facts.hosts)
    .map((name) => getMember(facts, name))
    .some(({ data, config }) => data.state === 'ours' || config !== undefined);
}

export function listPrimaries({ hosts }: Facts): string[] {
  return Object.entries(hosts).flatMap(([name, { server }]) => (server.state === 'primary' ? name : []));
}
