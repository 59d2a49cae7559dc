// Parses the output of look-script.ts, the script that prints a host's current state. The result is called the facts of
// that host.
import { findEnclosingNetwork } from '../../lib/host/network/address.ts';
import { OperationalError, type Result } from '../../lib/host/processes/exec.ts';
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
import { decodeMountText } from '../../lib/host/storage/mount-table.ts';
import type { InvalidLine } from '../../region/access/access-merge.ts';
import { parseUnits } from '../survey/common-facts.ts';
import { decodeBase64, parseScriptOutput, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { parseDeviceVote } from './fencing/device-vote.ts';
import type {
  DataFacts,
  FileFacts,
  MountPointFacts,
  HostFacts,
  LabelFacts,
  SbdDiskFacts,
  ServerFacts,
  StorageFacts,
} from './facts.ts';
import { decodeLosslessly } from '../../lib/host/files/lossless-text.ts';
import { hideQuotedPiece } from '../files/configuration-test.ts';
import { parseWalVolumeFacts } from '../wal-volume/scripts.ts';
import { parseRepositoryState } from '../repository/state.ts';

/**
 * Returns the host's facts, and `known`: the hash of the cfha executable, which the script's next run reuses if the
 * file is unchanged. Throws `OperationalError` if the output is truncated.
 */
export function parseHostFacts(result: Result, resource: string): { host: HostFacts; known: string } {
  const answer = parseScriptOutput(result);
  const corosync = decodeBase64(answer.one('corosync'));
  const host: HostFacts = {
    files: Object.fromEntries(answer.all('file').map(parseFileFacts)),
    names: answer.lists('name'),
    addresses: answer.all('address'),
    units: parseUnits(answer),
    outdatedServices: answer.all('outdated'),
    corosync: corosync === undefined ? undefined : parseCorosyncConf(corosync),
    deviceVote: parseDeviceVote(answer),
    authenticated: answer.all('authenticated').filter((name) => name !== 'known_hosts'),
    data: parseDataFacts(answer.one('data') ?? ''),
    server: parseServerFacts(answer),
    ...parseAccessFacts(answer),
    extensions: answer.lists('extensions'),
    missingExtensions: answer.all('no-extension'),
    ...parseSettingsState(answer),
    firewall: answer.one('firewall') === 'yes',
    ...parseStorageAndRouteFacts(answer),
    walVolume: parseWalVolumeFacts(answer),
    ...parseLabelFacts(answer),
    ...parseSbdFacts(answer),
    sbdUse: (['disks', 'level'] as const).find((use) => answer.all('sbd-use').includes(use)),
    logDirectory: answer.one('log-directory'),
    vipAnswers: answer.one('vip') === 'answers',
    archive: parseArchiveIdentity(decodeBase64(answer.one('archive'))),
    compressedWal: (['present', 'absent'] as const).find((state) => answer.one('compressed-wal') === state),
    ...(answer.one('backup') === undefined ? {} : { hasBackup: true }),
    repository: answer
      .all('repository')
      .map((output) => parseRepositoryState(decodeBase64(output)))
      .at(-1),
    runnablePrograms: answer.all('runs'),
    cluster: parseClusterFacts(decodeBase64(answer.one('cib')), resource),
  };
  return { host, known: answer.one('known') ?? '' };
}

/** Parses the mounts, the state of the storage device, and static routes. */
function parseStorageAndRouteFacts(
  answer: ScriptOutput,
): Pick<HostFacts, 'folders' | 'storage' | 'walStorage' | 'routes'> {
  const of = (key: string) => answer.rows(key).map((words) => words.map(decodeMountText));
  // ip prints a route to a single address without its prefix.
  const routes = of('route').map(([to = '', via = '']) => ({ to: findEnclosingNetwork(to), via }));
  const value = (key: string, at: string) => of(key).find(([place]) => place === at)?.[1];
  const folders = of('folder').map(([at = '', owner = '', mode = '']): [string, MountPointFacts] => {
    const [from, fstab] = [value('mount', at), value('fstab', at)];
    const fault = (['silent', 'stale', 'squashed'] as const).find((known) => known === value('fault', at));
    return [
      at,
      {
        ...(from === undefined ? {} : { from }),
        ...(fstab === undefined ? {} : { fstab }),
        ...(fault === undefined ? {} : { fault }),
        owner,
        mode: formatMode(mode),
      },
    ];
  });
  return {
    ...(folders.length === 0 ? {} : { folders: Object.fromEntries(folders) }),
    storage: parseDeviceState(answer, 'storage'),
    walStorage: parseDeviceState(answer, 'wal-storage'),
    ...(routes.length === 0 ? {} : { routes }),
  };
}

function parseDeviceState(answer: ScriptOutput, key: string): StorageFacts | undefined {
  const [state, ...is] = answer.rows(key).at(-1) ?? [];
  return isStorageState(state) ? { state, mounted: state === 'made' && is.length > 0, is: is.join(' ') } : undefined;
}

function parseLabelFacts(answer: ScriptOutput): Pick<HostFacts, 'labels' | 'deniedS3Port'> {
  const all = answer.rows('label');
  if (all.length === 0) return {};
  const of = all.map(([folder = '', wanted = '', is]): [string, LabelFacts] => [
    decodeMountText(folder),
    { wanted, ...(is === undefined ? {} : { is }) },
  ]);
  const [deniedS3Port] = answer.all('s3-denied');
  return { labels: Object.fromEntries(of), ...(deniedS3Port === undefined ? {} : { deniedS3Port }) };
}

function parseSbdFacts(answer: ScriptOutput): Pick<HostFacts, 'sbd'> {
  const disks = answer.rows('sbd-disk').map(([disk = '', state, uuid = '', ...timeouts]): [string, SbdDiskFacts] => {
    if (state === 'made') return [disk, { state, uuid, timeouts: timeouts.map(Number) }];
    return [disk, { state: state === 'absent' || state === 'blank' ? state : 'foreign' }];
  });
  const hasWatchdog = answer.one('sbd-watchdog') === 'yes';
  if (disks.length === 0 && !hasWatchdog) return {};
  return { sbd: { hasWatchdog, disks: Object.fromEntries(disks) } };
}

function isStorageState(text: string | undefined): text is StorageFacts['state'] {
  return text !== undefined && ['absent', 'blank', 'made', 'foreign'].includes(text);
}

const formatMode = (mode: string): string => mode.padStart(4, '0').slice(-4);

function parseFileFacts(line: string): [string, FileFacts] {
  const [sha256 = '', mode = '', owner = '', ...path] = line.split(' ');
  return [path.join(' '), { sha256, mode: formatMode(mode), owner }];
}

function parseDataFacts(line: string): DataFacts {
  const [state = '', version = '', systemId = '', ...region] = line.split(' ');
  switch (state) {
    case 'absent':
    case 'empty':
    case 'mount':
      return { state };
    case 'foreign':
      return { state, version: Number(version), was: [systemId, ...region].join(' ') };
    case 'ours':
      return { state, version: Number(version), systemId, region: region.join(' ') };
    default:
      throw new OperationalError(`unknown state of the data directory: "${line}"`);
  }
}

/** Fields of the JSON that PostgreSQL returns for the query of `formatServerFactsSql`. */
type ServerAnswer = {
  readonly pending?: HostFacts['pendingRestart'] | null;
  readonly unloaded?: readonly string[] | null;
  readonly lines?: HostFacts['settingLines'] | null;
  readonly invalid?: InvalidLine[] | null;
  readonly use?: HostFacts['replicationUse'];
};

function parseServerAnswer(answer: ScriptOutput): ServerAnswer {
  const json = decodeBase64(answer.one('server'));
  return json === undefined ? {} : (JSON.parse(json) as ServerAnswer);
}

function parseSettingsState(
  answer: ScriptOutput,
): Pick<HostFacts, 'pendingRestart' | 'unloadedFiles' | 'settingLines' | 'replicationUse'> {
  const { pending, unloaded, lines, use } = parseServerAnswer(answer);
  return {
    pendingRestart: pending ?? [],
    unloadedFiles: unloaded ?? [],
    ...(lines ? { settingLines: lines } : {}),
    ...(use ? { replicationUse: use } : {}),
  };
}

function parseServerFacts(answer: ScriptOutput): ServerFacts {
  const base64 = answer.one('server');
  if (base64 === undefined) return { state: 'stopped' };
  const json = decodeBase64(base64);
  if (json === undefined) return { state: 'unanswering' };
  const result = JSON.parse(json) as {
    standby: boolean;
    roles: Record<string, string> | null;
    databases: Record<string, string> | null;
    attributes?: Record<string, string[]> | null;
    locales?: Record<string, { encoding: string; locale: string }> | null;
  };
  if (result.standby) return { state: 'standby' };
  const { roles, databases, attributes, locales } = result;
  return {
    state: 'primary',
    roles: roles ?? {},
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

function parseAccessFacts(answer: ScriptOutput): Pick<HostFacts, 'access' | 'invalidAccess'> {
  const base64 = answer.one('access');
  const invalid = parseServerAnswer(answer).invalid ?? [];
  return {
    access: base64 === undefined ? undefined : decodeLosslessly(Buffer.from(base64, 'base64')),
    invalidAccess: invalid.map(({ line, error }) => ({ line, error: hideQuotedPiece(error) })),
  };
}
