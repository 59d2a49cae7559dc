// A promotion with --accept-loss all reuses the number of a timeline that a cleanly demoted node and a running standby
// have.
import assert from 'node:assert/strict';
import { readPair } from '../../../harness/endings/ending.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { data, pcs, shell, sql, waitUntilStreaming } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { waitUntil } from '../../../harness/waiting.ts';

const timelineQuery = 'select left(pg_walfile_name(pg_current_wal_lsn()), 8)';

const readAttribute = async (stage: Stage, node: string, name: string): Promise<string | undefined> =>
  (await stage.look())?.attributes[node]?.[`postgresql-${name}`];

async function untilNotes(stage: Stage, node: string, wanted: string): Promise<void> {
  const query = ['runuser', '-u', 'postgres', '--', 'psql', '-XAtc', 'select note from notes order by 1'];
  await waitUntil(`${node} has the notes`, async () => (await stage.on(node, query)).stdout === wanted, 240);
}

async function takeOut(stage: Stage, node: string): Promise<void> {
  await pcs(stage, node, 'node', 'standby', node, '--wait=240');
  const isOut = async () => (await readAttribute(stage, node, 'data-status')) === 'DISCONNECT';
  await waitUntil(`${node} is recorded as out of date`, isOut, 120);
}

async function giveUpTimeline(stage: Stage): Promise<void> {
  const { primary: follower, standby: chosen } = await readPair(stage);
  const demoted = stage.nodes.find((node) => node !== follower && node !== chosen) ?? '';
  await sql(stage, follower, "create table notes as select 'shared' as note");
  await untilNotes(stage, chosen, 'shared\n');
  await takeOut(stage, chosen);

  await stage.must(demoted, ['cfha', 'switchover', '--to', demoted, '--yes']);
  await sql(stage, demoted, "insert into notes values ('lost')");
  const givenUp = await sql(stage, demoted, timelineQuery);
  await untilNotes(stage, follower, 'lost\nshared\n');
  await takeOut(stage, follower);
  await pcs(stage, demoted, 'node', 'standby', demoted, '--wait=240');
  await pcs(stage, chosen, 'node', 'unstandby', chosen, follower, '--wait=240');

  const postmaster = (await shell(stage, follower, `head -n 1 ${data}/postmaster.pid`)).trim();
  stage.say(await stage.must(chosen, ['cfha', 'failover', '--to', chosen, '--accept-loss', 'all', '--yes']));
  await stage.must(follower, ['test', '!', '-e', `/proc/${postmaster}`]);
  assert.equal(await sql(stage, chosen, timelineQuery), givenUp);
  // PostgreSQL admits a standby of the same timeline number once the primary's WAL is as long as the standby's.
  await sql(stage, chosen, "insert into notes values ('new'); select pg_switch_wal()");

  await pcs(stage, chosen, 'node', 'unstandby', demoted);
  for (const node of [follower, demoted]) {
    const isRefused = async () => (await readAttribute(stage, node, 'evidence'))?.startsWith('diverged');
    await waitUntil(`the comparison finds that ${node} has diverged`, isRefused, 240);
    assert.doesNotMatch(await sql(stage, chosen, 'select application_name from pg_stat_replication'), RegExp(node));
    const { code, stdout, stderr } = await stage.on(chosen, ['cfha', 'unlock', node, '--yes']);
    assert(
      code === 2 && /--accept-loss \d+/.test(stdout + stderr),
      `cfha unlock asks for no consent:\n${stdout}${stderr}`,
    );
    await stage.must(chosen, ['cfha', 'rejoin', node, '--clone', '--accept-loss', '--yes']);
    await waitUntilStreaming(stage, node);
    await untilNotes(stage, node, 'new\nshared\n');
  }
}

export const givenUpCase: RegionCase = {
  name: 'async: no node follows another timeline with the number of one that was given up',
  level: 'full',
  labels: ['data-safety'],
  mode: 'async',
  play: giveUpTimeline,
};
