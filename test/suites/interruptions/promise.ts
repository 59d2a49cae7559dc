// The two ways in which PostgreSQL confirms a row that no standby has, although its settings are synchronous.
import assert from 'node:assert/strict';
import { sqlOn } from '../../harness/region/several.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { bin, shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { sleep } from '../../harness/testbed/processes.ts';
import { untilFits, waitUntil } from '../../harness/waiting.ts';
import { applicationArgv, findRoles, untilWrites } from './words.ts';

const stallStream = (stage: Stage, primary: string) => shell(stage, primary, "pkill -STOP -f 'postgres: [w]alsender'");

async function reportCancelledCommit(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  await untilWrites(stage, 60);
  await stallStream(stage, primary);
  const insert = [...applicationArgv(stage), '-c', 'insert into probe values (119)'];
  const { stdout } = await stage.on('admin', ['timeout', '--signal=INT', '2', ...insert]);
  assert.equal(stdout, 'INSERT 0 1\n');
  await stage.testbed.power('off', primary);
  await untilWrites(stage, 120);
  await untilHealthy(stage, 240);
  assert.equal(await sqlOn(stage, standby, 'select count(*) from probe where n = 119'), '0');
  const run =
    (...words: readonly string[]) =>
    () =>
      stage.on('admin', [stage.cfha, ...words, stage.region.path]);
  await untilFits('the history counts that commit', run('history'), ({ stdout }) =>
    stdout.includes('up to 1 reported as a success to clients that had cancelled'),
  );
  await untilFits('the status reports a loss', run('status'), ({ stdout }) => /^Discarded: /m.test(stdout));
}

/** The publisher is a second server on the standby's node, which survives. */
async function keepSubscribedRows(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const asPostgres = (script: string) =>
    stage.must(standby, ['runuser', '-u', 'postgres', '--', 'sh', '-euc', `cd /tmp; ${script}`]);
  const onPublisher = async (text: string) => (await asPostgres(`psql -XAtq -p 5999 -c '${text}' postgres`)).trim();
  await asPostgres(`${bin}/initdb -N -D shop; echo 'host all all all trust' >>shop/pg_hba.conf
    ${bin}/pg_ctl -D shop -l shop.log -o '-p 5999 -h 0.0.0.0 -c wal_level=logical -c wal_sender_timeout=4s' start`);
  await onPublisher('create table orders (n serial primary key); create publication shop for table orders');
  await sqlOn(stage, primary, 'create table orders (n int primary key)');
  const source = `host=${addressOf(standby)} port=5999 user=postgres`;
  await sqlOn(stage, primary, `create subscription shop connection '${source}' publication shop`);
  const readSetting = () => sqlOn(stage, primary, 'select subsynccommit from pg_subscription');
  await waitUntil('the subscription waits for the standby', async () => (await readSetting()) === 'on', 90);
  await onPublisher('insert into orders default values');
  await waitUntil(
    'the first row',
    async () => (await sqlOn(stage, primary, 'select count(*) from orders')) === '1',
    60,
  );
  await stallStream(stage, primary);
  for (let n = 0; n < 8; n++) await onPublisher('insert into orders default values').then(() => sleep(500));
  await stage.testbed.power('off', primary);
  await untilWrites(stage, 120);
  await onPublisher('insert into orders default values');
  await waitUntil('the last row', async () => (await sqlOn(stage, standby, 'select max(n) from orders')) === '10', 90);
  assert.equal(await sqlOn(stage, standby, 'select count(*) from orders'), '10');
  await sqlOn(stage, standby, 'alter subscription shop set (synchronous_commit = local)');
  const status = await untilFits(
    'the status names the subscription',
    () => stage.on(standby, ['cfha', 'status']),
    ({ stdout }) => /^Lost on a failure now: .*the subscription shop/m.test(stdout),
  );
  assert.notEqual(status.code, 0);
}

export const promiseCases: readonly RegionCase[] = [
  {
    name: 'a commit whose client has cancelled its wait is counted as a loss',
    level: 'full',
    ends: 'otherwise',
    play: reportCancelledCommit,
  },
  {
    name: 'a subscription loses no row in a failover, and one that does not wait is named',
    level: 'full',
    ends: 'otherwise',
    play: keepSubscribedRows,
  },
];
