// Confines all programs of an upgrade to one database: its data directory, WAL, tablespaces, configuration and programs
// (docs/decisions/0036). One process of the service user keeps the private root, and each program is started in that
// root. cfha itself stays outside, because the service user may be unable to execute it.
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { stayServiceUser } from '../../../lib/host/files/as-owner.ts';
import { pinRootOfProcess } from '../../../lib/host/files/open-file.ts';
import { requireUser, type User } from '../../../lib/host/identity.ts';
import { callWith } from '../../../lib/host/node-calls/call.ts';
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';
import { startLockHolder } from '../../../lib/host/processes/long-running.ts';
import { confineArgv } from '../../../lib/postgres/second-server/confinement.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { runProgram, tryProgram, type ProgramOptions } from '../copy/programs.ts';
import { oldDatabaseCall, type OldDatabase, type Run, type UpgradeSource } from './old-database.ts';

/** The directory within the old data in which pg_upgrade builds the new ones. Hard links need both in one mount. */
export const innerName = 'pg_cfha_new';

export type Workspace = Readonly<{
  old: OldDatabase;
  /** The bindir of the new version. */
  bindir: string;
  /** A directory in memory for sockets and logs, which no other user of the host can enter. It vanishes at the end. */
  work: string;
  /** Runs a program as the service user, confined. */
  run: Run;
  /** Returns the path by which this process reaches a path of the confined programs. */
  reach: (path: string) => string;
}>;

type Demand = Readonly<{
  source: UpgradeSource;
  bindir: string;
  /** With `read`, the programs see the running server's socket, too. */
  access: 'read' | 'write';
}>;

// A server outlives a killed cfha, because pg_ctl gives it a session of its own. So does this keeper, which at its end
// stops the servers whose socket is in the work directory. After a kill it looks twice, because a server that is just
// starting has not named its socket yet.
const keeperScript = `work=$1 bindir=$2; shift 2
stop() { for data; do [ "$(sed -n 5p "$data/postmaster.pid")" != "$work" ] || "$bindir/pg_ctl" -D "$data" -m fast -w stop; done; }
mkdir -m 700 "$work" || exit; echo held; exec >/dev/null 2>&1
read -r _ || { stop "$@"; sleep 2; }; stop "$@"`;

/** pg_ctl waits a week, because a start or a stop of any length is progress. */
const patience = { PGCTLTIMEOUT: '604800' };

/**
 * Calls `use` in a workspace. The process must be root, and accesses all files as the service user from then on. It
 * must start no program other than by `Workspace.run`.
 */
export async function withWorkspace<T>(exec: Exec, demand: Demand, use: (space: Workspace) => Promise<T>): Promise<T> {
  const { source, bindir, access } = demand;
  const user = await requireUser(serviceUser, exec);
  const found = await callWith(exec, oldDatabaseCall, source, { user: user.name, seconds: 600 });
  const { old, storage, libraries, configuration, sockets } = found;
  const view =
    access === 'write'
      ? { writable: storage, readable: configuration }
      : { writable: [], readable: [...storage, ...configuration, ...sockets] };
  const work = `/dev/shm/cfha-upgrade.${randomBytes(3).toString('hex')}`;
  const keeping: Argv = [
    'sh',
    '-uc',
    keeperScript,
    'keep',
    work,
    bindir,
    old.data,
    `${old.data}/${innerName}`,
    `${work}/new`,
  ];
  const confined = confineArgv(
    { ...view, user: user.name, programs: [resolve(old.bindir), resolve(bindir)], libraries },
    keeping,
  );
  const keeper = await startLockHolder(confined, undefined, patience);
  if ('refused' in keeper) throw new OperationalError(keeper.refused);
  try {
    const root = pinRootOfProcess(keeper.pid ?? 0);
    const entry = await buildEntryArgv(user, root);
    stayServiceUser(user);
    const run = (argv: Argv, { env, cwd, ...rest }: ProgramOptions = {}) =>
      tryProgram([...entry, ...(cwd === undefined ? [] : ['sh', '-c', 'cd "$0" && exec "$@"', cwd]), ...argv], {
        ...rest,
        env: { ...patience, HOME: work, ...env },
        as: { uid: 0, gid: 0 },
      });
    return await use({ old, bindir, work, run, reach: (path) => root + path });
  } finally {
    keeper.write('end');
    await keeper.release();
  }
}

/** chroot gives up root's rights before it runs a file of the new root. The sign + keeps it from looking up names there. */
async function buildEntryArgv({ name, uid, gid }: User, root: string): Promise<Argv> {
  const groups = (await runProgram(['id', '-G', name])).trim().replaceAll(' ', ',+');
  const chroot = ['chroot', `--userspec=+${uid}:+${gid}`, `--groups=+${groups}`, root];
  return ['unshare', '--net', 'setpriv', '--no-new-privs', ...chroot];
}
