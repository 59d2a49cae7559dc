// Compares `cfha status` and the region file with what PostgreSQL, Pacemaker and Corosync say themselves.
import { parseStatusJson, type ReportedNode, type StatusObject } from '../../../../../status/report/status-object.ts';
import { sqlOn } from '../../../../harness/region/several.ts';
import { addressOf } from '../../../../harness/testbed/layout.ts';
import { delaySeconds, listMembers, readersAddress } from './shape.ts';
import type { Scene } from './steps.ts';

type Server = Readonly<{
  role: string;
  /** The `sync_state` of each standby that streams from this server. */
  senders: Readonly<Record<string, string>> | null;
  settings: Readonly<Record<string, string>>;
  delay: number;
  /** The time of the last replayed commit. */
  newestMs: number | null;
}>;

const serverSql = `select json_build_object('role', case when pg_is_in_recovery() then 'standby' else 'primary' end,
 'senders', (select json_object_agg(application_name, sync_state) from pg_stat_replication where state = 'streaming'),
 'settings', (select json_object_agg(name, current_setting(name)) from pg_settings),
 'delay', extract(epoch from current_setting('recovery_min_apply_delay')::interval),
 'newestMs', extract(epoch from pg_last_xact_replay_timestamp()) * 1000)`;

/** A delayed reader may not have the application's database yet. */
const askServer = async ({ stage }: Scene, node: string): Promise<Server> =>
  JSON.parse(await sqlOn(stage, { node, database: 'postgres' }, serverSql)) as Server;

function compare(what: string, found: unknown, wanted: unknown): readonly string[] {
  const [one, other] = [found, wanted].map((value) => JSON.stringify(value ?? null));
  return one === other ? [] : [`${what} is ${one}, not ${other}`];
}

async function judgeNode(scene: Scene, node: ReportedNode, { senders }: Server): Promise<readonly string[]> {
  const { shape } = scene;
  const { name } = node;
  const server = await askServer(scene, name);
  const role = name === 'db3' ? shape.third : 'standby';
  const settings = Object.entries({ ...shape.settings, ...(shape.tls && { ssl: 'on' }) }).filter(
    // A delayed reader keeps a limit that was lowered.
    ([setting]) => role !== 'delayed reader' || setting !== 'max_connections',
  );
  return [
    ...compare(`the role of ${name} in the status`, [node.role, node.reader], [server.role, role.endsWith('reader')]),
    ...compare(`the stream of ${name} in the status`, node['sync'], senders?.[name]?.replace('potential', 'async')),
    ...compare(`the delay of ${name}`, server.delay, role === 'delayed reader' ? delaySeconds : 0),
    ...settings.flatMap(([setting, value]) => compare(`${setting} on ${name}`, server.settings[setting], value)),
    ...(role === 'delayed reader' ? judgeDataTime(node, server) : []),
  ];
}

function judgeDataTime({ data_time: time }: ReportedNode, { newestMs }: Server): readonly string[] {
  if (time == null) return ['the status lacks the time of the delayed data'];
  const isNear = newestMs === null || Math.abs(Date.parse(time) - newestMs) < 60_000;
  return isNear ? [] : ['the time of the delayed data is not that of their last commit'];
}

async function judgeCluster({ stage, shape }: Scene, status: StatusObject): Promise<readonly string[]> {
  const seen = await stage.look();
  const hasVote = /^ +0 +1 +Qdevice/m.test(await stage.must('db1', ['corosync-quorumtool', '-s']));
  const isWanted = shape.third === 'quorum host';
  return [
    ...compare('the primary of the status', [status.primary], seen?.promoted),
    ...compare(
      'the list of nodes in the status',
      status.nodes.map(({ name }) => name),
      seen?.online,
    ),
    ...compare('the list of members', seen?.online, listMembers(shape)),
    ...compare('the vote of the quorum host', [hasVote, status.quorum_host?.votes === true], [isWanted, isWanted]),
  ];
}

async function judgeReadersVip(
  { stage, shape }: Scene,
  { readers_vip: vip }: StatusObject,
): Promise<readonly string[]> {
  const holders: string[] = [];
  for (const node of shape.readersVip ? listMembers(shape) : [])
    if ((await stage.must(node, ['ip', '-o', 'addr', 'show', 'to', readersAddress])) !== '') holders.push(node);
  const isStale = shape.third === 'delayed reader' && holders.includes('db3');
  return [
    ...compare('the readers’ node in the status', shape.readersVip ? [vip?.node] : [], holders),
    ...(isStale ? ['the readers’ address is on the delayed reader'] : []),
  ];
}

async function judgeEndpoints({ stage, folder, shape }: Scene): Promise<readonly string[]> {
  if (!shape.monitoring) return [];
  const call = folder.formatCall('status --timeout 1min --host', ...listMembers(shape).map(addressOf));
  const { code, stdout } = await stage.on('admin', call);
  return code === 0 ? [] : [`status --host: exit code ${code} ${stdout.match(/\[[A-Z_]+\]/g)?.join() ?? ''}`];
}

/** Returns what the status reports or gets wrong, in a region that should be healthy. */
export async function judgeStatus(scene: Scene): Promise<readonly string[]> {
  const { stage, folder, shape } = scene;
  const { stdout } = await stage.on('admin', folder.formatCall('status region.yaml --json --timeout 2min'));
  const status = parseStatusJson(stdout);
  if (status?.primary == null) return ['the status has no primary'];
  const primary = await askServer(scene, status.primary);
  const nodes = await Promise.all(status.nodes.map((node) => judgeNode(scene, node, primary)));
  const isSynchronous = Object.values(primary.senders ?? {}).includes('sync');
  return [
    ...compare('what keeps clients from writing', status.not_writable, null),
    ...[...status.problems, ...status.warnings].map(
      ({ code, node }) => `the status reports ${code} of ${node ?? 'the region'}`,
    ),
    ...compare('the mode', isSynchronous ? 'sync' : 'async', shape.mode),
    ...compare('the promise to lose nothing', status.loss?.startsWith('nothing'), isSynchronous),
    ...nodes.flat(),
    ...(await judgeCluster(scene, status)),
    ...(await judgeReadersVip(scene, status)),
    ...(status.code === 0 ? await judgeEndpoints(scene) : []),
  ];
}
