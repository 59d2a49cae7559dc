// Readers, with and without a replay delay: from their first start to the last resort.
import { withArchive } from '../../../harness/region/kinds/jobs.ts';
import { expectBootstrap, type Stage } from '../../../harness/region/stage.ts';
import { waitForPrimary } from '../../../harness/region/until.ts';
import { shell, sql, stopNode } from '../../../harness/region/words.ts';
import { whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import {
  isTrueOn,
  losePrimaryWithReaderAhead,
  waitForRoles,
  waitForStatus,
  waitForTable,
  withReader,
} from './region.ts';

async function exchangeRoles(stage: Stage): Promise<void> {
  const { primary, standby, reader } = await waitForRoles(stage);
  const refusal = await withReader(stage, primary).bootstrap();
  expect(
    refusal.code !== 0 && (refusal.stdout + refusal.stderr).includes('READER_REFUSED'),
    'the primary was made a reader',
  );
  await whileUndisturbed(stage, 'the synchronous standby and the reader exchange their roles', () =>
    expectBootstrap(withReader(stage, standby), 0),
  );
  const names = (await sql(stage, primary, 'show synchronous_standby_names')).trim();
  expect(names === `"${reader}"`, `commits wait for ${names}`);
}

async function loseStandby(stage: Stage): Promise<void> {
  const { primary, standby } = await waitForRoles(stage);
  await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
  await waitUntil(
    'commits wait for no node',
    () => isTrueOn(stage, primary, "current_setting('synchronous_standby_names') = ''"),
    120,
  );
  await waitForStatus(
    stage,
    'no failover works',
    (status) => status['failover_ready'] === false && status.loss_bytes === null,
  );
  await stage.must(primary, ['cfha', 'unstandby', standby, '--yes']);
}

async function failOverWithReaderAhead(stage: Stage): Promise<void> {
  await expectBootstrap(withReader(stage, (await waitForRoles(stage)).reader, '30s'), 0);
  const roles = await waitForRoles(stage);
  await losePrimaryWithReaderAhead(stage, roles);
  await waitForPrimary(stage, roles.standby, 300);
  const lacksTable = "to_regclass('unacknowledged') is null";
  expect(await isTrueOn(stage, roles.standby, lacksTable), 'the reader was not ahead of the new primary');
  await sql(stage, roles.standby, 'create table orders as select 42 as id');
  await waitForTable(stage, roles.reader, 'orders');
  expect(await isTrueOn(stage, roles.reader, lacksTable), 'the reader was not rewound');
  const isDelayed = "current_setting('recovery_min_apply_delay') = '30s'";
  expect(await isTrueOn(stage, roles.reader, isDelayed), 'the reader has lost its delay');
}

async function keepDroppedTable(stage: Stage): Promise<void> {
  const { primary, standby, reader } = await waitForRoles(stage);
  const delayed = withReader(stage, reader, '1d');
  await expectBootstrap(delayed, 0);
  // The replay waits only at commits. This one keeps it before the DROP, whose lock would block the table.
  await sql(stage, primary, 'create table earlier ()');
  await sql(stage, primary, 'drop table orders');
  for (const words of [['restart', reader], ['switchover'], ['standby', reader], ['unstandby', reader]])
    stage.say(await stage.must(primary, ['cfha', ...words, '--yes']));
  expect((await waitForRoles(stage)).primary === standby, 'the switchover has not chosen the standby');
  stage.say((await stage.on(standby, ['cfha', 'status'])).stdout);
  await expectBootstrap(delayed, 0, '--check');
  stage.say(await stage.must('admin', [stage.cfha, 'verify', delayed.region.path, '--static']));
  const dump = await shell(stage, reader, 'cd /; runuser -u postgres -- pg_dump --table=orders postgres');
  expect(/^42$/m.test(dump), 'the reader has lost the dropped table');
}

async function promoteLastReader(stage: Stage): Promise<void> {
  const { primary, standby, reader } = await waitForRoles(stage);
  await sql(stage, primary, 'create table latest ()');
  for (const node of [standby, primary, reader]) await stopNode(stage, reader, node);
  for (const node of [standby, primary]) await stage.testbed.power('off', node);
  await stage.must(reader, ['pcs', 'cluster', 'start', '--wait=300']);
  await shell(
    stage,
    reader,
    `for node in ${primary} ${standby}; do pcs stonith confirm "$node" --force; done; corosync-quorumtool -e 1`,
  );
  await waitUntil(
    `${reader} runs as a standby`,
    async () => (await stage.look())?.attributes[reader]?.['postgresql-replay-delay'],
    300,
  );
  const failover = ['cfha', 'failover', '--to', reader, '--accept-loss', 'all', '--yes'];
  const { stdout, stderr } = await stage.on(reader, failover);
  const [advice = ''] = /pcs resource meta[^]*?-reader-[\w-]+/.exec(stdout + stderr) ?? [];
  expect(advice !== '', `the promotion of a reader was not refused: ${stdout}${stderr}`);
  await shell(stage, reader, advice);
  stage.say(await stage.must(reader, failover));
  await waitForTable(stage, reader, 'latest');
}

const steps = [exchangeRoles, loseStandby, failOverWithReaderAhead, keepDroppedTable, promoteLastReader];

export const roleCases: readonly RegionCase[] = [
  {
    name: 'roles: a reader is never promoted or synchronous, and a delayed one keeps a dropped table',
    level: 'full',
    nodes: 3,
    from: 'bare',
    play: (plain) =>
      withArchive(plain, withReader(plain, plain.nodes[1], '5s').region.text, async (stage) => {
        for (const step of steps) {
          stage.say(`   ${step.name}`);
          await step(stage);
        }
      }),
  },
];
