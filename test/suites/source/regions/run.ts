// cfha bootstrap turns 10 GB of PostgreSQL 13 into a region of 17, on bare Debian 13 nodes. A test needs about 40 GB of
// disk space.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { asService } from '../../../harness/bootstrap/source.ts';
import { installVersion } from '../../../harness/postgres/node-installation.ts';
import { sqlOn, type SqlTarget } from '../../../harness/region/several.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { expect } from '../../../harness/waiting.ts';
import { checksumsSql, isLargeSql, largeTablesSql } from '../large.ts';

const old = { programs: '/opt/postgresql-13/bin', data: '/var/lib/postgresql/old', port: 5440 };
const timeoutMs = 40 * 60_000;
const contentSql = `${checksumsSql}\nSELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'`;

const locateSource = (stage: Stage): SqlTarget => ({ node: stage.nodes[0], port: old.port, timeoutMs });

async function controlSource(stage: Stage, action: 'start' | 'stop'): Promise<void> {
  const pgCtl = asService(`${old.programs}/pg_ctl`, '-D', old.data, '-w', '-t', '600', '-l', `${old.data}.log`, action);
  await stage.must(stage.nodes[0], pgCtl, { timeoutMs });
}

/** Starts the old server on the first node. As on an appliance, the role root owns the database. */
async function createLargeSource(stage: Stage): Promise<void> {
  const [first] = stage.nodes;
  const append = (file: string, input: string) => stage.must(first, ['tee', '-a', `${old.data}/${file}`], { input });
  await installVersion(stage, 13);
  // The region file names no version, so 17 must be the only one at Debian's path.
  for (const node of stage.nodes) await stage.must(node, ['mv', '/usr/lib/postgresql/13', '/opt/postgresql-13']);
  await stage.must(first, asService(`${old.programs}/initdb`, '-D', old.data, '--encoding=UTF8', '--locale=C.UTF-8'));
  await append('postgresql.conf', `port = ${old.port}\nlisten_addresses = '*'\nfsync = off\n`);
  await append('pg_hba.conf', 'host all postgres 0.0.0.0/0 md5\n');
  await controlSource(stage, 'start');
  const password = randomBytes(18).toString('base64url');
  writeFileSync(join(stage.region.folder, 'source.password'), `${password}\n`, { mode: 0o600 });
  const source = locateSource(stage);
  await sqlOn(
    stage,
    { ...source, database: 'postgres' },
    `ALTER ROLE postgres PASSWORD '${password}'; CREATE ROLE root LOGIN; CREATE DATABASE vmdb_production OWNER root`,
  );
  await sqlOn(stage, source, `SET ROLE root;\n${largeTablesSql}`);
  expectEqual(await sqlOn(stage, source, isLargeSql), 't', 'the source has 10 GB');
}

/** `source` is the value of `postgres.source`. */
async function bootstrapFromSource(stage: Stage, source: string): Promise<void> {
  const text = stage.region.text
    .replace('postgres:\n', `$&  source: { ${source} }\n`)
    .replace('owner: cloudforms', 'owner: root');
  const withSource = withRegionFile(stage, 'bring.yaml', text);
  const startMs = performance.now();
  const { code, stdout, stderr } = await stage.on(
    'admin',
    [stage.cfha, 'bootstrap', withSource.region.path, '--accept', 'SOURCE_DIFFERS'],
    {
      timeoutMs,
    },
  );
  expect(code === 0, `bootstrap: exit code ${code}\n${stdout}${stderr}`);
  stage.say(`bootstrap took ${Math.round((performance.now() - startMs) / 1000)} s`);
  await untilHealthy(stage, 180);
  await expectBootstrap(withSource, 0, '--check');
}

type Way = Readonly<{ name: string; source: string; needsStoppedSource: boolean }>;

const ways: readonly Way[] = [
  {
    name: 'dump',
    source: `dump: { address: 10.77.0.11, port: ${old.port}, user: postgres, password: { file: source.password }, stop: true }`,
    needsStoppedSource: false,
  },
  { name: 'upgrade', source: `upgrade: { data: ${old.data}, programs: ${old.programs} }`, needsStoppedSource: true },
];

const buildCase = ({ name, source, needsStoppedSource }: Way): RegionCase => ({
  name: `${name}: 10 GB of PostgreSQL 13 become a region of 17, with the same rows on both nodes`,
  level: 'bench',
  from: 'bare',
  ends: 'otherwise',
  play: async (stage) => {
    await createLargeSource(stage);
    const before = await sqlOn(stage, locateSource(stage), contentSql);
    if (needsStoppedSource) await controlSource(stage, 'stop');
    await bootstrapFromSource(stage, source);
    for (const node of stage.nodes) {
      const query = (sql: string) => sqlOn(stage, { node, timeoutMs }, sql);
      expectEqual(await query("SELECT current_setting('server_version_num')::int / 10000"), '17', `${node}: version`);
      expectEqual(await query(contentSql), before, `${node}: rows, checksums and owner`);
    }
  },
});

await runSuite({ cases: ways.map(buildCase), play: onTestbed({ name: 'source', suite: 'trixie' }) });
