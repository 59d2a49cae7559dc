// Declares the keys below `ssh`, for the region file, the sites file and global.yaml.
import type * as z from 'zod';
import type { SshSettings } from '../host/ssh/ssh.ts';
import { integer, key, mapping, text } from './values.ts';

export const userNameSchema = text('the name of a user', /^[a-z_][a-z0-9_.-]{0,31}$/);

/** Also an account of a directory, such as `A123456`, `a.user@corp.example` or `CORP\user`. */
const loginNameSchema = text('the name of a user', /^(?=.{1,255}$)\w[\w.-]*([@\\][\w.-]+)?$/);

/**
 * `path`: the type of the keys that name a file. `user`: the description of that key, with the rights that the user
 * needs.
 */
export function declareSshKeys(path: z.ZodType<string, string>, user: string) {
  return mapping({
    user: key(loginNameSchema.default('root'), user, 'root, or the user of ssh_config'),
    port: key(integer(1, 65535).default(22), 'port of sshd', '22, or the port of ssh_config'),
    identity: key(
      path.optional(),
      'private key file; a key with a passphrase must be in ssh-agent',
      'the keys that ssh uses by default',
    ),
    known_hosts: key(
      path.optional(),
      'file that must contain the key of each host',
      'at a terminal ssh asks about a new key; elsewhere it is accepted, unless ssh_config has `StrictHostKeyChecking yes`; a changed key is always refused',
    ),
  } satisfies Record<keyof SshSettings, z.ZodType>).prefault({});
}
