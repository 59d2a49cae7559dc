// Reads the cluster's software on a node, as root: versions, Corosync's configuration and links, and systemd's units.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { z } from 'zod';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { readText } from '../../../lib/host/files/disk.ts';
import { encodeLosslessly } from '../../../lib/host/files/lossless-text.ts';
import { findTarget, isPresent, leadsToFile } from '../../../lib/host/files/tree.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { corosyncLinksArgv, parseLinks } from '../../../lib/pacemaker/corosync/links.ts';
import { listSupportedPackagings } from '../../../lib/postgres/packagings.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';
import { feedServiceFiles } from '../../../meta/feed/service.ts';
import { watcherName } from '../../../meta/watcher.ts';
import { readUnitProperties, unitFactsSchema, type UnitProperties } from '../../../node/facts/units.ts';
import { agentPath, executablePath } from '../../../region/inventory/paths.ts';
import {
  feedServiceTopic,
  judgeFeedService,
  parseFeedServiceState,
} from '../../../status/facts/topics/feed-service.ts';
import { awaitAll, connectionTestSchema, listOf, readOutput, valuesSchema } from './programs.ts';

export const clusterSoftwareSchema = z.object({
  /** One SHA-256 hash over the resource agent's script and the executable that the script starts. */
  agent: z.string(),
  versions: valuesSchema,
  corosyncConf: z.object({ hash: z.string(), text: z.string() }),
  /** The configuration values with which corosync runs, by their keys in corosync-cmapctl. */
  corosync: valuesSchema,
  /** The state of Corosync's links to the other nodes. */
  links: listOf(connectionTestSchema),
  units: recordOf(unitFactsSchema),
  runsSbd: z.boolean().optional(),
  /** The user that runs cfha-serve.service; undefined if that unit is not enabled. */
  healthUser: z.string().optional(),
  /**
   * The mode of cfha-watcher.service. That service shortens failovers. `report-only`: the service neither kills a
   * frozen primary nor fences. Undefined if the service does not run.
   */
  watcher: z.enum(['full', 'report-only']).optional(),
  /** Missing if the node has no repair service. */
  feedService: feedServiceTopic.schema.optional(),
});

type ClusterSoftware = z.infer<typeof clusterSoftwareSchema>;

/** `agent`: the resource agent, such as ocf:heartbeat:pgsql. */
export async function readClusterSoftware(exec: Exec, agent: string): Promise<ClusterSoftware> {
  const { services, ...rest } = await awaitAll({
    agent: hashAgent(agent),
    versions: readVersions(exec, agent),
    corosync: readOutput(exec, 'corosync-cmapctl').then(parseRunningValues),
    links: readOutput(exec, ...corosyncLinksArgv).then(listLinksToOthers),
    services: readServices(exec),
  });
  const text = readText('/etc/corosync/corosync.conf');
  const hash = text === undefined ? '' : createHash('sha256').update(encodeLosslessly(text)).digest('hex');
  return { ...rest, ...services, corosyncConf: { hash, text: text ?? '' }, feedService: readFeedService() };
}

/** Under each of its names, cfha's agent consists of the launcher and the executable, so the hash covers both. */
async function hashAgent(agent: string): Promise<string> {
  const script = `/usr/lib/ocf/resource.d/${agent.split(':').slice(1).join('/')}`;
  if (!isPresent(script)) return '';
  const hash = createHash('sha256');
  for (const file of [script, ...(isOwnAgent(agent) ? [agentPath, executablePath] : [])].filter(leadsToFile))
    for await (const bytes of createReadStream(file, { highWaterMark: 1024 * 1024 })) hash.update(bytes as Buffer);
  return hash.digest('hex');
}

async function readVersions(exec: Exec, agent: string): Promise<ClusterSoftware['versions']> {
  const [cfha, pacemaker, corosync] = await Promise.all([
    isOwnAgent(agent) ? readOutput(exec, executablePath, '--version') : '',
    readOutput(exec, 'pacemakerd', '--version'),
    readOutput(exec, 'corosync', '-v'),
  ]);
  return {
    ...(cfha !== '' && { cfha: cfha.replaceAll('\n', ' ') }),
    pacemaker: /^Pacemaker (.*)/m.exec(pacemaker)?.[1] ?? '',
    corosync: /version '([^']*)'/.exec(corosync)?.[1] ?? '',
  };
}

function parseRunningValues(output: string): ClusterSoftware['corosync'] {
  const lines = output.matchAll(/^((?:runtime\.(?:config\.totem|votequorum)|totem|quorum)\.[\w.]*) \(\w*\) = (.*)$/gm);
  return Object.fromEntries([...lines].map(([, key = '', value = '']) => [key, value.trim()]));
}

function listLinksToOthers(stdout: string): ClusterSoftware['links'] {
  return parseLinks({ code: 0, stdout })
    .filter(({ state }) => state !== 'localhost')
    .map(({ id, up, state }) => ({ to: id, ok: up, says: state }));
}

const isActive = (unit?: UnitProperties): boolean => unit?.get('ActiveState') === 'active';
const isEnabled = (unit?: UnitProperties): boolean => unit?.get('UnitFileState') === 'enabled';

async function readServices(
  exec: Exec,
): Promise<Pick<ClusterSoftware, 'units' | 'runsSbd' | 'healthUser' | 'watcher'>> {
  const ofPostgres = new Set(listSupportedPackagings().map(({ unit }) => unit));
  const single = ['sbd.service', 'cfha-serve.service', `${watcherName}.service`];
  const names = [...single, 'corosync.service', 'pacemaker.service', 'pcsd.service', ...ofPostgres];
  const properties = ['ActiveState', 'UnitFileState', 'User', 'ExecStart'];
  const found = await readUnitProperties(exec, names, properties);
  const [sbd, serve, watcher] = single.map((name) => found.find((unit) => unit.get('Id') === name));
  const installed = found.filter((unit) => unit.get('UnitFileState') && ![sbd, serve, watcher].includes(unit));
  const mode = watcher?.get('ExecStart')?.includes('--report-only') === true ? 'report-only' : 'full';
  return {
    units: Object.fromEntries(
      installed.map((unit) => [unit.get('Id') ?? '', { active: isActive(unit), enabled: isEnabled(unit) }]),
    ),
    runsSbd: isActive(sbd),
    healthUser: isEnabled(serve) ? serve?.get('User') : undefined,
    watcher: isActive(watcher) ? mode : undefined,
  };
}

function readFeedService(): ClusterSoftware['feedService'] {
  const { feed, state } = feedServiceFiles;
  if (!isPresent(feed)) return undefined;
  return judgeFeedService(parseFeedServiceState(readText(state)), timeOfDayMs() - (findTarget(state)?.mtimeMs ?? 0));
}
