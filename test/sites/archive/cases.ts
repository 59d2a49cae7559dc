// The archives of both sites through a failover and a failback. A mirror is a read-only mount of a folder that rsync fills on demand.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, waitUntil } from '../../scenarios/waiting.ts';
import { nodeFiles } from '../../testbed/layout.ts';
import type { Case } from '../cases.ts';
import { untilServing, type Pair, type SiteNode } from '../pair.ts';
import { cfha, failBack } from '../tell.ts';

const home = '/var/lib/postgresql';
const [archive, mirror, volume] = [`${home}/archive`, `${home}/archive-of-other`, `${home}/mirror-volume`];
const startLog = '/var/log/pgsql-primary-check-start.log';
const slowly = { timeoutMs: 600_000 };

const query = async (pair: Pair, node: SiteNode, sql: string): Promise<string> =>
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

async function updateMirror(pair: Pair, from: SiteNode, to: SiteNode): Promise<void> {
  const locate = (node: SiteNode, path: string) => `${join(nodeFiles(pair.testbed.layout, node).root, path)}/`;
  const options = ['-a', '--numeric-ids', '--delete', '--exclude=.*.cfha-new'];
  await promisify(execFile)('rsync', [...options, locate(from, archive), locate(to, volume)]);
  await pair.sh(to, `mountpoint -q ${mirror} || mount --bind -o ro ${volume} ${mirror}`);
}

/** `options`: of cfha backup restore. */
async function expectRows(pair: Pair, node: SiteNode, { options, rows }: { options: string; rows: string }) {
  const copy = `${home}/restored`;
  const pgctl = `runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -s -t 300 -D ${copy}`;
  await pair.sh(node, `cfha backup restore ${options} --into ${copy}`, slowly);
  const found = await pair.sh(
    node,
    `echo 'local all postgres peer' > ${copy}/pg_hba.conf; touch ${copy}/postgresql.conf; ${pgctl} -l ${copy}/log start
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
  await updateMirror(pair, 'db1', 'db2');
  await addRow(pair, 'db1', 'streamed');
  await waitUntil('db2 has the row', async () => (await query(pair, 'db2', rowsSql)).endsWith('streamed'), 180);

  await pair.testbed.net('cut', 'db1');
  const during = await addRow(pair, 'db1', 'abandoned');
  await untilServing(pair, 'db2');
  await pair.sh('db1', `: > ${startLog}`);
  await pair.testbed.power('off', 'db1');
  const after = await addRow(pair, 'db2', 'promoted');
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
  pair.say(await cfha(pair, 'db2', 'archive'));
  await updateMirror(pair, 'db2', 'db1');
  const latest = { options: '--to latest', rows: 'mirrored streamed promoted returned' };
  const lost = { options: `--to latest --timeline ${timeline}`, rows: 'mirrored streamed abandoned' };
  for (const point of [...points, latest, lost]) await expectRows(pair, 'db1', point);
  pair.say(await cfha(pair, 'db1', 'archive'));
  await query(pair, 'db1', 'drop table story');
  for (const node of ['db1', 'db2']) await pair.sh(node, `umount ${mirror}`);
}

export const archiveCases: readonly Case[] = [
  {
    name: 'a cut, a lost site and its return while the mirror is late; restores to before, during and after',
    ...{ core: false, lossless: false, person: 'rejoin, switchover' },
    play: restoreAroundFailover,
  },
];
