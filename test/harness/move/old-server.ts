// The server from which an application moves into a region. It runs on the administrator's host, with a client.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { createOtherOrder } from '../postgres/locale.ts';
import { sqlOn } from '../region/several.ts';
import { untilPrimary } from '../region/kinds/jobs.ts';
import { withRegionFile, type Stage } from '../region/stage.ts';
import { bin } from '../region/words.ts';
import { installPackages } from '../suite/debian-packages.ts';
import { adminAddress, vipAddress } from '../testbed/layout.ts';
import { killProcessGroup } from '../testbed/processes.ts';
import { expect, waitUntil } from '../waiting.ts';

export type OldServer = Readonly<{
  /** Its region file lets the nodes follow the old server. */
  stage: Stage;
  /** The parent of `data`, with the server's socket. */
  folder: string;
  data: string;
  bindir: string;
  /** Returns the command that runs a program as postgres, in the server's environment. */
  asPostgres: (...argv: readonly string[]) => readonly string[];
  /** Runs a program of PostgreSQL as postgres, which connects to the application's database. */
  run: (program: string, ...args: readonly string[]) => Promise<string>;
  sql: (text: string) => Promise<string>;
  start: () => Promise<unknown>;
  isWritable: () => Promise<boolean>;
}>;

export async function withOldServer<T>(plain: Stage, work: (old: OldServer) => Promise<T>, bindir = bin): Promise<T> {
  installPackages({ postgresql: '/usr/lib/postgresql' });
  const folder = mkdtempSync('/var/tmp/cfha-old-');
  execFileSync('chown', ['postgres:', folder]);
  const data = join(folder, 'data');
  const asPostgres = [
    'runuser',
    '-u',
    'postgres',
    '--',
    'env',
    '-C',
    '/',
    `PGHOST=${folder}`,
    'PGDATABASE=vmdb_production',
    `LOCPATH=${await createOtherOrder(folder)}`,
  ];
  const run: OldServer['run'] = async (program, ...args) =>
    (await plain.must('admin', [...asPostgres, `${bindir}/${program}`, ...args], { timeoutMs: 3_600_000 })).trim();
  const sql = (text: string): Promise<string> => run('psql', '-XAtqc', text);
  const start = (): Promise<string> => run('pg_ctl', '-D', data, '-l', `${data}.log`, 'start');
  const isWritable = async (): Promise<boolean> =>
    (await plain.on('admin', [...asPostgres, `${bindir}/psql`, '-XAtc', 'SELECT pg_is_in_recovery()'])).stdout ===
    'f\n';
  const { file, secret } = plain.region.passwords.cloudforms;
  const clone = `{ address: ${adminAddress}, user: postgres, password: { file: ${file} }, follow: true }`;
  const text = plain.region.text.replace('\npostgres:\n', `$&  source: { clone: ${clone} }\n`);
  try {
    await run('initdb', '-D', data, '--locale=C.UTF-8', '--data-checksums', '--no-sync');
    const rules = ['local all all peer', ...['all', 'replication'].map((to) => `host ${to} all all scram-sha-256`)];
    writeFileSync(join(data, 'pg_hba.conf'), `${rules.join('\n')}\n`);
    const settings = `listen_addresses = '${adminAddress}'\nunix_socket_directories = '${folder}'\n`;
    writeFileSync(join(data, 'postgresql.conf'), settings, { flag: 'a' });
    await start();
    const setUp = [
      `ALTER ROLE postgres PASSWORD '${secret}'`,
      `CREATE ROLE cloudforms LOGIN PASSWORD '${secret}'`,
      'CREATE DATABASE vmdb_production OWNER cloudforms',
    ];
    await run('psql', '-Xq', '-d', 'postgres', ...setUp.flatMap((statement) => ['-c', statement]));
    await sql('SET ROLE cloudforms; CREATE TABLE moved (id uuid DEFAULT gen_random_uuid())');
    return await work({
      stage: withRegionFile(plain, 'move.yaml', text),
      folder,
      data,
      bindir,
      asPostgres: (...argv) => [...asPostgres, ...argv],
      run,
      sql,
      start,
      isWritable,
    });
  } finally {
    await plain.on('admin', [...asPostgres, `${bindir}/pg_ctl`, '-D', data, '-m', 'immediate', 'stop']);
    rmSync(folder, { recursive: true });
  }
}

export async function limitSlots({ sql }: OldServer, size = '10GB'): Promise<void> {
  await sql(`ALTER SYSTEM SET max_slot_wal_keep_size = '${size}'`);
  await sql('SELECT pg_reload_conf()');
}

/**
 * Does the work while a client writes, first on the old server and then in the region. Returns the seconds between its
 * last commit there and its first one here. Throws if the region lacks an acknowledged row.
 */
export async function moveWhileWriting({ stage }: OldServer, work: () => Promise<unknown>): Promise<number> {
  const login = ['PGUSER=cloudforms', 'PGDATABASE=vmdb_production'];
  const password = `PGPASSWORD=${stage.region.passwords.cloudforms.secret}`;
  const argv = ['env', ...login, password, process.execPath, join(import.meta.dirname, 'writer.ts')];
  const child = stage.testbed.start('admin', [...argv, adminAddress, vipAddress], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  });
  const rows: { id: string; host: string; ms: number }[] = [];
  if (child.stdout)
    createInterface({ input: child.stdout }).on('line', (line) => {
      const [id = '', host = ''] = line.split(' ');
      rows.push({ id, host, ms: performance.now() });
    });
  const untilWritten = (host: string) =>
    waitUntil(`the client writes at ${host}`, () => Promise.resolve(rows.at(-1)?.host === host), 120);
  try {
    await untilWritten(adminAddress);
    await work();
    await untilWritten(vipAddress);
  } finally {
    await killProcessGroup(child);
  }
  const moved = rows.findIndex(({ host }) => host === vipAddress);
  expect(
    rows.slice(moved).every(({ host }) => host === vipAddress),
    'the old server has committed after the region',
  );
  const stored = new Set((await sqlOn(stage, await untilPrimary(stage), 'SELECT id FROM moved')).split('\n'));
  const lost = rows.filter(({ id }) => !stored.has(id)).length;
  expect(lost === 0, `${lost} of ${rows.length} acknowledged rows are lost`);
  return ((rows[moved]?.ms ?? NaN) - (rows[moved - 1]?.ms ?? NaN)) / 1000;
}

/** Runs a command of cfha on the region file, and returns its output. Throws for another exit code. */
export async function expectCfha(
  stage: Stage,
  code: number,
  command: string,
  ...options: readonly string[]
): Promise<string> {
  const argv = [stage.cfha, command, stage.region.path, ...options];
  const { code: found, stdout, stderr } = await stage.on('admin', argv, { timeoutMs: 3_600_000 });
  stage.say(`$ cfha ${command} move.yaml ${options.join(' ')}\n${stderr}${stdout}`.trim());
  expect(found === code, `${command} ${options.join(' ')}: exit code ${String(found)}, not ${code}`);
  return stdout + stderr;
}
