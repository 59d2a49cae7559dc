// Finds users of the operating system, and runs functions and programs as another user.
import { readFileSync } from 'node:fs';
import { OperationalError, type Argv, type Exec } from './processes/exec.ts';

export type User = { readonly name: string; readonly uid: number; readonly gid: number; readonly home: string };

export function findPasswdEntry(text: string, name: string): User | undefined {
  const fields = text
    .split('\n')
    .map((line) => line.split(':'))
    .find((line) => line[0] === name && line.length >= 7);
  const uid = Number(fields?.[2]);
  const gid = Number(fields?.[3]);
  return fields === undefined || !Number.isInteger(uid) || !Number.isInteger(gid)
    ? undefined
    : { name, uid, gid, home: fields[5] ?? '/' };
}

/**
 * Returns a user of the operating system. The function first reads /etc/passwd, which needs no child process. For a
 * user that is not in that file, the function runs getent(1).
 */
export async function findUser(name: string, exec: Exec): Promise<User | undefined> {
  if (name === '' || /[:\n]/.test(name)) return undefined;
  const local = findPasswdEntry(readFileSync('/etc/passwd', 'utf8'), name);
  return local ?? findPasswdEntry((await exec({ argv: ['getent', 'passwd', name], timeoutMs: 5000 })).stdout, name);
}

/** Like `findUser`, but throws `OperationalError` for a user who does not exist. */
export async function requireUser(name: string, exec: Exec): Promise<User> {
  const user = await findUser(name, exec);
  if (user === undefined) throw new OperationalError(`the user ${name} does not exist`);
  return user;
}

/** Returns the ids of a user's groups, from /etc/group. The user's primary group comes first. */
export function listGroups(user: User): readonly number[] {
  const lines = readFileSync('/etc/group', 'utf8')
    .split('\n')
    .map((line) => line.split(':'));
  const member = lines.filter((line) => (line[3] ?? '').split(',').includes(user.name)).map((line) => Number(line[2]));
  return [user.gid, ...member];
}

/**
 * Calls `start` while this process has the effective uid of another user. If `start` connects to PostgreSQL's Unix
 * socket, peer authentication sees that user. No child process such as `su` is needed.
 */
export function withEffectiveUser<T>(user: { uid: number; gid: number }, start: () => T): T {
  if (process.geteuid?.() !== 0 || user.uid === 0) return start();
  process.seteuid?.(user.uid);
  try {
    return start();
  } finally {
    process.seteuid?.(0);
  }
}

/** Changes this process permanently to another user, if it runs as root. Returns true if it then runs as that user. */
export function becomeUser(user: User): boolean {
  const { uid, gid } = user;
  if (process.geteuid?.() === 0 && uid !== 0) {
    process.setgroups?.([...listGroups(user)]);
    process.setgid?.(gid);
    process.setuid?.(uid);
  }
  return process.geteuid?.() === uid;
}

/** Like `becomeUser`, with the groups of a directory service too. Throws `OperationalError` for an unknown user. */
export async function continueAs(name: string, exec: Exec): Promise<void> {
  const user = await requireUser(name, exec);
  if (process.geteuid?.() !== 0) return; // such a process has no rights to give up
  // initgroups(3) also finds the groups of a directory service, as runuser does. The types of Node.js lack it.
  (process as unknown as { initgroups: (user: string, group: number) => void }).initgroups(name, user.gid);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
}

/** Returns the user who has started this process, even while the process acts as another user. */
export function getRealUid(): number {
  return process.getuid?.() ?? 0;
}

/** Returns the effective uid and gid of this process. */
export function getOwnIdentity(): { uid: number; gid: number } {
  return { uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 };
}

/**
 * Returns an Exec that runs programs as another user. Use this Exec for every program that reads or writes that user's
 * files, above all for PostgreSQL's programs.
 */
export function execAs(user: User, exec: Exec): Exec {
  return (command) => exec({ ...command, argv: asUserArgv(user, command.argv) });
}

/**
 * Returns the command line that runs a program as another user, with that user's supplementary groups. The option `uid`
 * of spawn would drop these groups. The command line is unchanged if this process is not root.
 */
export function asUserArgv(user: User, argv: Argv): Argv {
  return process.geteuid?.() === 0 ? ['runuser', '-u', user.name, '--', ...argv] : argv;
}

/** Returns who runs the command: `anna on db1`. With sudo, the name is that of the user who called sudo. */
export function formatCaller(sudoUser: string | undefined, user: string, host: string): string {
  return `${/^[\w.@-]{1,64}$/.test(sudoUser ?? '') ? (sudoUser ?? user) : user} on ${host}`;
}
