// Runs commands on the nodes of a region over ssh. Commands for the host that runs cfha run locally.
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { startLockHolder, type LockHolderStartResult } from '../../lib/host/processes/long-running.ts';
import { resolveConfiguredPath } from '../../lib/host/files/transfer.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { localExec, type CommandWithInputFile, type ExecWithInputFile } from '../../lib/host/processes/local.ts';
import {
  openSshConnections,
  sshFailureCode,
  buildSshTarget,
  remoteArgv,
  sshArgv,
  type SshSettings,
} from '../../lib/host/processes/ssh.ts';
import type { RegionSpec } from '../region-file/schema.ts';
import { regionVariable } from '../../lib/region-variable.ts';

/** The connections to the nodes of a region. */
export type Hosts = {
  /** Runs a command on a node of the region. */
  readonly run: (name: string, command: CommandWithInputFile) => Promise<Result>;
  /** Starts a command that keeps running on a node, such as one that holds a lock, until `release` is called. */
  readonly hold: (name: string, argv: Argv) => Promise<LockHolderStartResult>;
  readonly close: () => Promise<void>;
};

// Runs a command while holding the lock file /run/cfha.lock. If cfha was killed, its last command may still run on the node: the next run
// waits until that command has ended. flock gets --close, so that a server started by the command does not inherit the lock. Only root can
// open the lock file, so no other user can hold the lock.
export const runLockedScript = `(umask 077; : >>/run/cfha.lock; chmod 0600 /run/cfha.lock)
exec flock --close --wait 600 /run/cfha.lock "$@"`;
const runLockedArgv = ['sh', '-euc', runLockedScript, 'locked'] as const;

// A hardened host gives root the umask 077 or 027, also through sudo. The user postgres could not pass a directory that is created with it.
// A script that writes a secret sets a stricter umask itself.
// With a region file from the login's environment, cfha on a node would pass its command on to the nodes, without end.
const usualSettingsArgv = ['sh', '-c', `unset ${regionVariable}; umask 022; exec "$@"`, 'cfha'] as const;

/**
 * How long cfha waits for a node. `patient` is for runs that change the nodes. `impatient` is for commands that only read, and for
 * `cfha verify`, which breaks nodes on purpose. With `impatient`, commands do not wait for the lock /run/cfha.lock, and ssh disconnects
 * early from a node that does not answer.
 */
export type ConnectionMode = 'patient' | 'impatient';

/** Returns the connections to all nodes of the region. Relative paths of ssh files start at `folder`. */
export function connectHosts(spec: RegionSpec, folder: string, mode: ConnectionMode = 'patient'): Hosts {
  const ssh = openSshConnections(mode === 'patient' ? {} : { aliveSeconds: 2, aliveCount: 2 });
  const keys = resolveSshFiles(spec.ssh, folder);
  const nodes = new Map<string, { readonly exec: ExecWithInputFile; readonly argv: (argv: Argv) => Argv }>(
    spec.nodes.map(({ name, address }) => {
      return [
        name,
        isOwnAddress(address) ? { exec: localExec, argv: (argv) => argv } : ssh.to(buildSshTarget(address, keys)),
      ];
    }),
  );
  const node = (name: string) => {
    const found = nodes.get(name);
    if (found === undefined) throw new Error(`${name} is not a node of the region`);
    return found;
  };
  return {
    run: (name, command) =>
      node(name).exec({
        ...command,
        argv: [...usualSettingsArgv, ...(mode === 'patient' ? runLockedArgv : []), ...command.argv],
      }),
    hold: (name, argv) => startLockHolder(node(name).argv(argv)),
    close: () => ssh.close(),
  };
}

function resolveSshFiles(ssh: SshSettings, folder: string): SshSettings {
  const path = (file: string | undefined) => (file === undefined ? undefined : resolveConfiguredPath(folder, file));
  return { ...ssh, identity: path(ssh.identity), known_hosts: path(ssh.known_hosts) };
}

type NodeLogin = Readonly<{ address: string; ssh: SshSettings; folder: string }>;

/** Returns the command line that runs a program on a node, over a connection that ends with the program, or after 30 s of silence. */
export function buildNodeArgv({ address, ssh, folder }: NodeLogin, argv: Argv): Argv {
  if (isOwnAddress(address)) return argv;
  const target = { ...buildSshTarget(address, resolveSshFiles(ssh, folder)), aliveSeconds: 5, aliveCount: 5 };
  return sshArgv(target, 'none', remoteArgv(ssh.user, { argv }));
}

/** Returns why the ssh connection failed; undefined if the command itself has ended, with any exit code. */
export function findConnectionError({ code, stderr, failure }: Result): string | undefined {
  if (code !== sshFailureCode && code !== undefined) return undefined;
  return findLastLine(stderr) ?? failure ?? 'the connection was closed';
}

/** Returns the last line of a text; undefined if the text is empty. */
export function findLastLine(text: string): string | undefined {
  const last = text.trim().split('\n').at(-1)?.trim() ?? '';
  return last === '' ? undefined : last;
}
