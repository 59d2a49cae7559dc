// Parses the output of node-script.ts into facts.
import { parseUnits } from '../../bootstrap/survey/common-facts.ts';
import { decodeBase64, parseScriptOutput, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { OperationalError, type Result } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { NodeFacts, ServerFacts, ReplicationSlotFacts, ConnectionTest } from './facts.ts';
import { parsePlatform } from './platform-facts.ts';
import { judgeFeedService, parseFeedServiceState } from '../../status/facts/topics/feed-service.ts';

export type ClockReading = Pick<NodeFacts, 'clockMs' | 'clockErrorMs'>;

/** `sentMs` and `receivedMs`: the local times before and after the query, in ms since 1970. */
export function parseClock(result: Result, sentMs: number, receivedMs: number): ClockReading {
  const says = Number(parseScriptOutput(result).one('clock') ?? NaN) / 1e6;
  if (Number.isNaN(says)) throw new OperationalError('the node did not print its time');
  return { clockMs: says - (sentMs + receivedMs) / 2, clockErrorMs: (receivedMs - sentMs) / 2 };
}

export function parseNodeFacts(node: string, result: Result, clock: ClockReading): NodeFacts {
  const answer = parseScriptOutput(result);
  return {
    node,
    agent: answer.one('agent') ?? '',
    versions: parseKeyValueLines(answer.all('version')),
    corosyncConf: { hash: answer.one('corosync-hash') ?? '', text: decodeBase64(answer.one('corosync-conf')) ?? '' },
    corosync: parseKeyValueLines(answer.all('cmap')),
    links: answer.all('link').map((line) => {
      const { to, says } = splitAtFirstBlank(line);
      return { to, ok: says.startsWith('connected'), says };
    }),
    units: parseUnits(answer),
    ...clock,
    synchronised: getOwn({ yes: true, no: false }, answer.one('synchronised') ?? ''),
    server: parseServerFacts(decodeBase64(answer.one('server'))),
    lock: answer.one('lock') === 'yes',
    ports: answer.all('port').map(parseConnectionTest),
    logins: answer.all('login').map(parseConnectionTest),
    fencing: answer.all('fence').map(parseConnectionTest),
    addresses: answer.rows('address').map(([device = '', address = '']) => ({ device, address })),
    names: answer.lists('name'),
    macs: parseKeyValueLines(answer.all('mac')),
    copyObstacle: answer.one('copy-obstacle'),
    ipc: parseRemoveIpcFacts(answer.one('ipc')),
    environmentFiles: answer.all('environment'),
    runsSbd: answer.one('sbd') === 'yes',
    walOnRoot: answer.one('wal-on-root') === 'yes',
    certificates: answer
      .all('certificate')
      .map((line) => ({ days: Number(splitAtFirstBlank(line).to), file: splitAtFirstBlank(line).says })),
    disks: answer.rows('disk').map(([what = '', free, all]) => ({ what, freeBytes: Number(free), bytes: Number(all) })),
    restored: undefined,
    container: parseContainer(answer),
    feedService: parseFeedService(answer.one('feed-state'), answer.one('feed-age')),
    healthUser: answer.one('health-user'),
    watcher: (['full', 'report-only'] as const).find((mode) => mode === answer.one('watcher')),
    platform: parsePlatform(answer),
  };
}

/**
 * Parses `UID SYS_UID_MAX true|false`: the service user's UID, the highest UID of a system user, and logind's
 * RemoveIPC.
 */
function parseRemoveIpcFacts(line: string | undefined): NodeFacts['ipc'] {
  const [uid = '', most = '', removed = ''] = (line ?? '').split(' ');
  if (!/^\d+$/.test(uid) || !['true', 'false'].includes(removed)) return undefined;
  return { uid: Number(uid), systemUidMax: Number(most), removed: removed === 'true' };
}

function parseContainer(answer: ScriptOutput): string | undefined {
  const says = answer.one('container') ?? '';
  return says === '' || says === 'none' ? undefined : says;
}

function splitAtFirstBlank(line: string): { readonly to: string; readonly says: string } {
  const [to = '', ...rest] = line.split(' ');
  return { to, says: rest.join(' ').trim() };
}

function parseKeyValueLines(lines: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(lines.map((line) => [splitAtFirstBlank(line).to, splitAtFirstBlank(line).says]));
}

/** Parses the result of a test: `NAME yes` after a success, or `NAME REASON` after a failure. */
export function parseConnectionTest(line: string): ConnectionTest {
  const { to, says } = splitAtFirstBlank(line);
  return { to, ok: says === 'yes', says };
}

type ServerFactsJson = {
  readonly standby: boolean;
  readonly settings: Readonly<Record<string, string>>;
  readonly pending: readonly string[];
  readonly errors: readonly string[];
  readonly outranking: readonly string[];
  readonly paused: boolean;
  readonly behind: number | null;
  readonly streaming: boolean;
  readonly bytes: number;
  readonly system: string;
  readonly timeline: number;
  readonly checksums: boolean;
  readonly slots: readonly ReplicationSlotFacts[];
  readonly tablespaces: readonly string[];
  readonly passwords: ServerFacts['passwords'];
  readonly archiver: ServerFacts['archiver'];
};

function parseServerFacts(json: string | undefined): ServerFacts | undefined {
  if (json === undefined) return undefined;
  const { pending, errors, paused, behind, bytes, system, ...rest } = JSON.parse(json) as ServerFactsJson;
  return {
    ...rest,
    pendingRestart: pending,
    fileErrors: errors,
    replayPaused: paused,
    behindBytes: behind === null ? undefined : Math.max(0, behind),
    databaseBytes: bytes,
    systemId: system,
  };
}

function parseFeedService(state: string | undefined, ageSeconds: string | undefined): NodeFacts['feedService'] {
  return ageSeconds === undefined
    ? undefined
    : judgeFeedService(parseFeedServiceState(state), Number(ageSeconds) * 1000);
}
