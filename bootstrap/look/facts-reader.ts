// Turns the answer of the look (call.ts) into the facts of a host, and parses the texts that other programs wrote.
import { parseCluster } from '../../lib/pacemaker/cib/state.ts';
import { children, type Element } from '../../lib/pacemaker/cib/element.ts';
import {
  findLastExitReason,
  findLeftFailure,
  findLastOperationTime,
  isMonitored,
  listOperations,
  type OperationTime,
} from '../../lib/pacemaker/cib/operations.ts';
import { parseCib } from '../../lib/pacemaker/cib/sections.ts';
import { parseCibConfiguration } from '../../lib/pacemaker/cib/configuration.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import type { InvalidLine } from '../../region/access/access-merge.ts';
import { parseDeviceVote } from '../cluster/corosync/device-vote.ts';
import { hideQuotedPiece } from '../server/configuration-test.ts';
import { parseRepositoryState } from '../backup/repository/state.ts';
import type { HostFacts, ServerFacts } from './facts.ts';
import type { LookAnswer } from './call.ts';
import type { PostgresAnswer } from './service-user.ts';

/** `resource`: the id of PostgreSQL's resource. */
export function toHostFacts(answer: LookAnswer, resource: string): HostFacts {
  const { files, units, outdatedServices, postgres, cib } = answer;
  const { data, access, server, extensions = {}, vipAnswers = false, runnablePrograms = [] } = postgres;
  return {
    files,
    units,
    outdatedServices,
    ...toNodeFacts(answer),
    data,
    access,
    outerPaths: postgres.outerPaths,
    server: parseServerFacts(server),
    ...parseSettingsState(server),
    extensions,
    vipAnswers,
    runnablePrograms,
    ...toArchiveFacts(postgres),
    cluster: parseClusterFacts(cib, resource),
  };
}

const ofWitness: NonNullable<LookAnswer['node']> = {
  names: {},
  addresses: [],
  authenticated: [],
  firewall: false,
  missingExtensions: [],
};

function toNodeFacts({ node = ofWitness, postgres: { walVolume: ofOwner = [] } }: LookAnswer) {
  const { corosync = '', deviceVote, walVolume, ...plain } = node;
  return {
    ...plain,
    corosync: corosync === '' ? undefined : parseCorosyncConf(corosync),
    deviceVote: deviceVote === undefined ? undefined : parseDeviceVote(deviceVote),
    walVolume: walVolume && new Set([...walVolume, ...ofOwner]),
  };
}

function toArchiveFacts({ archive, repository, site }: PostgresAnswer): Partial<HostFacts> {
  return {
    archive: parseArchiveIdentity(archive?.identity),
    ...([archive, site].some((place) => place?.hasBackup) ? { hasBackup: true } : {}),
    repository: repository === undefined ? undefined : parseRepositoryState(repository),
  };
}

/** Fields of the JSON that PostgreSQL returns for the query of `formatServerFactsSql`. */
type ServerAnswer = {
  readonly pending?: HostFacts['pendingRestart'] | null;
  readonly unloaded?: readonly string[] | null;
  readonly lines?: HostFacts['settingLines'] | null;
  readonly invalid?: InvalidLine[] | null;
  readonly use?: HostFacts['replicationUse'];
};

function parseSettingsState(
  json = '',
): Pick<HostFacts, 'pendingRestart' | 'unloadedFiles' | 'settingLines' | 'replicationUse' | 'invalidAccess'> {
  const { pending, unloaded, lines, use, invalid } = JSON.parse(json || '{}') as ServerAnswer;
  return {
    pendingRestart: pending ?? [],
    unloadedFiles: unloaded ?? [],
    ...(lines ? { settingLines: lines } : {}),
    ...(use ? { replicationUse: use } : {}),
    invalidAccess: (invalid ?? []).map(({ line, error }) => ({ line, error: hideQuotedPiece(error) })),
  };
}

function parseServerFacts(json: string | undefined): ServerFacts {
  if (json === undefined) return { state: 'stopped' };
  if (json === '') return { state: 'unanswering' };
  const result = JSON.parse(json) as {
    standby: boolean;
    roles: Record<string, string> | null;
    databases: Record<string, string> | null;
    md5Roles?: string[];
    attributes?: Record<string, string[]> | null;
    locales?: Record<string, { encoding: string; locale: string }> | null;
  };
  if (result.standby) return { state: 'standby' };
  const { roles, md5Roles, databases, attributes, locales } = result;
  return {
    state: 'primary',
    roles: roles ?? {},
    md5Roles,
    databases: databases ?? {},
    attributes: attributes ?? {},
    locales: locales ?? {},
  };
}

export function parseArchiveIdentity(json: string | undefined): HostFacts['archive'] {
  const [, systemId, id] = /^\{"systemId":"(\d+)","id":"(\w+)"\}\n$/.exec(json ?? '') ?? [];
  return systemId === undefined || id === undefined ? undefined : { systemId, id };
}

// Returns undefined if Pacemaker does not run, or does not answer because it is starting or stopping.
function parseClusterFacts(xml: string | undefined, resource: string): HostFacts['cluster'] {
  if (xml === undefined) return undefined;
  const status = parseCluster({ code: 0, stdout: xml, stderr: '' }, resource);
  const cib = parseCib(xml);
  const states = children(cib.status, 'node_state');
  const listNodes = (test: (state: Element) => boolean): readonly string[] =>
    states.filter(test).map(({ attributes }) => attributes['uname'] ?? '');
  return {
    status,
    configuration: parseCibConfiguration(xml),
    featureSet: cib.attributes['crm_feature_set'],
    times: listOperationTimes(states, resource),
    unmonitored: listNodes((state) => !isMonitored(listOperations(state, resource))),
    leftFailures: listNodes((state) => findLeftFailure(state, resource) !== undefined),
    unprobed: listNodes((state) => listOperations(state, resource).length === 0),
    exitReasons: states.flatMap((state) => {
      const reason = findLastExitReason(state, resource);
      return reason === undefined ? [] : [{ node: state.attributes['uname'] ?? '', reason }];
    }),
  };
}

function listOperationTimes(states: readonly Element[], resource: string): Readonly<Record<string, OperationTime>> {
  return Object.fromEntries(
    states.flatMap((state) => {
      const time = findLastOperationTime(state, resource);
      return time === undefined ? [] : [[state.attributes['uname'] ?? '', time]];
    }),
  );
}
