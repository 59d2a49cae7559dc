// The commands that move or stop the primary, on a region with a client or with known rows.
import { appendFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { readPair } from '../../harness/endings/ending.ts';
import { untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { expectPlanOnHosts } from '../../harness/region/node-contents.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { pcs, sql, stopNode } from '../../harness/region/words.ts';
import { whileWriting } from '../../harness/region/writing.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

const cfha = (stage: Stage, node: string, words: string): Promise<string> =>
  stage.must(node, ['cfha', ...words.split(' '), '--yes']);

async function expectAnswer(stage: Stage, node: string, [query, wanted]: readonly [string, string]): Promise<void> {
  const found = (await sql(stage, node, query)).trim();
  expect(found === wanted, `${node}: ${query}: ${found}, not ${wanted}`);
}

const isPrimary = ['select pg_is_in_recovery()', 'f'] as const;

async function planChanges(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  await cfha(stage, standby, 'switchover');
  await expectAnswer(stage, standby, isPrimary);

  await cfha(stage, standby, `standby ${standby}`);
  await expectAnswer(stage, primary, isPrimary);
  await cfha(stage, primary, `unstandby ${standby}`);
  await untilPrimary(stage);

  const before = await sql(stage, primary, 'select now()');
  await cfha(stage, primary, `restart ${primary}`);
  await expectAnswer(stage, primary, [`select pg_postmaster_start_time() > '${before}', pg_is_in_recovery()`, 't|f']);
  await untilPrimary(stage);

  const isManaged = async (): Promise<boolean> =>
    !/management is DISABLED|unmanaged|maintenance/.test(await stage.must(primary, ['crm_mon', '-1']));
  await cfha(stage, primary, 'pause --for 1h --why cabling');
  expect(!(await isManaged()), 'Pacemaker manages the paused region');
  await cfha(stage, standby, 'resume');
  expect(await isManaged(), 'Pacemaker does not manage the resumed region');
  await expectAnswer(stage, primary, isPrimary);
}

async function promoteOutdatedStandby(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  const hasStatus = (name: string, value: string) => async () =>
    (await stage.look())?.attributes[standby]?.[`postgresql-${name}`] === value;
  await sql(stage, primary, "create table notes as select 'shared' as note");
  await waitUntil(
    'the standby has the table',
    async () => (await sql(stage, standby, "select to_regclass('notes')")).includes('notes'),
    120,
  );
  await cfha(stage, primary, `standby ${standby}`);
  await waitUntil('the standby is recorded as out of date', hasStatus('data-status', 'DISCONNECT'), 120);
  await sql(stage, primary, "insert into notes values ('lost')");
  await stopNode(stage, standby, primary);
  await pcs(stage, standby, 'node', 'unstandby', standby, '--wait=180');

  const { code, stdout, stderr } = await stage.on(standby, ['cfha', 'failover', '--to', standby, '--yes']);
  expect(
    code === 2 && (stdout + stderr).includes('--accept-loss all'),
    `without consent: exit code ${code}\n${stdout}${stderr}`,
  );
  await expectAnswer(stage, standby, ['select pg_is_in_recovery()', 't']);
  stage.say(await cfha(stage, standby, `failover --to ${standby} --accept-loss all`));
  await sql(stage, standby, "insert into notes values ('new')");

  await pcs(stage, standby, 'cluster', 'start', primary);
  expect((await untilPrimary(stage)) === standby, 'the former primary has taken its role back');
  const notes = () => sql(stage, primary, 'select note from notes order by 1');
  await waitUntil(
    'the former primary has the rows of the new one',
    async () => (await notes()) === 'new\nshared\n',
    120,
  );
  await untilHealthy(stage, 120);
}

/** One more byte makes the administrator's executable differ from that of the nodes. */
async function planUpgrade(stage: Stage): Promise<void> {
  const other = join(stage.region.folder, 'other/cfha');
  cpSync(stage.cfha, other);
  appendFileSync(other, '\n');
  await expectPlanOnHosts(stage, /db2\/executable/, () =>
    stage.must('admin', [other, 'upgrade-cfha', stage.region.path, '--plan', '--yes']),
  );
}

const about = { level: 'release', labels: ['data-safety'], from: 'bootstrapped' } as const;

export const commandCases: readonly RegionCase[] = [
  {
    ...about,
    name: 'the plan of cfha upgrade-cfha replaces no executable',
    covers: ['upgrade-cfha --plan'],
    ends: 'as it began',
    play: planUpgrade,
  },
  {
    ...about,
    name: 'a switchover, a node in standby, a restart and a pause lose no acknowledged row',
    covers: ['switchover', 'standby', 'unstandby', 'restart', 'pause', 'resume'],
    ends: 'as it began',
    play: async (stage) => {
      await whileWriting(stage, 'planned changes', () => planChanges(stage));
    },
  },
  {
    ...about,
    name: 'cfha failover promotes an outdated standby only with consent, and the former primary follows it',
    covers: ['failover'],
    play: promoteOutdatedStandby,
  },
];
