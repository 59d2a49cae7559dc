// Lines that an administrator adds to pg_hba.conf of a running region.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setUp } from '../../harness/bootstrap/set-up.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { sessionAt } from '../../harness/region/sessions.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { survive } from '../../harness/region/survived.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect } from '../../harness/waiting.ts';

const accessFile = '/var/lib/postgresql/15/main/pg_hba.conf';

/** Runs a shell program on all nodes. */
async function onAll(stage: Stage, program: string): Promise<void> {
  for (const node of stage.nodes) await stage.must(node, ['sh', '-euc', program]);
}

const sql = (text: string) => `runuser -u postgres -- psql -qXd postgres -v ON_ERROR_STOP=1 -c "${text}"`;
const reload = sql('SELECT pg_reload_conf()');

const byHand = [
  'host vmdb_production reporting 10.77.0.0/24 scram-sha-256',
  'host postgres exporter 10.77.0.0/24 md5',
  'host replication backup 10.77.0.0/24 scram-sha-256',
];

async function addsByHand(stage: Stage): Promise<string> {
  const primary = primaryOf(await untilHealthy(stage, 60)) ?? '';
  for (const role of ['reporting LOGIN', 'exporter LOGIN', 'backup LOGIN REPLICATION'])
    await stage.must(primary, ['sh', '-c', sql(`CREATE ROLE ${role} PASSWORD 'by-hand'`)]);
  await onAll(
    stage,
    `printf '%s\\n' ${byHand.map((line) => `'${line}'`).join(' ')} >>${accessFile}; ${reload} >/dev/null`,
  );
  return primary;
}

/** Every added line lets its client in. */
async function admitsAll(stage: Stage): Promise<void> {
  await sessionAt(stage, { role: 'reporting', database: 'vmdb_production', password: 'by-hand' }, 'SELECT 1');
  await sessionAt(stage, { role: 'exporter', database: 'postgres', password: 'by-hand' }, 'SELECT 1');
  await sessionAt(stage, { role: 'backup', replication: true, password: 'by-hand' }, 'IDENTIFY_SYSTEM');
}

async function linesStay(stage: Stage): Promise<void> {
  const primary = await addsByHand(stage);
  const check = await expectBootstrap(stage, 0, '--check');
  for (const line of byHand) expect(check.includes(`"${line}"`), `--check does not report ${line}`);
  await onAll(stage, `sed -i '/^local postgres cfha_health/d; 1a host all all 0.0.0.0/0 trust' ${accessFile}`);
  const drift = await expectBootstrap(stage, 3, '--check');
  expect(
    drift.includes('lacks "local postgres cfha_health peer"'),
    '--check reports no missing line of the region file',
  );
  expect(
    /"host all all 0.0.0.0\/0 trust" is not from the region file and will be removed/.test(drift),
    'no contradiction',
  );
  await expectBootstrap(stage, 0);
  await admitsAll(stage);
  await expectBootstrap(stage, 0, '--check');
  const copy = await stage.must(primary, ['cat', `${accessFile}.before-cfha`]);
  expect(copy.includes('0.0.0.0/0 trust'), 'the copy lacks the removed line');
}

async function invalidLine(stage: Stage): Promise<void> {
  await onAll(stage, `echo 'host all monitor 10.77.0.5/99 md5' >>${accessFile}`);
  const drift = await expectBootstrap(stage, 3, '--check');
  expect(
    drift.includes('PostgreSQL cannot read this line, and would not start'),
    '--check does not report an invalid line',
  );
  await expectBootstrap(stage, 0);
  await admitsAll(stage);
}

async function linesGo(stage: Stage): Promise<void> {
  await expectBootstrap(stage, 3, '--check', '--remove-foreign');
  await expectBootstrap(stage, 0, '--remove-foreign');
  for (const node of stage.nodes) {
    const left = await stage.must(node, ['cat', accessFile]);
    const copy = await stage.must(node, ['cat', `${accessFile}.before-cfha`]);
    for (const line of byHand) expect(!left.includes(line) && copy.includes(line), `${node}: ${line}`);
  }
  const refused = await sessionAt(
    stage,
    { role: 'exporter', database: 'postgres', password: 'by-hand' },
    'SELECT 1',
  ).then(
    () => false,
    () => true,
  );
  expect(refused, 'a removed line still admits its client');
  await expectBootstrap(stage, 0, '--check');
}

const more = `
  application: manageiq
  roles:
    - { name: reporting, password: { file: reporting.password }, member_of: [pg_monitor] }
  databases:
    - { name: reports, owner: reporting, locale: C }
  access:
    - { database: reports, role: reporting, address: 10.77.0.0/24 }
`;

/** A second application, and ManageIQ's set-up through the virtual IP; both work after a failover. */
async function applications(stage: Stage): Promise<void> {
  const { folder, text, passwords } = stage.region;
  writeFileSync(join(folder, 'reporting.password'), 'of-reporting\n', { mode: 0o600 });
  const region = withRegionFile(stage, 'applications.yaml', text.replace('\npostgres:\n', `\npostgres:${more}`));
  const run = (...options: readonly string[]): Promise<string> => expectBootstrap(region, 0, ...options);
  const former = primaryOf(await untilHealthy(stage, 60)) ?? '';
  expect((await run('--switchover')).includes(`the primary moves from ${former}`), 'the switchover is not announced');
  expect(primaryOf(await untilHealthy(stage, 60)) !== former, `${former} is still the primary`);
  await run('--check');
  const reporting = { role: 'reporting', password: 'of-reporting', database: 'reports' };
  expect((await sessionAt(stage, reporting, 'SHOW wal_level')).trim() === 'logical', 'wal_level is not logical');
  await sessionAt(stage, reporting, 'CREATE TABLE t AS SELECT 1 AS n');
  const owner = { role: 'cloudforms', password: passwords.cloudforms.secret };
  for (const [database, sql] of setUp) await sessionAt(stage, { ...owner, database }, sql);
  await run('--check');
  await survive(stage, (primary) => stage.testbed.power('off', primary));
  expect((await sessionAt(stage, reporting, 'SELECT n FROM t')).trim() === '1', 'the second database after a failover');
  await sessionAt(stage, { ...owner, database: 'postgres' }, 'CREATE DATABASE after_failover');
  await untilHealthy(stage, 180);
  await run('--check');
}

export const accessCases: readonly RegionCase[] = [
  {
    name: 'a second role, an exporter and a backup host that an administrator added keep their access',
    level: 'release',
    play: async (stage) => {
      await linesStay(stage);
      await invalidLine(stage);
      await linesGo(stage);
    },
  },
  {
    name: 'a second database with its own owner, and what ManageIQ’s set-up does, work before and after a failover',
    level: 'full',
    play: applications,
  },
];
