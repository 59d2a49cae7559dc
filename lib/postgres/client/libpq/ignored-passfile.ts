// libpq ignores a password file that is no plain file, that it cannot read, or to which others have access
// (fe-connect.c, passwordFromFile).
import { statSync } from 'node:fs';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { exists, isPrivateFile } from '../../../host/files/disk.ts';
import type { User } from '../../../host/identity.ts';
import { quoted } from '../../../host/processes/shell.ts';
import type { Conninfo } from '../conninfo.ts';

export const selectPassfile = ({ passfile }: Conninfo, home: string): string => passfile ?? `${home}/.pgpass`;

/** Returns the command that leaves a file, or with the mode 700 a directory, to this user alone. */
export const formatPrivacyRepair = (path: string, user: string, mode = '600'): string =>
  `chown ${user} ${quoted(path)} && chmod ${mode} ${quoted(path)}`;

/**
 * Returns why libpq ignores the password file of a connection. With `stderr`, only if a program has failed for the lack
 * of a password.
 */
export function findIgnoredPassfile(
  options: Conninfo,
  user: User,
  stderr?: string,
): { readonly says: string; readonly repair: string | undefined } | undefined {
  if ((options['password'] ?? '') !== '' || stderr?.includes('no password supplied') === false) return undefined;
  const file = selectPassfile(options, user.home);
  const entry = asServiceUser(user, () =>
    exists(file) && !isPrivateFile(file, user.uid) ? statSync(file) : undefined,
  );
  if (entry === undefined) return undefined;
  if (!entry.isFile()) return { says: `the password file ${file} is ignored: it is no plain file`, repair: undefined };
  const cause =
    entry.uid === user.uid
      ? `its mode is ${(entry.mode & 0o777).toString(8)}, not 600`
      : `${user.name} does not own it`;
  return { says: `the password file ${file} is ignored: ${cause}`, repair: formatPrivacyRepair(file, user.name) };
}
