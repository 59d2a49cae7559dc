// The archives of both sites through a failover and a failback. Here a mirror is a read-only mount of the folder that
// rsync fills.
import { mirroredBackupsMarkFile } from '../../../../sites/archive/records.ts';
import type { ArchiveReport } from '../../../../sites/archive/report.ts';
import { archive, copyArchive, home, mirror } from '../../../harness/sites/mirror.ts';
import { sites, untilServing, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { failBack } from '../../../harness/sites/tell.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';

const volume = `${home}/mirror-volume`;
const hourMs = 3_600_000;
const startLog = '/var/log/pgsql-primary-check-start.log';
const slowly = { timeoutMs: 600_000 };

export const query = async (pair: Pair, node: SiteNode, sql: string): Promise<string> =>
  (await pair.sh(node, `runuser -u postgres -- psql -XAtqc "${sql}"`)).trim();

const rowsSql = "select string_agg(name, ' ' order by n) from story";
const readTime = (pair: Pair, node: SiteNode) => query(pair, node, 'select clock_timestamp() from pg_sleep(0.01)');

/** Commits a row, and archives its segment. Returns a time after the commit. */
async function addRow(pair: Pair, node: SiteNode, name: string): Promise<string> {
  await query(pair, node, `insert into story (name) values ('${name}')`);
  const time = await readTime(pair, node);
  const segment = await query(pair, node, 'select pg_walfile_name(pg_switch_wal())');
  const isArchived = async () => (await pair.on(node, ['test', '-e', `${archive}/${segment}`])).code === 0;
  await waitUntil(`${node} archives ${segment}`, isArchived, 300);
  return time;
}

async function updateMirror(pair: Pair, node: SiteNode): Promise<void> {
  await copyArchive(pair, node, volume);
  await pair.sh(node, `mountpoint -q ${mirror} || mount --bind -o ro ${volume} ${mirror}`);
}

/**
 * Gives db2 the last update of its mirror, with files that db1 has archived an hour ago. Returns the name of the newest
 * segment.
 */
async function deliverHourOldMirror(pair: Pair): Promise<string> {
  const segments = `find ${archive} -maxdepth 1 -type f -size +1M`;
  await pair.sh('db1', `${segments} -exec touch -r {} -d '-1 hour' {} ';'`);
  await updateMirror(pair, 'db2');
  return (await pair.sh('db1', `${segments} -printf '%f\\n' | sort | tail -1`)).trim();
}

/**
 * `cfha sites archive` on db2 must report `last` as the mirror's newest file, an hour old, and no gap after that file.
 */
async function expectLateMirror(pair: Pair, last: string): Promise<void> {
  const { stdout } = await pair.on('db2', ['cfha', 'sites', 'archive', '--json'], slowly);
  const { mirror: found, gaps } = JSON.parse(stdout) as ArchiveReport;
  const newest = 'newest' in found ? found.newest : undefined;
  const hours = Math.floor((Date.now() - Date.parse(newest?.at ?? '')) / hourMs);
  expect(newest?.name === last && hours === 1, `the mirror does not end an hour ago with ${last}: ${stdout}`);
  expect(!gaps.some(({ after }) => after === last), `WAL is missing after the mirror's newest file: ${stdout}`);
}

/** `options`: of cfha backup restore. */
export async function expectRows(pair: Pair, node: SiteNode, { options, rows }: { options: string; rows: string }) {
  const copy = `${home}/restored`;
  const pgctl = `runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -s -t 300 -D ${copy}`;
  await pair.sh(node, `cfha backup restore ${options} --into ${copy}`, slowly);
  const found = await pair.sh(
    node,
    `echo 'local all postgres peer' > ${copy}/pg_hba.conf; touch ${copy}/postgresql.conf; ${pgctl} -l ${copy}/start.log start
     runuser -u postgres -- psql -p 5439 -XAtqc "${rowsSql}"; ${pgctl} -m immediate stop; rm -r ${copy}`,
    slowly,
  );
  expect(found.trim() === rows, `${node}: the restore ${options} has the rows "${found.trim()}", not "${rows}"`);
  pair.say(`   ${node}: restore ${options}: ${rows}`);
}

async function restoreAroundFailover(pair: Pair): Promise<void> {
  await query(pair, 'db1', 'checkpoint');
  const timeline = await query(pair, 'db1', 'select timeline_id from pg_control_checkpoint()');
  await query(pair, 'db1', 'create table story (n serial, name text)');
  await pair.sh('db1', 'cfha backup take', slowly);
  const before = await addRow(pair, 'db1', 'mirrored');
  const last = await deliverHourOldMirror(pair);
  await addRow(pair, 'db1', 'streamed');
  await waitUntil('db2 has the row', async () => (await query(pair, 'db2', rowsSql)).endsWith('streamed'), 180);
  await expectLateMirror(pair, last);

  await pair.testbed.net('cut', 'db1');
  const during = await addRow(pair, 'db1', 'abandoned');
  await untilServing(pair, 'db2');
  await pair.sh('db1', `: > ${startLog}`);
  await pair.testbed.power('off', 'db1');
  const after = await addRow(pair, 'db2', 'promoted');
  // db2 has streamed the WAL that its mirror lacks, and has archived that WAL at its promotion.
  await expectLateMirror(pair, last);
  const points = [
    { options: `--to '${before}'`, rows: 'mirrored' },
    { options: `--to '${during}'`, rows: 'mirrored streamed' },
    { options: `--to '${after}'`, rows: 'mirrored streamed promoted' },
  ];
  for (const point of points) await expectRows(pair, 'db2', point);

  await pair.testbed.net('heal', 'db1');
  await pair.testbed.power('on', 'db1');
  const hasBooted = async () => (await pair.sh('db1', `cat ${startLog}`)).includes('not starting');
  await waitUntil('db1 has booted', hasBooted, 180);
  await failBack(pair);
  await addRow(pair, 'db1', 'returned');
  await expectLateMirror(pair, last);
  await updateMirror(pair, 'db1');
  const latest = { options: '--to latest', rows: 'mirrored streamed promoted returned' };
  const lost = { options: `--to latest --timeline ${timeline}`, rows: 'mirrored streamed abandoned' };
  for (const point of [...points, latest, lost]) await expectRows(pair, 'db1', point);
  pair.say((await pair.on('db1', ['cfha', 'sites', 'archive'])).stdout);
  await query(pair, 'db1', 'drop table story');
  for (const node of sites)
    await pair.sh(node, `umount ${mirror}; rm -rf ${volume} ${archive}/backups ${mirroredBackupsMarkFile}`);
}

export const archiveCases: readonly Case[] = [
  {
    name: 'a cut, a lost site and its return while the mirror is an hour late; restores to before, during and after',
    level: 'full',
    lossless: false,
    manualSteps: 'rejoin, switchover',
    play: restoreAroundFailover,
  },
];
