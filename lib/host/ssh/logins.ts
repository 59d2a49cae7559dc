// Lists the ways to log in to a host: those of the administrator's ssh_config, and the plain one of the file.
// ssh_config(5)
import { existsSync } from 'node:fs';
import { isSameAddress } from '../network/address.ts';
import { localExec } from '../processes/spawn.ts';
import type { SshTarget } from './ssh.ts';
import { readSshEnvironment } from './environment.ts';

/** A host as a file describes it. Without `name`, only the plain login is used. */
export type NamedTarget = SshTarget & { readonly name?: string | undefined };

/**
 * `address` is what ssh gets, and may be a name. `isPlain`: it leads to the file's address, port and user, and so needs
 * no proof.
 */
export type Login = SshTarget & { readonly isPlain: boolean };

/** What ssh would do for a destination. `rest`: the other options, for a comparison. */
type HostBlock = Readonly<{ destination: string; hostname: string; user: string; port: number; rest: string }>;

/** Returns the logins in the order in which to try them. The plain one is always among them. */
export async function listLogins({ name, ...target }: NamedTarget): Promise<readonly Login[]> {
  const blocks = name === undefined ? [] : await listHostBlocks(name, target);
  const configured = blocks.flatMap((block) => {
    const port = target.port === 22 ? block.port : target.port;
    const isSamePlace =
      port === target.port && [block.hostname, block.destination].some((one) => isSameAddress(one, target.address));
    return listUsers(block, target).map((user) => ({
      ...target,
      address: block.destination,
      port,
      user,
      isPlain: isSamePlace && user === target.user,
    }));
  });
  return [...new Map([...configured, { ...target, isPlain: true }].map((one) => [describeLogin(one), one])).values()];
}

export const describeLogin = ({ user, address, port }: SshTarget): string =>
  `${user}@${address}${port === 22 ? '' : ` port ${port}`}`;

/**
 * ssh falls back on the local user's name, which is a weaker hint than a line `User`, or than a key that the file names
 * for root.
 */
function listUsers({ user }: HostBlock, target: SshTarget): readonly string[] {
  if (target.user !== 'root') return [target.user];
  const { USER: own, LOGNAME: login } = readSshEnvironment();
  return target.identity !== undefined || [own, login].includes(user) ? ['root', user] : [user, 'root'];
}

/**
 * The name counts only if ssh treats it otherwise than the address. An invalid ssh_config is reported by the plain
 * login.
 */
async function listHostBlocks(name: string, target: SshTarget): Promise<readonly HostBlock[]> {
  const [byName, byAddress] = await Promise.all([name, target.address].map((one) => readHostBlock(one, target)));
  if (byAddress === undefined) return [];
  if (byName === undefined) return [byAddress];
  const differs = byName.hostname !== name.toLowerCase() || byName.rest !== byAddress.rest;
  return differs || ((await isKnown(byName, target)) && !(await isKnown(byAddress, target)))
    ? [byName, byAddress]
    : [byAddress];
}

async function readHostBlock(destination: string, { configFile }: SshTarget): Promise<HostBlock | undefined> {
  const argv = ['ssh', '-G', ...(configFile === undefined ? [] : ['-F', configFile]), '--', destination] as const;
  const { code, stdout } = await localExec({ argv, env: readSshEnvironment(), timeoutMs: 10_000 });
  if (code !== 0) return undefined;
  const [hostname = '', user = '', port] = ['hostname', 'user', 'port'].map((option) => readOption(stdout, option));
  const rest = stdout.replaceAll(/^(host|hostname|controlpath) .*\n/gm, '');
  return { destination, hostname, user, port: Number(port), rest };
}

const readOption = (text: string, option: string): string => new RegExp(`^${option} (.*)$`, 'm').exec(text)?.[1] ?? '';

/** Whether a known_hosts file has a key for the host. */
async function isKnown({ hostname, port, rest }: HostBlock, { known_hosts: named }: SshTarget): Promise<boolean> {
  const env = readSshEnvironment();
  const own = named === undefined ? readOption(rest, 'userknownhostsfile').split(' ') : [named];
  const files = [...own, ...readOption(rest, 'globalknownhostsfile').split(' ')]
    .map((file) => file.replace(/^~/, () => env['HOME'] ?? '~'))
    .filter((file) => existsSync(file));
  const host = port === 22 ? hostname : `[${hostname}]:${port}`;
  const answers = await Promise.all(
    files.map((file) => localExec({ argv: ['ssh-keygen', '-F', host, '-f', file], env, timeoutMs: 10_000 })),
  );
  return answers.some(({ code }) => code === 0);
}
