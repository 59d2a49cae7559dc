// Measures what a command writes on this machine: strace sees its files, signals and programs, and each server shows
// its own changes.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readValue, type Instance } from './instance.ts';

export const stracePackage = { strace: '/usr/bin/strace' } as const;

/** What a plan may do. Every other system call that takes a path, and every other program, counts as a write. */
const reads = [
  /^(\w*stat\w*|\w*access\w*|readlink\w*|l?getxattr|getcwd|chdir)\(/,
  /^open\w*\(.*(O_RDONLY(?!.*O_(CREAT|TRUNC))|"\/dev\/(null|tty)")/,
  /^kill\(\d+, 0\)/,
  /^execve\("[^"]*\/(cfha|cat|getent|ping|pg_controldata)"/,
  /^execve\(.*\["(cibadmin", "--query|crm_node", "--name|corosync-cfgtool", "-[sn]|corosync-quorumtool", "-s)"/,
  /^execve\(.*\["(attrd_updater", "[^"]*", "--query|stonith_admin", "--history=\*", "--verbose)"/,
  /^execve\(.*"head", "-c", "3", "[^"]*\/PG_VERSION"\]/,
  // The status asks a peer through psql, with a scratch directory, and probes the storage by setting an access time.
  /^execve\(.*psql", .*"-c", "IDENTIFY_SYSTEM"\]/,
  /^\w+\((AT_FDCWD, )?"\/var\/lib\/postgresql\/tmp(\/ask-|".* EEXIST)/,
  /^execve\(.*\["touch", "-a", "--no-create"|^utimensat\(.*\[UTIME_NOW, UTIME_OMIT\]/,
];

/**
 * Each committed change of a row, also of the catalog, changes the `xmin` values of its table. A trial that is rolled
 * back does not.
 */
const serverStateSql = `select row(pg_is_in_recovery(), pg_conf_load_time(),
 array(select slot_name from pg_replication_slots where not temporary order by 1),
 array(select o from pg_replication_origin_status o order by local_id),
 md5(string_agg(query_to_xml('select count(*), sum(xmin::text::int8) from ' || oid::regclass, true, true, '')::text, '' order by oid)))
 from pg_class where relkind = 'r' and relname <> 'pg_statistic'`;

/**
 * On a slow machine a command ends its own probe at the time limit. strace writes one file for each process of the
 * command.
 */
function signalsOwnChild(call: string, folder: string): boolean {
  const pid = /^kill\((\d+),/.exec(call)?.[1];
  return pid !== undefined && existsSync(join(folder, `calls.${pid}`));
}

/** `servers` must be idle. `prefix`: the command that runs strace. */
type Place = Readonly<{ servers: readonly Instance[]; prefix?: readonly string[] }>;

/** Runs a command, which must succeed. */
export async function measureWrites(
  { servers, prefix = [] }: Place,
  argv: readonly string[],
): Promise<{ stdout: string; writes: readonly string[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-trace-'));
  const strace = [
    'strace',
    '-ff',
    '-qqq',
    '-s200',
    '--seccomp-bpf',
    '--signal=none',
    '--trace=%file,kill',
    `--output=${folder}/calls`,
  ];
  const readServers = () =>
    Promise.all(servers.map(async (one) => `server ${one.name}: ${await readValue(one, serverStateSql)}`));
  try {
    const before = await readServers();
    const { stdout } = await promisify(execFile)('env', [...prefix, ...strace, ...argv]).catch((error: unknown) =>
      assert.fail(JSON.stringify(error)),
    );
    const calls = readdirSync(folder).flatMap(
      (name) => readFileSync(join(folder, name), 'utf8').match(/^\w+\(.*/gm) ?? [],
    );
    assert(calls.length > 0, 'strace has seen no system call');
    const changed = (await readServers()).filter((state) => !before.includes(state));
    const writes = calls.filter((call) => !reads.some((read) => read.test(call)) && !signalsOwnChild(call, folder));
    return { stdout, writes: [...writes, ...changed] };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Runs a command with `--plan --yes --json`. The command must print only JSON, with the text `says`, and write nothing.
 */
export async function expectOnlyPlan(place: Place, argv: readonly string[], says: RegExp): Promise<void> {
  const { stdout, writes } = await measureWrites(place, [...argv, '--plan', '--yes', '--json']);
  assert(writes.length === 0, `${argv.join(' ')} --plan has written:\n${writes.join('\n')}`);
  for (const line of stdout.trimEnd().split('\n')) JSON.parse(line);
  assert.match(stdout, says);
}
