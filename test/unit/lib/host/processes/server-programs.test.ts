import { expect, it } from '@jest/globals';
import { withOomProtection } from '../../../../../agent/act/server-environment.ts';
import { execAs } from '../../../../../lib/host/identity.ts';
import { refuseServerProgramAsRoot } from '../../../../../lib/host/processes/server-programs.ts';
import { createSpawnExec } from '../../../../../lib/host/processes/spawn.ts';
import { controlDataArgv } from '../../../../../lib/postgres/data/controldata.ts';
import { rewindArgv, singleUserArgv } from '../../../../../lib/postgres/data/rewind.ts';
import { scanWalArgv, printTransactionsArgv } from '../../../../../lib/postgres/wal/waldump.ts';
import { asServiceUserArgv } from '../../../../../status/collect/server/service-access.ts';
import { serviceUser } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const where = { pgctl: '/usr/lib/postgresql/15/bin/pg_ctl', data: '/data' };
const span = { timeline: 1, from: 0n, to: 1n };
const all = [
  controlDataArgv(where.pgctl, where.data),
  scanWalArgv(where, span),
  printTransactionsArgv(where, span),
  rewindArgv(where, 'database'),
  singleUserArgv(where, '/data/postgresql.conf'),
  ['prlimit', '--as=1', '/usr/bin/psql', '-X'],
] as const;

asRoot.it('root runs none of PostgreSQL’s programs', () => {
  for (const argv of all) expect(() => createSpawnExec()({ argv })).toThrow(/root does not run/);
});

it('they are run as the server’s user', async () => {
  const run: string[] = [];
  const exec = execAs(serviceUser, (command) => {
    refuseServerProgramAsRoot(command);
    run.push(command.argv[0]);
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  });
  for (const argv of all) await exec({ argv });
  expect(run).toHaveLength(all.length);
  refuseServerProgramAsRoot({ argv: withOomProtection(['runuser', '-u', 'postgres', '--', where.pgctl, 'start']) });
});

asRoot.it('setpriv counts only if it changes to another user', () => {
  const psql = ['/usr/bin/psql', '-X'] as const;
  expect(() => refuseServerProgramAsRoot({ argv: asServiceUserArgv({ ...serviceUser, uid: 26 }, psql) })).not.toThrow();
  for (const argv of [
    asServiceUserArgv({ ...serviceUser, uid: 0 }, psql),
    ['setpriv', '--no-new-privs', ...psql] as const,
  ])
    expect(() => refuseServerProgramAsRoot({ argv })).toThrow(/root does not run/);
});

it('names of users and units are no programs', () => {
  for (const argv of [
    ['getent', 'passwd', 'postgres'],
    ['systemctl', 'stop', 'postgresql'],
    ['/bin/ls', '/data'],
  ] as const)
    expect(() => refuseServerProgramAsRoot({ argv })).not.toThrow();
});

it('a file, a directory or a device may be named like a program', () => {
  for (const argv of [
    ['stat', '-c', '%C', '--', '/usr/bin/postgres'],
    ['timeout', '20', 'stat', '--', '/usr/bin/postgres'],
    ['findmnt', '--mountpoint', '/srv/postgres'],
    ['mkfs.xfs', '-q', '/dev/data/postgres'],
  ] as const)
    expect(() => refuseServerProgramAsRoot({ argv })).not.toThrow();
});
