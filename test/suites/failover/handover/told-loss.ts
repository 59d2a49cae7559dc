// A power loss discards acknowledged commits. The page for the morning after is followed as printed.
import assert from 'node:assert/strict';
import { parseStatusJson } from '../../../../status/report/status-object.ts';
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import { followRunbook } from '../../../harness/docs/runbook.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { waitForPower, waitForPrimary } from '../../../harness/region/until.ts';
import { shell } from '../../../harness/region/words.ts';
import { untilFits } from '../../../harness/waiting.ts';
import type { Scene } from './region.ts';

async function awaitTold(stage: Stage, commits: readonly number[]): Promise<void> {
  const isLost = commits.length > 0;
  for (const node of stage.nodes) {
    const read = async () => parseStatusJson((await stage.on(node, ['cfha', 'status', '--json'])).stdout);
    await untilFits(
      `${node} tells the losses [${commits.join()}]`,
      read,
      (status) =>
        status?.code === (isLost ? 3 : 0) &&
        status.discarded?.map((one) => one.commits).join() === commits.join() &&
        status.todo.includes('cfha confirm-loss') === isLost,
    );
  }
}

async function awaitOneHistory(stage: Stage): Promise<void> {
  const read = () => Promise.all(stage.nodes.map((node) => stage.must(node, ['cfha', 'history', '--json'])));
  const [history = ''] = await untilFits('both nodes print one history', read, ([first, second]) => first === second);
  assert.match(history, /"event":"failover".*"node":"db2","from":"db1".*"loss":"\d+ bytes .* with \d+ commits/);
}

/** Reads the WAL that db1 has saved, as docs/reference/repairs.md says. */
async function countSavedMarks(stage: Stage): Promise<number> {
  const folder = parseStatusJson((await stage.on('db1', ['cfha', 'status', '--json'])).stdout)?.discarded?.[0]?.folder;
  const [, timeline = '', start = ''] = /(\d+)-([\dA-F]+_[\dA-F]+)$/.exec(folder ?? '') ?? [];
  const options = ['-p', folder ?? '', '-t', timeline, '-s', start.replace('_', '/')];
  // pg_waldump fails at the end of the WAL.
  const { stdout } = await stage.on('db1', ['/usr/lib/postgresql/15/bin/pg_waldump', ...options]);
  const file = await sqlOn(stage, 'db1', "select pg_relation_filenode('marks')");
  return stdout.match(new RegExp(`^rmgr: Heap.* rel \\d+/\\d+/${file} `, 'gm'))?.length ?? 0;
}

export async function tellLoss({ stage }: Scene): Promise<void> {
  if ((await findPrimary(stage)) !== 'db1') await stage.must('db2', ['cfha', 'switchover', '--yes']);
  // Autovacuum and cfha commit too, but rarely.
  await sqlOn(stage, 'db1', 'vacuum analyze');
  await untilHealthy(stage, 120);
  await shell(stage, 'db1', `kill -STOP ${await sqlOn(stage, 'db1', 'select pid from pg_stat_replication')}`);
  for (let n = 0; n < 5; n++) await sqlOn(stage, 'db1', 'insert into marks default values');
  await stage.testbed.power('off', 'db1');
  await waitForPrimary(stage, 'db2');
  await waitForPower(stage);
  await stage.testbed.power('on', 'db1');
  await untilHealthy(stage, 400);
  assert.equal(await sqlOn(stage, 'db2', 'select count(*) from marks'), '0');
  await followRunbook(stage, 'docs/troubleshoot/after-a-failover.md', async (follow) => {
    const told = Number(
      /Discarded: +(\d+) commits that only db1 had/.exec(await follow('1. Read the status and the history'))?.[1],
    );
    assert(told >= 5, `five acknowledged commits are lost, but the status tells ${told}`);
    await awaitTold(stage, [told]);
    assert.equal(await countSavedMarks(stage), 5);
    await follow('3. Confirm the loss');
  });
  await awaitTold(stage, []);
  await awaitOneHistory(stage);
}

/** The records of the standby still call it synchronous, so nothing but the former primary knows of the loss. */
export async function tellSynchronousLoss({ stage, folder }: Scene): Promise<void> {
  const { testbed } = stage;
  folder.set({ 'postgres.replication.mode': 'sync' });
  await folder.expectExit(0, 'apply region.yaml --yes --restart');
  const first = await findPrimary(stage);
  const second = stage.otherThan(first);
  const loseNode = async (node: string) => {
    await testbed.net('cut', node);
    await testbed.power('off', node);
  };
  const bringBack = async (node: string) => {
    await testbed.net('heal', node);
    await testbed.power('on', node);
  };
  const ask = (node: string, sql: string) => () => sqlOn(stage, node, sql);
  await untilHealthy(stage, 120);
  await shell(stage, first, `kill -STOP ${await sqlOn(stage, first, 'select pid from pg_stat_replication')}`);
  await shell(
    stage,
    first,
    `cd /; runuser -u postgres -- timeout 2 psql vmdb_production -c 'insert into marks default values' || :`,
  );
  await testbed.power('off', first);
  await waitForPrimary(stage, second);
  await waitForPower(stage);
  await testbed.power('on', first);
  await untilHealthy(stage, 400);
  assert.match(await stage.must(first, ['cfha', 'confirm-loss', '--plan']), /confirm the loss of \d+ commit/);
  await awaitTold(stage, []);
  await stage.must(first, ['cfha', 'confirm-loss', '--yes']);

  await loseNode(first);
  await untilFits(
    'the primary continues alone',
    ask(second, 'show synchronous_standby_names'),
    (names) => names === '',
  );
  await testbed.power('off', first);
  for (let n = 0; n < 5; n++) await sqlOn(stage, second, 'insert into marks default values');
  await loseNode(second);
  await bringBack(first);
  const unblock = () => stage.on(first, ['pcs', 'quorum', 'unblock', '--force']);
  await untilFits('the lone node has quorum', unblock, ({ code }) => code === 0);
  await waitForPrimary(stage, first);
  await bringBack(second);
  await untilHealthy(stage, 400);
  assert.equal(await sqlOn(stage, first, 'select count(*) from marks'), '0');
  const read =
    (...call: readonly string[]) =>
    async () =>
      (await stage.on(first, ['cfha', ...call])).stdout;
  const pattern = new RegExp(`^Discarded: +([5-9]|\\d\\d+) commits that only ${second} had`, 'm');
  await untilFits('the status reports the loss', read('status'), (text) => pattern.test(text));
}
