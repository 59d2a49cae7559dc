// The keys backup, maintenance and scan on nodes: the units in their sandboxes, the status, and the restore of the
// whole region.
import { applyRegionFile, runKilledAtEveryStep, untilPrimary, withArchive } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { data, shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, untilFits, waitUntil } from '../../harness/waiting.ts';

const keys =
  'backup: { from: standby }\nscan: {}\nmaintenance: { tables: [queue], interval: 5, max_commit_ms: 5000 }\n';

const runUnit = (stage: Stage, node: string, unit: string) =>
  shell(stage, node, `systemctl start ${unit} || { journalctl -o cat -u ${unit} >&2; exit 1; }`);

async function expectStatus(stage: Stage, node: string, [wanted, says]: readonly [number, RegExp]): Promise<void> {
  const { stdout } = await untilFits(
    `cfha status exits with ${wanted}`,
    () => stage.on(node, ['cfha', 'status']),
    (found) => found.code === wanted && says.test(found.stdout),
  );
  stage.say(stdout);
}

async function runTimers(stage: Stage, primary: string, standby: string): Promise<void> {
  await sqlOn(
    stage,
    primary,
    'create table queue (id int primary key); insert into queue select generate_series(1, 50000); delete from queue where id % 10 > 0; vacuum (freeze, analyze) queue; checkpoint',
  );
  const since = Number(await shell(stage, primary, 'crm_attribute -q -N $(crm_node -n) -n cfha-backup-since'));
  expect(since > 0 && since <= Date.now() / 1000, `bootstrap has recorded ${since} as the start of backups`);
  const client = stage.client(900);
  await untilMoreRows(stage, primary, 50);
  for (const node of [standby, primary, standby]) await runUnit(stage, node, 'cfha-backup');
  await runUnit(stage, standby, 'cfha-scan');
  stage.say(
    `     longest gap of the client during backup, proof and scan: ${(await client.stop()).longestGap.toFixed(2)} s`,
  );
  await expectStatus(stage, primary, [0, /last taken 2.*last proved 2/]);
  await waitUntil(
    'the index is rebuilt',
    async () => Number(await sqlOn(stage, primary, "select pg_relation_size('queue_pkey')")) < 200_000,
    120,
  );
  expect((await stage.bootstrap('--check')).code === 0, 'bootstrap --check finds a difference');
}

async function damageStandby(stage: Stage, primary: string, standby: string): Promise<void> {
  await sqlOn(stage, primary, 'checkpoint');
  const file = `${data}/${await sqlOn(stage, standby, "select pg_relation_filepath('queue')")}`;
  await shell(
    stage,
    standby,
    `cfha scan; cp ${file} /root/intact; printf X | dd of=${file} bs=1 seek=8100 conv=notrunc; ! systemctl start cfha-scan`,
  );
  await expectStatus(stage, primary, [3, /vmdb_production\.public\.queue has a damaged page/]);
  expect((await stage.on(primary, ['cfha', 'switchover', '--yes'])).code === 2, 'the damaged standby is promoted');
  await shell(stage, standby, `cat /root/intact >${file}; cfha scan`);
}

async function restoreRegion(stage: Stage, primary: string): Promise<void> {
  const command = ['backup', 'restore-region', stage.region.path];
  const expectRows = async (rows: string): Promise<void> => {
    await untilPrimary(stage);
    for (const node of stage.nodes)
      expect(
        (await sqlOn(stage, node, "select string_agg(n::text, ' ') from rows")) === rows,
        `${node} does not have the rows ${rows}`,
      );
  };
  const to = await sqlOn(
    stage,
    primary,
    'create table rows as select 1 as n; select clock_timestamp() from pg_sleep(0.01)',
  );
  // The recovery stops before this commit, so it ends on a timeline that the region has left.
  await sqlOn(stage, primary, 'insert into rows values (2)');
  await stage.must(primary, ['cfha', 'switchover', '--yes']);
  await sqlOn(stage, await untilPrimary(stage), 'insert into rows values (3)');
  await runKilledAtEveryStep(stage, [...command, '--to', to, '--accept-loss']);
  await expectRows('1');
  await shell(stage, await untilPrimary(stage), 'cfha backup prove; cfha backup check');
  stage.say(await stage.must('admin', [stage.cfha, ...command, '--back', '--accept-loss', '--yes']));
  await expectRows('1 2 3');
  await shell(stage, await untilPrimary(stage), 'cfha backup prove; cfha backup check');
}

export const backupCase: RegionCase = {
  level: 'full',
  from: 'bootstrapped',
  name: 'the units back up, prove, rebuild and scan; the region is set back to a time, and returns',
  play: (plain) =>
    withArchive(plain, plain.region.text + keys, async (stage) => {
      const primary = await untilPrimary(stage);
      await runTimers(stage, primary, stage.otherThan(primary));
      await damageStandby(stage, primary, stage.otherThan(primary));
      await restoreRegion(stage, primary);
      await applyRegionFile(stage, stage.region.text.replace(keys, ''));
      await expectStatus(stage, primary, [0, /^(?![^]*Backups)/]);
    }),
};
