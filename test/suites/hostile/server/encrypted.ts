// A server as Debian makes it, with TLS: what refuses the hostile ones may not keep anybody from the real one.
import { execFileSync } from 'node:child_process';
import { appendFileSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findUser, getOwnIdentity, type User } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { withServiceClient } from '../../../../lib/postgres/client/libpq/service-file.ts';
import { query } from '../../../../lib/postgres/client/session.ts';
import { postgresPrograms } from '../../../harness/agent/programs.ts';
import { selfSigned } from '../../../harness/postgres/certificate.ts';
import { askingServer, manners } from './asking-server.ts';
import { expectThat, type Case } from './case.ts';

const exec = createSpawnExec();
const port = '15432';

/** A server with a password for postgres, on 127.0.0.1 and in the folder. */
function begin(folder: string, user: User): void {
  const data = join(folder, 'data');
  const own = (path: string, text: string): void => {
    writeFileSync(path, text, { mode: 0o600 });
    chownSync(path, user.uid, user.gid);
  };
  const must = (...argv: readonly string[]) =>
    execFileSync('runuser', ['-u', user.name, '--', ...argv], { stdio: 'pipe', cwd: '/' });
  own(join(folder, 'password'), 'of a test\n');
  const programs = postgresPrograms();
  must(`${programs}/initdb`, '-D', data, '-U', 'postgres', '-A', 'scram-sha-256', `--pwfile=${folder}/password`, '-N');
  const { key, cert } = selfSigned();
  own(join(data, 'server.key'), key);
  own(join(data, 'server.crt'), cert);
  const settings = [
    'ssl = on',
    `port = ${port}`,
    "listen_addresses = '127.0.0.1'",
    `unix_socket_directories = '${folder}'`,
  ];
  appendFileSync(join(data, 'postgresql.conf'), `${settings.join('\n')}\n`);
  must(`${programs}/pg_ctl`, '-D', data, '-l', join(folder, 'log'), '-w', '-t', '120', 'start');
}

async function letsIn(): Promise<void> {
  const user = await findUser('postgres', exec);
  if (user === undefined) throw new Error('there is no user postgres');
  const folder = mkdtempSync('/var/tmp/encrypted-');
  chownSync(folder, user.uid, user.gid);
  try {
    begin(folder, user);
    for (const sslmode of ['disable', 'prefer', 'require'])
      for (const passwords of ['scram-sha-256', 'md5'] as const) {
        const p = { host: '127.0.0.1', port, user: 'postgres', dbname: 'postgres', password: 'of a test', sslmode };
        const result = await withServiceClient(
          { prefix: join(folder, 'ask-'), user, exec, passwords, services: { p } },
          ({ run }) =>
            run([`${postgresPrograms()}/psql`, '-XAtd', 'service=p', '-c', 'select 42'], { timeoutMs: 60_000 }),
        );
        expectThat(result.stdout.trim() === '42', `${sslmode}, ${passwords}: ${result.stderr}`);
      }
  } finally {
    await exec({
      argv: [
        'runuser',
        '-u',
        user.name,
        '--',
        `${postgresPrograms()}/pg_ctl`,
        '-D',
        join(folder, 'data'),
        '-m',
        'immediate',
        'stop',
      ],
    });
    rmSync(folder, { recursive: true, force: true });
  }
}

async function sendsNoPassword(): Promise<void> {
  for (const manner of manners.filter(({ tls }) => tls)) {
    const server = await askingServer(manner);
    const login = { user: 'postgres', database: 'postgres', password: 'of a test', as: getOwnIdentity() };
    const [result] = await query(
      { ...login, host: '127.0.0.1', port: server.port, prefersTls: true, timeoutMs: 60_000 },
      () => undefined,
    );
    server.close();
    expectThat(server.received() === '', `${manner.name}: the server has received an answer`);
    expectThat(
      result !== undefined && 'failure' in result && result.failure.kind === 'insecure',
      `${manner.name}: ${JSON.stringify(result)}`,
    );
  }
}

export const cases: readonly Case[] = [
  { name: 'a real server with TLS lets PostgreSQL’s programs in', run: letsIn },
  { name: 'an encrypted session sends no password by a forbidden method', run: sendsNoPassword },
];
