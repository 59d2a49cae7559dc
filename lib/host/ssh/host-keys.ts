// Decides about a host whose key is not known yet. An impostor at the first contact would get every password.
import { spawnSync } from 'node:child_process';
import { readSshEnvironment } from './environment.ts';

type HostKeyChecking = 'yes' | 'accept-new';

const checkingByDestination = new Map<string, HostKeyChecking>();

/**
 * Returns the value for StrictHostKeyChecking. `destination`: ssh's arguments from `-p` to the address. With ssh's
 * default, `ask`, an administrator at a terminal is asked first. A script cannot answer, so a new key is accepted.
 */
export function selectHostKeyChecking(destination: readonly string[]): HostKeyChecking {
  return checkingByDestination.getOrInsertComputed(destination.join(' '), () => {
    const config = runQuietly('ssh', ['-G', ...destination]);
    const read = (key: string): string => new RegExp(`^${key} (.*)$`, 'm').exec(config)?.[1] ?? '';
    const checking = read('stricthostkeychecking');
    if (checking === 'true' || checking === 'yes') return 'yes';
    if (checking !== 'ask' || !process.stderr.isTTY || !process.stdin.isTTY) return 'accept-new';
    if (!isKnown(read)) askForHostKey(destination);
    return 'yes';
  });
}

function runQuietly(program: string, args: readonly string[]): string {
  return spawnSync(program, args, { cwd: '/', encoding: 'utf8', env: readSshEnvironment(), timeout: 10_000 }).stdout;
}

/** A wrong "no" only costs a connection, because ssh itself decides whether to ask. */
function isKnown(read: (key: string) => string): boolean {
  const host = read('hostname');
  const port = read('port');
  const name = read('hostkeyalias') || (port === '22' ? host : `[${host}]:${port}`);
  const files = `${read('userknownhostsfile')} ${read('globalknownhostsfile')}`.split(' ');
  return files.some((file) => runQuietly('ssh-keygen', ['-F', name, '-f', file]) !== '');
}

/** ssh asks on the terminal, stores the key, and ends without a login. After a "no", the real connection fails. */
function askForHostKey(destination: readonly string[]): void {
  const options = ['BatchMode=no', 'ConnectTimeout=10', 'ControlPath=none', 'PreferredAuthentications=none'];
  spawnSync('ssh', [...options.flatMap((one) => ['-o', one]), ...destination, 'true'], {
    cwd: '/',
    env: readSshEnvironment(),
    stdio: ['inherit', 'ignore', 'ignore'],
  });
}
