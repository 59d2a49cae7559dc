// A region of three nodes whose roles change.
import { parseStatusJson, type StatusObject } from '../../../../status/report/status-object.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { sql } from '../../../harness/region/words.ts';
import { waitUntil } from '../../../harness/waiting.ts';

/** Returns the stage with a region file in which only this node is a reader. */
export function withReader(stage: Stage, reader: string, delay?: string): Stage {
  const keys = `role: reader, ${delay === undefined ? '' : `replay_delay: ${delay}, `}`;
  const plain = stage.region.text.replace(/role: reader, (replay_delay: \w+, )?/, '');
  return withRegionFile(stage, 'roles.yaml', plain.replace(`{ name: ${reader}, `, `$&${keys}`));
}

export async function waitForStatus(
  stage: Stage,
  what: string,
  holds: (status: StatusObject) => boolean,
): Promise<StatusObject> {
  let last = '';
  const read = async (): Promise<StatusObject | undefined> => {
    last = (await stage.on(stage.nodes[0], ['cfha', 'status', '--json'])).stdout;
    const status = parseStatusJson(last);
    return status !== undefined && holds(status) ? status : undefined;
  };
  return waitUntil(what, read, 400).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${last}`);
  });
}

export type Roles = Readonly<Record<'primary' | 'standby' | 'reader', string>>;

/** Waits until a failover works and the reader has no fault, and returns each node by its role. */
export async function waitForRoles(stage: Stage): Promise<Roles> {
  const { nodes, primary } = await waitForStatus(
    stage,
    'a healthy region',
    ({ problems, warnings }) => problems.length === 0 && warnings.every(({ code }) => code !== 'READER_UNFIT'),
  );
  return {
    primary: primary ?? '',
    standby: nodes.find(({ name, reader }) => name !== primary && reader === false)?.name ?? '',
    reader: nodes.find(({ reader }) => reader === true)?.name ?? '',
  };
}

export async function isTrueOn(stage: Stage, node: string, condition: string): Promise<boolean> {
  const psql = ['runuser', '-u', 'postgres', '--', 'psql', '-XAtc', `select ${condition}`, 'postgres'];
  return (await stage.on(node, psql)).stdout.trim() === 't';
}

export async function waitForTable(stage: Stage, node: string, table: string): Promise<void> {
  await waitUntil(
    `${node} has the table ${table}`,
    () => isTrueOn(stage, node, `to_regclass('${table}') is not null`),
    500,
  );
}

/**
 * Cuts the primary's power when only the reader has received the table `unacknowledged`. After a mere crash, the
 * standby would fetch that WAL.
 */
export async function losePrimaryWithReaderAhead(stage: Stage, { primary, standby, reader }: Roles): Promise<void> {
  const ofSender = (column: string, node: string): string =>
    `${column} from pg_stat_replication where application_name = '${node}'`;
  await waitUntil(`${reader} streams`, () => isTrueOn(stage, primary, ofSender("state = 'streaming'", reader)), 300);
  const sender = (await sql(stage, primary, `select ${ofSender('pid', standby)}`)).trim();
  await stage.must(primary, ['kill', '-STOP', sender]);
  await sql(stage, primary, 'set synchronous_commit = local; create table unacknowledged ()');
  const end = (await sql(stage, primary, 'select pg_current_wal_flush_lsn()')).trim();
  await waitUntil(`${reader} is ahead`, () => isTrueOn(stage, primary, ofSender(`flush_lsn >= '${end}'`, reader)), 60);
  await stage.testbed.power('off', primary);
}
