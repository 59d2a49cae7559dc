// Findings of `cfha adopt` about a running cluster that an administrator has built, and of `cfha adopt --release`.
import { isSameAddress } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import {
  emptyConfiguration,
  listNamedResources,
  type ConfiguredResource,
} from '../../../lib/pacemaker/cib/configuration.ts';
import { getVipAddress, isVirtualIp } from '../../../lib/pacemaker/layout/region-vips.ts';
import { matchesMd5Verifier, matchesVerifier } from '../../../lib/postgres/sql/password-verifier.ts';
import { parameters } from '../../../meta/parameters.ts';
import { buildRegionHealthyGoal } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { listRolePasswords } from '../../database/roles.ts';
import { adoptionFiles } from '../../../region/inventory/paths.ts';
import { listReadersIps, listVirtualIps } from '../../../region/inventory/virtual-ips.ts';
import { findClusterFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { listSharedObstacles } from '../../cluster/cib/constraint-differences.ts';
import { buildDesiredConfiguration } from '../../cluster/cib/desired-configuration.ts';
import { hasScramRule } from '../../database/role-changes.ts';
import { isSameValue } from '../../../lib/pacemaker/cib/values.ts';
import { formatRule, parseAccessFile } from '../../../region/access/access-file.ts';
import { findWeakenedLines } from '../../../region/access/conflicts.ts';
import { listRegionRules } from '../../../region/access/region-rules.ts';
import { mergeHostAccess } from '../../server/host-access.ts';
import { listAgentParameters, usesTls } from '../../../region/file/schema.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';
import { parseConninfoOrEmpty } from '../../../lib/postgres/client/conninfo.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';

/**
 * Returns the findings that block or affect `cfha adopt`, or `cfha adopt --release`, which undoes the adoption.
 * `isBuilt`: whether the nodes run a cluster with the name, the nodes and the PostgreSQL resource of the region file.
 */
export function listAdoptionFindings(context: RegionContext, facts: Facts, isBuilt: boolean): Message[] {
  const { adoption, spec } = context;
  const { postgresql: resource } = spec.cluster.resources;
  if (adoption === undefined) return [];
  const configuration = findClusterFacts(facts)?.configuration ?? emptyConfiguration;
  const found = getOwn(configuration.resources, resource);
  if (!isBuilt || found === undefined) return [{ code: 'ADOPT_NO_CLUSTER', resource }];
  const isAdopted = isOwnAgent(found.agent);
  if (isInMaintenance(configuration)) return [buildMaintenanceModeFinding(resource, isAdopted)];
  if (adoption === 'release') return listSavedConfigurationFindings(context, facts, isAdopted);
  return listAdoptionReadinessFindings(context, facts, found);
}

const isInMaintenance = ({ properties, pausedUntilMs = 0 }: typeof emptyConfiguration): boolean =>
  isSameValue('true', properties['maintenance-mode']) || pausedUntilMs > timeOfDayMs();

function listAdoptionReadinessFindings(context: RegionContext, facts: Facts, found: ConfiguredResource): Message[] {
  return [
    ...listLayoutFindings(context, facts),
    ...listTrustFindings(context, facts, found),
    ...listPasswordFindings(context, facts),
    ...listMd5Findings(context, facts),
    ...listEncryptionFindings(context, found),
    ...listAccessChangeFindings(context, facts),
    ...listLeftoverConstraintNotes(facts),
    ...(isOwnAgent(found.agent) && !hasOuterConfig(context, found) ? [] : listHealthFindings(context, facts)),
    ...(isOwnAgent(found.agent) ? [] : listSyncModeFindings(context)),
  ];
}

/**
 * Returns MAINTENANCE, whose remedy is a `cfha migrate` command. `cfha migrate` normally replaces the resource
 * agent, but here its target is the agent that the resource has already. So the command only completes the Pacemaker
 * probes that an interrupted `cfha adopt` has left unfinished, or prints how to end maintenance mode.
 */
function buildMaintenanceModeFinding(resource: string, isAdopted: boolean): Message {
  return { code: 'MAINTENANCE', command: `cfha migrate ${resource}${isAdopted ? '' : ' --back'} --yes` };
}

/**
 * Returns ADOPT_LAYOUT where the adoption would create a resource a second time, or cannot tie an address to the
 * primary.
 */
function listLayoutFindings({ spec, layout }: RegionContext, facts: Facts): Message[] {
  const found = findClusterFacts(facts)?.configuration ?? emptyConfiguration;
  const { postgresql, clone } = spec.cluster.resources;
  const addresses = listNamedResources(found).filter(isVirtualIp);
  const misnamed = [...listVirtualIps(spec), ...listReadersIps(spec)].flatMap(({ id, address }) =>
    addresses
      .filter((one) => one.id !== id && isSameAddress(getVipAddress(one), address))
      .map((one) => `${address} belongs to the resource ${one.id}, not to ${id}`),
  );
  const notCloned =
    getOwn(found.clones, clone)?.of === postgresql ? [] : [`${clone} is not the clone of ${postgresql}`];
  return [
    ...[...misnamed, ...notCloned].map((because): Message => ({
      code: 'ADOPT_LAYOUT',
      because,
      step: 'use the addresses and the ids in cluster.resources that cfha init --from-cluster writes',
    })),
    ...listSharedObstacles(buildDesiredConfiguration(spec, layout), found).map((id): Message => ({
      code: 'ADOPT_LAYOUT',
      because: `the constraint ${id} contradicts those of a region, and also names other resources`,
      step: 'replace its sets by constraints between two resources each',
    })),
  ];
}

/** The adoption keeps this rule. A change of the running resource instead would restart it, and so fail over. */
const ownHostRule = 'host all all samehost md5';

function asksOwnHostForPassword({ access = '' }: HostFacts): boolean {
  const first = parseAccessFile(access).find(({ rule, marked }) => rule !== undefined && !marked);
  return first !== undefined && formatRule(first) === ownHostRule;
}

/** Returns ADOPT_LAYOUT if the monitor or the standbys may depend on a `trust` line that the adoption removes. */
function listTrustFindings(context: RegionContext, { hosts }: Facts, { attributes }: ConfiguredResource): Message[] {
  const removed = Object.values(hosts).flatMap((host) => mergeHostAccess(context, host).removed);
  if (!removed.some(({ record: { rule } }) => typeof rule === 'object' && rule.method === 'trust')) return [];
  const { pghost = '', repuser = parameters.repuser.default } = attributes;
  const refuse = (who: string, step: string): Message[] => [
    { code: 'ADOPT_LAYOUT', because: `${who}, and the adoption removes the lines with trust from pg_hba.conf`, step },
  ];
  return [
    ...(/^[^/]/.test(pghost) && !Object.values(hosts).every(asksOwnHostForPassword)
      ? refuse(
          `the monitor connects to pghost=${pghost}`,
          `remove pghost from the region file. Give the monitor’s role a password, and write it into ~postgres/.pgpass on each node. Only then make "${ownHostRule}" the first rule of each pg_hba.conf, and reload`,
        )
      : []),
    ...(repuser === context.spec.postgres.replication.user
      ? []
      : refuse(
          `the standbys connect as ${repuser}`,
          `set postgres.replication.user to ${repuser}, which you can change after the adoption`,
        )),
  ];
}

/** Returns REPLICATION_SUPERUSER while a region with that role is built or adopted. */
export function listReplicationRoleNotes({ spec, adoption }: RegionContext, isBuilt: boolean): Message[] {
  const isFirstRun = adoption === 'adopt' || !isBuilt;
  return isFirstRun && spec.postgres.replication.user === serviceUser ? [{ code: 'REPLICATION_SUPERUSER' }] : [];
}

/** `pcs resource move` and `ban` leave constraints with these ids. */
function listLeftoverConstraintNotes(facts: Facts): Message[] {
  const ids = findClusterFacts(facts)?.configuration.constraintIds ?? [];
  return ids.filter((id) => /^cli-(prefer|ban|standby)-/.test(id)).map((id) => ({ code: 'CONSTRAINTS_LEFT', id }));
}

/** Returns ADOPT_TLS if the standbys require TLS now, and the region file has none. */
function listEncryptionFindings({ spec }: RegionContext, { attributes }: ConfiguredResource): Message[] {
  const { sslmode = '' } = parseConninfoOrEmpty(attributes['primary_conninfo_opt']);
  return /^(require|verify-)/.test(sslmode) && !usesTls(spec) ? [{ code: 'ADOPT_TLS', sslmode }] : [];
}

/**
 * Returns a warning for each line of pg_hba.conf that the adoption would remove or override with a less strict rule.
 */
function listAccessChangeFindings(context: RegionContext, { hosts }: Facts): Message[] {
  return Object.entries(hosts).flatMap(([host, found]) => {
    const present = parseAccessFile(found.access ?? '', context.layout.version);
    if (present.some(({ marked }) => marked)) return [];
    const removed = mergeHostAccess(context, found).removed.map((one) => ({
      ...one,
      because: `${one.because}, so it is removed`,
    }));
    return [...removed, ...findWeakenedLines(present, listRegionRules(context.spec, context.passwords.access))].map(
      ({ record, because }): Message => ({
        code: 'ADOPT_ACCESS',
        host,
        line: record.line,
        rule: formatRule(record),
        because,
      }),
    );
  });
}

/**
 * Returns ADOPT_SYNC if commits will wait longer for a lost synchronous standby after the adoption. With the former
 * agent, ocf:heartbeat:pgsql, commits stopped waiting at the next monitor. cfha's agent first makes sure that the lost
 * standby cannot be promoted, unless its parameter `go_alone` is `unproven`.
 */
function listSyncModeFindings({ spec }: RegionContext): Message[] {
  const waits = spec.postgres.replication.mode === 'sync' && listAgentParameters(spec)['go_alone'] !== 'unproven';
  return waits ? [{ code: 'ADOPT_SYNC' }] : [];
}

/** Only a running server tells which files it reads, so their move needs all nodes. */
function hasOuterConfig({ layout }: RegionContext, { attributes: { config } }: ConfiguredResource): boolean {
  return config !== undefined && config.replaceAll(/\/+/g, '/') !== `${layout.data}/postgresql.conf`;
}

/** Returns RELEASE_UNSAVED if the first node lacks the CIB that `cfha adopt` saved, which --release needs. */
function listSavedConfigurationFindings(
  { layout: { first } }: RegionContext,
  facts: Facts,
  isAdopted: boolean,
): Message[] {
  const { former } = adoptionFiles;
  const found = getOwn(facts.hosts, first.name);
  const isUnsaved = found !== undefined && getOwn(found.files, former) === undefined;
  return !isUnsaved || !isAdopted ? [] : [{ code: 'RELEASE_UNSAVED', host: first.name, file: former }];
}

/** A goal needs the facts of all nodes. A node that does not answer has a finding of its own. */
function listHealthFindings(context: RegionContext, facts: Facts): Message[] {
  if (context.spec.nodes.some(({ name }) => !Object.hasOwn(facts.hosts, name))) return [];
  const because = buildRegionHealthyGoal(context).lacks(facts).join('; ');
  return because === '' ? [] : [{ code: 'ADOPT_UNHEALTHY', because }];
}

/**
 * Returns ADOPT_PASSWORD for each role whose password on the server differs from the region file. `cfha adopt` would
 * change the password and lock out the role's clients. A role without a password gets one.
 */
function listPasswordFindings({ spec, passwords }: RegionContext, facts: Facts): Message[] {
  const stored = Object.values(facts.hosts).flatMap(({ server }) =>
    server.state === 'primary' ? [server.roles] : [],
  )[0];
  return Object.entries(listRolePasswords(spec, passwords)).flatMap(([role, password]): Message[] => {
    const verifier = getOwn(stored, role) ?? '';
    if (verifier === '' || matchesVerifier(verifier, password) || matchesMd5Verifier(verifier, { role, password }))
      return [];
    return [{ code: 'ADOPT_PASSWORD', role }];
  });
}

/** The region's rules come first in pg_hba.conf, and only the password itself can turn an md5 hash into a verifier. */
function listMd5Findings({ spec, passwords }: RegionContext, { hosts }: Facts): Message[] {
  const known = listRolePasswords(spec, passwords);
  return Object.values(hosts)
    .flatMap(({ server }) => (server.state === 'primary' ? (server.md5Roles ?? []) : []))
    .filter((role) => getOwn(known, role) === undefined && hasScramRule(spec, role))
    .map((role) => ({
      code: 'ADOPT_LAYOUT',
      because: `the role ${role} has an md5 password, which a rule of postgres.access with scram-sha-256 would refuse`,
      step: 'add the role with its password to postgres.roles, or remove that rule: the present lines of pg_hba.conf stay',
    }));
}
