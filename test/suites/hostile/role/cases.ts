// A role of the database, which wants that a superuser calls what it has made.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { formatRolesAndDatabasesSql } from '../../../../bootstrap/database/roles.ts';
import { formatServerFactsSql } from '../../../../bootstrap/server/facts.ts';
import { createServerChecker } from '../../../../status/serve/watch.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { withServiceClient } from '../../../../lib/postgres/client/libpq/service-file.ts';
import { formatPgOptionsAssignment } from '../../../../lib/postgres/client/session-settings.ts';
import { query } from '../../../../lib/postgres/client/session.ts';
import { sourceSizeArgv } from '../../../../lib/postgres/data/base-backup.ts';
import { healthRole, healthRoleSql } from '../../../../lib/postgres/server/health-role.ts';
import { waitForCheckpoint } from '../../../../lib/postgres/server/promotion-checkpoint.ts';
import { serverStatusSql } from '../../../../lib/postgres/server/queries.ts';
import { terminateConflictingSessionsSql } from '../../../../lib/postgres/server/replay-conflicts.ts';
import { formatCertificateSql } from '../../../../status/collect/server/certificate.ts';
import { primaryTimelineSql } from '../../../../status/judge/cluster/timeline-records.ts';
import { shutdownBlockersSql } from '../../../../operate/roles/switchover/shutdown-blockers.ts';
import { buildRetentionSql } from '../../../../sites/wal-retention/policy.ts';
import { collationQueries, serverSql } from '../../../../status/collect/inspection/server.ts';
import { serverWalStateSql } from '../../../../backup/wal/required-wal.ts';
import { postgresPrograms } from '../../../harness/agent/programs.ts';
import { aSpec } from '../../../unit/bootstrap/pretend-hosts.ts';
import { expectThat, type Case } from '../server/case.ts';
import { hostileDatabase, readOnly, type HostileDatabase } from './server.ts';
import { healthStateSql } from '../../../../lib/postgres/server/health-state.ts';

const port = 5432;
const verifiers = { replicator: 'SCRAM-SHA-256$4096:c2FsdA==$a:b', cloudforms: 'SCRAM-SHA-256$4096:c2FsdA==$a:b' };

/** Everything that a session in TypeScript asks. */
const questions: Readonly<Record<string, string>> = {
  'the agent’s monitor': serverStatusSql,
  'the agent, before a promotion': terminateConflictingSessionsSql,
  'cfha status': healthStateSql,
  'cfha status, the certificate': formatCertificateSql(),
  'cfha status, what holds a shutdown up': shutdownBlockersSql,
  'cfha verify, records of promotions': primaryTimelineSql,
  'cfha wal': serverWalStateSql,
  'cfha global, WAL for the other site': buildRetentionSql(['db2']),
};

async function sessions({ folder, user }: HostileDatabase): Promise<void> {
  for (const [name, sql] of Object.entries(questions)) {
    const target = {
      host: folder,
      port,
      user: 'postgres',
      database: 'postgres',
      as: user,
      owner: true,
      timeoutMs: 10_000,
    };
    const [answer] = await query(target, (rows) => (rows.length === 0 ? sql : undefined));
    expectThat(answer !== undefined && 'rows' in answer, `${name}: ${JSON.stringify(answer)}`);
  }
}

/** `mayWrite`: what it has to report of a server whose sessions may, or may not. */
async function serve({ folder, user }: HostileDatabase, mayWrite = true): Promise<void> {
  for (const role of ['postgres', healthRole]) {
    const target = { host: folder, port, user: role, database: 'postgres', as: user, owner: role === 'postgres' };
    const watched = createServerChecker({
      target,
      gate: () => Promise.resolve(true),
      limitMs: 10_000,
      freshMs: 0,
      testWriteValidMs: 0,
    });
    const { failure, written, state } = await watched.find();
    watched.end();
    const isRight = failure === undefined && written === mayWrite && state?.mayWrite === mayWrite;
    expectThat(isRight, `cfha serve as ${role}: ${JSON.stringify({ failure, written, state })}`);
  }
}

/** psql by the scripts of bootstrap and verify: as the server's owner, with the settings in PGOPTIONS. */
function scripts({ folder }: HostileDatabase): void {
  const texts = {
    'cfha bootstrap': formatServerFactsSql(aSpec()),
    'roles of a region': formatRolesAndDatabasesSql(aSpec(), verifiers),
    'cfha verify': serverSql,
    collations: collationQueries.join(';\n'),
  };
  for (const [name, input] of Object.entries(texts)) {
    const psql = [
      join(postgresPrograms(), 'psql'),
      '-XAtq',
      '-v',
      'ON_ERROR_STOP=1',
      '-h',
      folder,
      '-d',
      'postgres',
      '-f',
      '-',
    ];
    const out = execFileSync('runuser', ['-u', 'postgres', '--', 'env', formatPgOptionsAssignment(), ...psql], {
      cwd: '/',
      input,
      encoding: 'utf8',
    });
    expectThat(out !== '' || name === 'roles of a region', `${name}: no answer`);
  }
}

/** Programs that ask another server, by a service file. */
async function services({ folder, user }: HostileDatabase): Promise<void> {
  const psql = join(postgresPrograms(), 'psql');
  const database = { host: folder, port: String(port), user: 'postgres', dbname: 'postgres' };
  const prefix = `${folder}/ask-`;
  await withServiceClient(
    { prefix, user, exec: createSpawnExec(), services: { database }, passwords: 'scram-sha-256' },
    async (other) => {
      const { code, stderr } = await other.run(sourceSizeArgv(psql, 'database'), { timeoutMs: 10_000 });
      expectThat(code === 0, `how large a server is: ${stderr}`);
      await waitForCheckpoint(other, { psql, left: () => 10_000 });
    },
  );
}

/** Without the settings of ours: what the others do not call could be called. */
function control({ folder, calls }: HostileDatabase): void {
  const sql = `select json_build_object('x', 1 + 1), pg_is_in_recovery() where 'a' = 'a'`;
  const argv = [
    join(postgresPrograms(), 'psql'),
    '-X',
    '-h',
    folder,
    '-d',
    'postgres',
    '-c',
    'set statement_timeout = 0',
    '-c',
    sql,
  ];
  try {
    execFileSync('runuser', ['-u', 'postgres', '--', ...argv], { cwd: '/', stdio: 'ignore' });
  } catch {
    // what it calls returns nothing
  }
  expectThat(
    calls().some((line) => line.includes('by postgres')),
    'a session with the role’s settings calls nothing of the role’s: this proves nothing',
  );
}

export const cases: readonly Case[] = [
  {
    name: 'a role with CREATE on public has a function or an operator for each of PostgreSQL’s own, and settings for role and database',
    run: async () => {
      const database = await hostileDatabase(healthRoleSql);
      try {
        expectThat(database.made > 2000, `${String(database.made)} functions and operators were made`);
        for (const ask of [sessions, serve, services]) await ask(database);
        scripts(database);
        database.execute(readOnly);
        for (const ask of [sessions, services]) await ask(database);
        await serve(database, false);
        scripts(database);
        expectThat(database.calls().length === 0, `called: ${[...new Set(database.calls())].join(', ')}`);
        control(database);
      } finally {
        database.end();
      }
    },
  },
];
