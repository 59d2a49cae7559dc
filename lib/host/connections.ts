// Connects to hosts over ssh. Commands for the host that runs cfha run locally.
import { getCurrentChange, type HoldingHosts } from '../changes/current.ts';
import { stepVariable } from './login/caller.ts';
import type { Hosts } from './hosts.ts';
import { startLockHolder } from './processes/long-running.ts';
import { resolveConfiguredPath } from './files/transfer.ts';
import { isOwnAddress } from './network/own-addresses.ts';
import type { Command } from './processes/exec.ts';
import { localExec } from './processes/spawn.ts';
import type { KeepAlive, SshSettings } from './ssh/ssh.ts';
import { regionVariable } from '../region-variable.ts';
import type { NamedTarget } from './ssh/logins.ts';
import { openSshConnections, type SshConnection } from './ssh/shared-connections.ts';

/** Hosts as their opener sees them, who locks and closes them. */
export type Connections = Hosts &
  HoldingHosts & {
    readonly close: () => Promise<void>;
  };

type Route = readonly [name: string, target: NamedTarget | 'this host'];

const localConnection: SshConnection = { exec: localExec, hold: startLockHolder };

/** Returns connections that run each command as it is given. A host is first contacted by its first command. */
export function openConnections(routes: readonly Route[], alive: KeepAlive): Connections {
  const ssh = openSshConnections(alive);
  const connections = new Map(
    routes.map(([name, target]) => [name, target === 'this host' ? localConnection : ssh.to(target)]),
  );
  const names = [...connections.keys()];
  const to = (name: string): SshConnection => {
    const found = connections.get(name);
    if (found === undefined) throw new Error(`${name} is none of the hosts ${names.join(', ')}`);
    return found;
  };
  let hasHolder = false;
  return {
    names,
    run: (name, command) => to(name).exec(markAsStep(command)),
    hold: (name, argv, signal) => {
      hasHolder = true;
      return to(name).hold(argv, signal);
    },
    close: async () => {
      const change = hasHolder ? getCurrentChange() : undefined;
      if (change === undefined) await ssh.close();
      else change.closeAtEnd(ssh.close);
    },
  };
}

/** A cfha that the present change starts on a node must not be refused because of that change's lock. */
function markAsStep(command: Command): Command {
  const owner = getCurrentChange()?.getLockOwner();
  return owner === undefined ? command : { ...command, env: { ...command.env, [stepVariable]: owner } };
}

/** Returns this host alone, under the given name. */
export function useThisHost(name: string): Hosts {
  return { names: [name], run: (_, command) => localExec(command) };
}

// Runs a command while holding the lock file /run/cfha.lock. If cfha was killed, its last command may still run on the
// node: the next run waits until that command has ended. flock gets --close, so that a server started by the command
// does not inherit the lock. Only root can open the lock file, so no other user can hold the lock.
export const runLockedScript = `(umask 077; : >>/run/cfha.lock; chmod 0600 /run/cfha.lock)
exec flock --close --wait 600 /run/cfha.lock "$@"`;
const runLockedArgv = ['sh', '-euc', runLockedScript, 'locked'] as const;

// A hardened host gives root the umask 077 or 027, also through sudo. The user postgres could not pass a directory that
// is created with it. A script that writes a secret sets a stricter umask itself.
// With a region file from the login's environment, cfha on a node would pass its command on to the nodes, without end.
const usualSettingsArgv = ['sh', '-c', `unset ${regionVariable}; umask 022; exec "$@"`, 'cfha'] as const;

/**
 * How long cfha waits for a node. `patient` is for runs that change the nodes. `impatient` is for commands that only
 * read, and for `cfha verify`, which breaks nodes on purpose. With `impatient`, commands do not wait for the lock
 * /run/cfha.lock, and ssh disconnects early from a node that does not answer. Limits of ssh mean `impatient` with these
 * limits.
 */
type ConnectionMode = 'patient' | 'impatient' | KeepAlive;

/** A plan has the patience of its run, but does not wait for the programs of another change. */
export const selectConnectionMode = (isPlan: boolean): ConnectionMode => (isPlan ? {} : 'patient');

type NodeLogins = Readonly<{ nodes: readonly Readonly<{ name: string; address: string }>[]; ssh: SshSettings }>;

/**
 * Returns the connections to the nodes of a region file or a sites file. Relative paths of ssh files start at `folder`.
 */
export function connectHosts(
  { nodes, ssh }: NodeLogins,
  folder: string,
  mode: ConnectionMode = 'patient',
): Connections {
  const login = resolveSshFiles(ssh, folder);
  const connections = openConnections(
    nodes.map(({ name, address }) => [name, isOwnAddress(address) ? 'this host' : { ...login, name, address }]),
    mode === 'patient' ? {} : mode === 'impatient' ? { aliveSeconds: 2, aliveCount: 2 } : mode,
  );
  return {
    ...connections,
    run: (name, { isBeside = false, ...command }) => {
      const lock = mode === 'patient' && !isBeside ? runLockedArgv : [];
      return connections.run(name, { ...command, argv: [...usualSettingsArgv, ...lock, ...command.argv] });
    },
  };
}

export function resolveSshFiles(ssh: SshSettings, folder: string): SshSettings {
  const path = (file: string | undefined) => (file === undefined ? undefined : resolveConfiguredPath(folder, file));
  return { ...ssh, identity: path(ssh.identity), known_hosts: path(ssh.known_hosts) };
}
