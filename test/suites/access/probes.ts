// What cfha assumes about PostgreSQL when it probes, logs in and shuts down. The suite `versions` plays this with each
// major version.
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { findProcess } from '../../../lib/host/processes/processes.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { LockoutCause } from '../../../lib/postgres/client/lockout.ts';
import { checkForLostSocket } from '../../../lib/postgres/client/lost-socket.ts';
import { disableNewerTimeouts } from '../../../lib/postgres/client/session-settings.ts';
import { query } from '../../../lib/postgres/client/session.ts';
import { parsePidFile, type PidFile } from '../../../lib/postgres/server/pidfile.ts';
import { serverStatusSql } from '../../../lib/postgres/server/queries.ts';
import { shutDown } from '../../../lib/postgres/server/shutdown.ts';
import { probePostmaster, probeWithStartupMessage } from '../../../lib/postgres/client/ssl-probe.ts';
import { findUnloggedLossOnHost } from '../../../lib/postgres/server/unlogged.ts';
import { asSuperuser, must, type Server } from '../../harness/bootstrap/server.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, untilFits } from '../../harness/waiting.ts';
import { createEncrypted } from './tls.ts';

const timeoutMs = 120_000;
const dataOf = ({ root }: Server): string => join(root, 'main');
const readMajor = (server: Server): number => Number(readFileSync(join(dataOf(server), 'PG_VERSION'), 'utf8'));

function readPidFile(server: Server): PidFile {
  const file = parsePidFile(readFileSync(join(dataOf(server), 'postmaster.pid'), 'utf8'));
  expect(file !== undefined, 'no server runs');
  return file;
}

async function probesSilently(server: Server): Promise<void> {
  const readLog = () => must(['sh', '-c', 'cat "$1"/log/*', 'sh', dataOf(server)]);
  const before = await untilFits('the start in the log', readLog, (log) => log.includes('ready to accept'));
  const tcp = { host: '127.0.0.1', port: server.port };
  const answers = [
    await probePostmaster(tcp, timeoutMs),
    await probePostmaster({ ...tcp, host: server.root }, timeoutMs),
    await probeWithStartupMessage({ ...tcp, user: 'replicator', encrypted: true }, timeoutMs),
  ];
  process.kill(readPidFile(server).pid, 'SIGSTOP');
  answers.push(await probePostmaster(tcp, 200).finally(() => process.kill(readPidFile(server).pid, 'SIGCONT')));
  expect(answers.join() === 'answers,answers,answers,ETIMEDOUT', answers.join());
  await asSuperuser(server, `do 'begin raise log ''the mark''; end'`);
  const added = (await untilFits('the mark', readLog, (log) => log.includes('the mark'))).slice(before.length);
  expect(/^(.*(the mark|CONTEXT|checkpoint).*\n)+$/.test(added), `the server has logged:\n${added}`);
}

async function namesUnloggedTables(server: Server): Promise<void> {
  await asSuperuser(server, 'create unlogged table filled as select 1; create unlogged table empty (n serial)');
  const lines = await findUnloggedLossOnHost(createSpawnExec(), {
    data: dataOf(server),
    bindir: server.bindir,
    user: 'postgres',
  });
  expect(lines.length === 1 && /: public\.filled in postgres \([^)]+\)\. /.test(lines.join()), lines.join());
}

/** Returns the lockout of a role; else the kind of the failure, or `none`. */
async function logIn(server: Server, user: string, database = 'postgres'): Promise<string> {
  const { root, port } = server;
  const settings = disableNewerTimeouts(readMajor(server));
  const password = user === 'passwordless' ? undefined : 'secret';
  const target = { host: root, port, user, database, password, as: statSync(root), timeoutMs, settings };
  const [result] = await query(target, (rows) => [serverStatusSql][rows.length]);
  if (result === undefined || 'rows' in result) return 'none';
  const { lockout, kind } = await checkForLostSocket(result.failure, target, readPidFile(server));
  return lockout ?? kind;
}

const logins: readonly (readonly [
  role: string,
  method: string,
  sql: string,
  expected: LockoutCause | 'none' | 'full',
])[] = [
  ['rejected', 'reject', '', 'pg_hba.conf'],
  ['unmapped', 'peer map=none', '', 'pg_hba.conf'],
  ['clear', 'password', '', 'pg_hba.conf'],
  ['passwordless', 'scram-sha-256', '', 'pg_hba.conf'],
  ['changed', 'scram-sha-256', `alter role changed password 'other'`, 'password'],
  ['expired', 'scram-sha-256', `alter role expired valid until '2000-01-01'`, 'password'],
  ['barred', 'trust', 'alter role barred nologin', 'role'],
  ['dropped', 'trust', 'drop role dropped', 'role'],
  ['limited', 'trust', 'alter role limited connection limit 0', 'full'],
  ['preloading', 'trust', 'alter role preloading set session_preload_libraries = gone', 'settings'],
  [
    'hasty',
    'trust',
    `select format('alter role hasty set %I = 1', name) from pg_settings where name ~ '_timeout$' and context = 'user' \\gexec\n`,
    'none',
  ],
];

async function tellsLockouts(server: Server): Promise<void> {
  const check = async (expected: string, role: string, database?: string): Promise<void> => {
    const found = await logIn(server, role, database);
    expect(found === expected, `${role} in ${database ?? 'postgres'}: ${found}, not ${expected}`);
  };
  const rules = logins.map(([role, method]) => `local all ${role} ${method}\n`);
  writeFileSync(join(dataOf(server), 'pg_hba.conf'), `local all postgres peer\n${rules.join('')}`);
  const roles = logins.map(([role, , sql]) => `create role ${role} login password 'secret'; ${sql};`);
  await asSuperuser(server, `select pg_reload_conf(); ${roles.join('\n')}`);
  await untilFits(
    'the reload',
    () => logIn(server, 'barred'),
    (found) => found === 'role',
  );
  for (const [role, , , expected] of logins) await check(expected, role);
  await asSuperuser(
    server,
    'revoke connect on database template1 from public; revoke all on function pg_control_system from public',
  );
  await check('privilege', 'hasty');
  for (const database of ['nowhere', 'template0', 'template1']) await check('database', 'hasty', database);
  rmSync(join(dataOf(server), 'global/pg_filenode.map'));
  await check('failed', 'postgres');
  rmSync(join(server.root, `.s.PGSQL.${server.port}`));
  await check('socket', 'postgres');
}

async function stopsDespiteSilentClients(server: Server): Promise<void> {
  const postmaster = findProcess(readPidFile(server).pid);
  expect(postmaster !== undefined, 'no server runs');
  const identity = { data: dataOf(server), uid: statSync(server.root).uid, programs: server.bindir };
  const open = () => connect(server.port, '127.0.0.1').on('error', () => undefined);
  // The first connection holds a smart shutdown open, during which the second one gets a dead-end process.
  const clients = [open()];
  await probePostmaster({ host: '127.0.0.1', port: server.port }, timeoutMs);
  process.kill(postmaster.pid, 'SIGTERM');
  await untilFits(
    'the shutdown',
    () => Promise.resolve(readPidFile(server).status),
    (status) => status === 'stopping',
  );
  clients.push(open());
  await probePostmaster({ host: '127.0.0.1', port: server.port }, timeoutMs);
  // The limit is below authentication_timeout, after which the server would end the connection itself.
  const how = await shutDown(postmaster, identity, { fastMs: 50_000, killMs: 52_000 });
  for (const client of clients) client.destroy();
  expect(how === 'fast', `the shutdown was ${how}`);
}

export const probeTests: readonly Case<Server>[] = [
  {
    name: 'probes leave no line in the log, lockouts have their causes, and silent clients block no shutdown',
    level: 'full',
    play: async (server) => {
      await createEncrypted(server);
      for (const step of [probesSilently, namesUnloggedTables, tellsLockouts, stopsDespiteSilentClients])
        await step(server);
    },
  },
];
