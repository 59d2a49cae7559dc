// Creates the password files that a new region file names. An existing file is never changed.
import { randomBytes } from 'node:crypto';
import { lstatSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { findValueAt } from '../../lib/config-file/yaml-file.ts';
import { canAsk, type InitTerminal } from './answers/interview.ts';

/** `isChosen`: cfha may choose the secret. Another system has set each of the others. */
const secrets = [
  { key: 'postgres.replication.password', what: 'password of the replication role', isChosen: true },
  { key: 'postgres.database.password', what: 'password of the database’s owner', isChosen: true },
  { key: 'backup.repository.key', what: 'key of the backups', isChosen: true },
  { key: 'witnesses.secret', what: 'secret of the witnesses', isChosen: true },
  { key: 'postgres.source.clone.password', what: 'password of the old server’s user', isChosen: false },
  { key: 'postgres.source.dump.password', what: 'password of the old server’s user', isChosen: false },
  { key: 'fencing.password', what: 'password of the fence device', isChosen: false },
  { key: 'fencing.devices.0.password', what: 'password of the fence devices', isChosen: false },
  { key: 'quorum.password', what: 'password of hacluster on the quorum device’s host', isChosen: false },
  { key: 'backup.repository.s3.secret_key', what: 'secret of the S3 access key', isChosen: false },
] as const;

type Secret = Readonly<{ key: string; what: string; isChosen: boolean }>;

/** A new password would shut out the application that moves in. */
function fitToSource(secret: Secret, file: unknown): Secret {
  const exists = secret.key === 'postgres.database.password' && findValueAt(file, ['postgres', 'source']) !== undefined;
  return exists ? { ...secret, what: `present ${secret.what}`, isChosen: false } : secret;
}

export const chooseSecret = (): string => randomBytes(24).toString('hex');

/** A link counts, even if it leads nowhere. */
export const isTaken = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;

/** Throws if the path is taken. */
export function createPrivateFile(path: string, text: string): void {
  writeFileSync(path, text, { flag: 'wx', mode: 0o600, flush: true });
}

/**
 * Creates the missing files in `folder`. Returns what the administrator still has to do. `sourcePassword`: typed
 * earlier.
 */
export function createSecretFiles(
  file: unknown,
  folder: string,
  terminal: InitTerminal,
  sourcePassword?: string,
): readonly string[] {
  return secrets.flatMap((declared) => {
    const secret = fitToSource(declared, file);
    const name = findValueAt(file, [...secret.key.split('.'), 'file']);
    if (typeof name !== 'string') return [];
    const path = isAbsolute(name) ? name : join(folder, name);
    const typed = secret.key.startsWith('postgres.source.') ? sourcePassword : undefined;
    if (!provideSecret({ ...secret, typed }, path, terminal))
      return `Write the ${secret.what} into ${path}, with mode 0600`;
    if (secret.key !== 'backup.repository.key') return [];
    return `Copy ${path} to a safe place off this site: no backup can be restored without it`;
  });
}

/** Returns false if the file is still missing. */
function provideSecret(
  { what, isChosen, typed }: Secret & { typed: string | undefined },
  path: string,
  terminal: InitTerminal,
): boolean {
  if (isTaken(path)) {
    terminal.out(`Kept ${path} as the ${what}\n`);
    return true;
  }
  const secret = isChosen ? chooseSecret() : (typed ?? askForSecret(what, terminal));
  if (secret === '') return false;
  createPrivateFile(path, `${secret}\n`);
  terminal.out(`Wrote ${path} with ${isChosen ? 'a new' : 'the'} ${what}\n`);
  return true;
}

function askForSecret(what: string, terminal: InitTerminal): string {
  return (canAsk(terminal) ? terminal.askSecret?.(`Type the ${what} (not shown; Enter: later)`) : undefined) ?? '';
}
