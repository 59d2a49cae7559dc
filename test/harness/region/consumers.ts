// A writer and the consumers of its changes, on the administrator's host of a testbed. Like Debezium and Barman, each
// consumer creates its slot again if that is missing, so a lost slot shows as a gap.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Testbed } from '../testbed/testbed.ts';
import { waitUntil } from '../waiting.ts';

/** `login`: a connection string of a role with REPLICATION that may create tables. */
export type ConsumerSource = Readonly<{ testbed: Testbed; programs: string; login: string }>;

export type Consumers = Disposable &
  Readonly<{
    ask: (sql: string) => Promise<string>;
    /** Waits until a new row has reached `prompt`, and returns the rows that it lacks. */
    listMissedRows: () => Promise<readonly number[]>;
    /** The same for the slot `absent`, which no consumer reads otherwise. */
    listRowsMissedByAbsent: () => Promise<readonly number[]>;
    /** Waits until `streamer` has the present WAL, and fails if its segments have a gap. */
    expectWholeWal: () => Promise<void>;
  }>;

const parseRows = (text: string): ReadonlySet<number> =>
  new Set(text.matchAll(/public\.consumed: INSERT: n\[integer\]:(\d+)/g).map(([, n]) => Number(n)));

const readIfThere = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');

/** `prompt` confirms every two seconds. */
function listScripts(folder: string): readonly string[] {
  const logical = 'pg_recvlogical -d "$0" -S prompt';
  const physical = 'pg_receivewal -d "$0" -S streamer';
  return [
    `${logical} --create-slot --if-not-exists -P test_decoding; ${logical} --start -n -F 2 -s 2 -f ${folder}/changes`,
    `${physical} --create-slot --if-not-exists; ${physical} -n -D ${folder}`,
    `echo 'insert into consumed default values \\watch 0.05' | psql -XAtq "$0"`,
  ];
}

export async function startConsumers({ testbed, programs, login }: ConsumerSource): Promise<Consumers> {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-consumers-'));
  const target = `${login} connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1`;
  const ask = async (sql: string): Promise<string> => {
    const { code, stdout, stderr } = await testbed.exec('admin', [`${programs}/psql`, '-XAtq', target, '-c', sql]);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  };
  const listMissing = async (read: () => Promise<string>): Promise<readonly number[]> => {
    const last = Number(await ask('insert into consumed default values returning n'));
    const seen = await waitUntil(
      'a new row arrives',
      () =>
        read()
          .then(parseRows)
          .then((all) => all.has(last) && all),
      120,
    );
    const written = (await ask(`select n from consumed where n < ${last}`)).split('\n').map(Number);
    return written.filter((n) => !seen.has(n));
  };
  await ask('create table consumed (n serial)');
  for (const name of ['prompt', 'absent'])
    await ask(`select pg_create_logical_replication_slot('${name}', 'test_decoding')`);
  const running = listScripts(folder).map((script): ChildProcess => {
    const loop = `PATH=${programs}:$PATH; while [ -d ${folder} ]; do ${script}; sleep 1; done`;
    return testbed.start('admin', ['sh', '-c', loop, target], { stdio: 'ignore', detached: true });
  });
  return {
    ask,
    listMissedRows: () => listMissing(() => Promise.resolve(readIfThere(join(folder, 'changes')))),
    listRowsMissedByAbsent: () =>
      listMissing(() => ask("select data from pg_logical_slot_peek_changes('absent', null, null)")),
    expectWholeWal: async () => {
      const present = await ask('select pg_walfile_name(pg_current_wal_lsn())');
      const list = (): readonly string[] => readdirSync(folder).filter((name) => /^[0-9A-F]{24}/.test(name));
      await waitUntil('the WAL arrives', () => Promise.resolve(list().some((name) => name >= present)), 120);
      const numbers = new Set(list().map((name) => parseInt(name.slice(16, 24), 16)));
      assert.equal(Math.max(...numbers) - Math.min(...numbers) + 1, numbers.size, list().join(' '));
    },
    [Symbol.dispose]: () => {
      for (const { pid, exitCode } of running)
        if (pid !== undefined && exitCode === null) process.kill(-pid, 'SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
