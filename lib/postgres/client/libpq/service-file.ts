// Runs PostgreSQL's programs with a connection to another server. The connection parameters are in a libpq service
// file, so they never appear in a command line.
import { basename, dirname, join } from 'node:path';
import { createTemporaryDirectory, removeDirectoryTree } from '../../../host/files/directories.ts';
import { listDirectory } from '../../../host/files/disk.ts';
import type { Argv, Command, Exec, Result } from '../../../host/processes/exec.ts';
import { asUserArgv, type User } from '../../../host/identity.ts';
import { isPidInUse, getOwnPid, listProcessesInDirectory, sendSignal } from '../../../host/processes/processes.ts';
import { asPathOwner } from '../../../host/files/as-owner.ts';
import type { PasswordMethod } from '../authentication.ts';
import type { Conninfo } from '../conninfo.ts';
import { createAuthRestrictedRunner, addPsqlMemoryLimit, type AuthRestrictedRunner } from './libpq-guard.ts';
import { addFixedSettings } from '../session-settings.ts';

/** Runs PostgreSQL's client programs with a temporary libpq service file. */
export type ServiceClient = {
  /** A temporary directory that belongs to the user who runs the programs. */
  readonly folder: string;
  readonly run: (argv: Argv, options?: Pick<Command, 'input' | 'timeoutMs' | 'onErrorOutput'>) => Promise<Result>;
};

export type ServiceOptions = {
  /** The prefix of the temporary directory's path. */
  readonly prefix: string;
  readonly user: User;
  readonly exec: Exec;
  readonly services: Readonly<Record<string, Conninfo>>;
  /** The weakest permitted authentication method. */
  readonly passwords: PasswordMethod;
  readonly env?: Readonly<Record<string, string>>;
};

/**
 * The size limit of a program's output. Expected output is far shorter, but a malicious server could send any amount.
 */
const maxOutputChars = 16 * 1024 * 1024;

/**
 * Calls `ask` with a client that runs programs with a libpq service file, which contains `services`. Passwords are only
 * in the service file. Only the owner can read that file, and the file is removed afterwards.
 */
export async function withServiceClient<T>(
  { prefix, user, exec, services, passwords, env }: ServiceOptions,
  ask: (client: ServiceClient) => Promise<T>,
): Promise<T> {
  removeAbandonedFolders(prefix, user);
  const folder = asPathOwner(prefix, user, () =>
    createTemporaryDirectory(`${prefix}${getOwnPid()}-`, { ...user, mode: 0o700 }),
  );
  let guard: AuthRestrictedRunner | undefined;
  try {
    const session = separateSessionOptions(services);
    guard = createAuthRestrictedRunner({ folder, user, passwords, services: session.services });
    const { run } = guard;
    return await ask({
      folder,
      run: (argv, options) =>
        run(argv, (program, PGSERVICEFILE) => {
          const all = { PGSERVICEFILE, PGOPTIONS: session.options, HOME: user.home, ...env };
          return exec({
            argv: asUserArgv(user, addPsqlMemoryLimit(program)),
            env: all,
            cwd: folder,
            maxOutputChars,
            ...options,
          });
        }),
    });
  } finally {
    guard?.close();
    removeFolder(folder, user);
  }
}

/** The entries of a libpq service file: connection parameters by service name. */
type Services = ServiceOptions['services'];

/**
 * Returns the libpq services without their parameter `options`, and a value for PGOPTIONS that has these options,
 * followed by `fixedSettings`. The options cannot stay in the service file, where libpq 13 refuses lines of more than
 * 253 bytes (fe-connect.c, parseServiceFile).
 */
function separateSessionOptions(services: Services): { readonly services: Services; readonly options: string } {
  const own = new Set(Object.values(services).flatMap(({ options }) => (options === undefined ? [] : [options])));
  const { options } = addFixedSettings(own.size === 0 ? {} : { options: [...own].join(' ') });
  const without = Object.entries(services).map(([name, { options: _, ...pairs }]) => [name, pairs] as const);
  return { services: Object.fromEntries<Conninfo>(without), options };
}

function removeFolder(folder: string, user: User): void {
  // A timeout kills runuser but not its child, so the child may still run in this directory and is killed here.
  listProcessesInDirectory(folder, user.uid).forEach((left) => sendSignal(left, 'SIGKILL'));
  removeDirectoryTree(folder, user);
}

/**
 * Removes the temporary directories that killed processes have left, because their service files may contain a
 * password. Errors are ignored.
 */
function removeAbandonedFolders(prefix: string, user: User): void {
  for (const left of asPathOwner(prefix, user, () => findAbandonedFolders(prefix))) {
    try {
      removeFolder(left, user);
    } catch {
      // the next call tries again
    }
  }
}

/**
 * Returns the directories whose creator has ended. The name of each directory has the pid of the process that created
 * it.
 */
function findAbandonedFolders(prefix: string): readonly string[] {
  const folder = dirname(prefix);
  const beginning = basename(prefix);
  const isAbandoned = (name: string): boolean => {
    const creator = name.startsWith(beginning) ? /^\d+(?=-)/.exec(name.slice(beginning.length)) : null;
    return creator !== null && !isPidInUse(Number(creator[0]));
  };
  return listDirectory(folder)
    .filter(isAbandoned)
    .map((name) => join(folder, name));
}
