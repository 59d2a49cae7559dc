// Finds out who runs cfha, also behind sudo, su and ssh. The result informs colleagues, and grants no right.
import { hostname, userInfo } from 'node:os';
import { getOwn } from '../../own-property.ts';
import { readOrUndefined } from '../files/bounded-read.ts';
import { readText } from '../files/disk.ts';
import { formatCaller, getRealUid } from '../identity.ts';
import { findProcess } from '../processes/processes.ts';

/** Set for the programs that a change runs on the nodes that it has locked. The value is the caller of that change. */
export const stepVariable = 'CFHA_STEP_OF';

export const isStepOfChange = (): boolean => getOwn(process.env, stepVariable) !== undefined;

/** Returns a text such as `anna on db1`. */
export function describeCaller(): string {
  const own = readOrUndefined(() => userInfo().username) ?? String(getRealUid());
  return (
    getOwn(process.env, stepVariable) ?? formatCaller(process.env['SUDO_USER'] ?? findLoginName(), own, hostname())
  );
}

/** The kernel keeps the uid of the login, whatever `su -` does to the environment. */
function findLoginName(): string | undefined {
  const uid = readText('/proc/self/loginuid');
  if (uid === undefined || getRealUid() !== 0) return undefined;
  const users = (readText('/etc/passwd') ?? '').split('\n').map((line) => line.split(':'));
  return users.find((fields) => fields[2] === uid)?.[0];
}

/**
 * Returns the address of the ssh client. sudo removes that variable, so the ancestors of this process are searched too.
 */
export function findLoginAddress(pid = process.pid): string | undefined {
  const address = /(?:^|\0)SSH_CONNECTION=([\da-f.:]{2,45})[ %]/.exec(readText(`/proc/${pid}/environ`) ?? '')?.[1];
  const parent = findProcess(pid)?.parent ?? 0;
  return address ?? (parent > 1 ? findLoginAddress(parent) : undefined);
}
