// Builds the command lines that run programs on other hosts with OpenSSH.
import { readSshEnvironment } from './environment.ts';
import type { Argv, Invocation, Command } from '../processes/exec.ts';
import { formatCommandLine, buildEnvArgv } from '../processes/shell.ts';
import { formatSshPath, listPathVariables } from './ssh-paths.ts';
import { selectHostKeyChecking } from './host-keys.ts';

/** The settings under `ssh` in the configuration file of a region or of a pair of sites. */
export type SshSettings = {
  readonly user: string;
  readonly port: number;
  readonly identity?: string | undefined;
  /**
   * A known_hosts file that must contain the host's key. Without such a file, host-keys.ts decides about a new key.
   * A changed key is never accepted.
   */
  readonly known_hosts?: string | undefined;
};

export type SshTarget = SshSettings & {
  readonly address: string;
  /** The file that replaces the ssh_config of the user and of the system. */
  readonly configFile?: string | undefined;
  /**
   * The interval of keep-alive messages in seconds. After `aliveCount` messages without an answer, ssh closes the
   * connection.
   */
  readonly aliveSeconds?: number;
  readonly aliveCount?: number;
  readonly connectSeconds?: number;
};

export type KeepAlive = Pick<SshTarget, 'aliveSeconds' | 'aliveCount' | 'connectSeconds'>;

/** Returns the limits with which ssh bears with a host for the seconds of `--timeout`. */
export const stretchSshLimits = (seconds: number | undefined): KeepAlive | undefined =>
  seconds === undefined ? undefined : { connectSeconds: seconds, aliveSeconds: seconds, aliveCount: 1 };

/** The exit code of ssh if ssh itself failed, and not the command on the host. */
export const sshFailureCode = 255;

/**
 * Options that disable all forwarding. No command needs a forwarded connection, and an attacker who controls a host
 * could use forwarding to reach the administrator's machine or keys. These command-line options take precedence over
 * ssh_config. https://man.openbsd.org/ssh_config
 */
const noForwardingOptions = {
  ClearAllForwardings: 'yes',
  ForwardAgent: 'no',
  ForwardX11: 'no',
  GSSAPIDelegateCredentials: 'no',
  PermitLocalCommand: 'no',
  RemoteCommand: 'none',
  Tunnel: 'no',
} as const;

/**
 * Returns the ssh command line that runs a command on a host. The function reads ssh_config with `ssh -G`, once for
 * each host, so that the command line never weakens a configured check of host keys.
 */
export function sshArgv(target: SshTarget, controlPath: string, remote: readonly string[]): Argv {
  const options = {
    BatchMode: 'yes',
    ConnectTimeout: String(target.connectSeconds ?? 10),
    ServerAliveInterval: String(target.aliveSeconds ?? 15),
    ServerAliveCountMax: String(target.aliveCount ?? 4),
    ControlMaster: 'auto',
    ControlPath: controlPath,
    ControlPersist: '60',
    LogLevel: 'ERROR',
    ...noForwardingOptions,
    StrictHostKeyChecking:
      target.known_hosts === undefined ? selectHostKeyChecking(buildDestinationOptions(target)) : 'yes',
    ...(target.known_hosts === undefined
      ? {}
      : { UserKnownHostsFile: formatSshPath('UserKnownHostsFile', target.known_hosts) }),
    ...(target.identity === undefined
      ? {}
      : { IdentityFile: formatSshPath('IdentityFile', target.identity), IdentitiesOnly: 'yes' }),
  };
  return [
    ...listVariableWords(Object.values(options)),
    'ssh',
    '-T',
    '-a',
    '-x',
    ...Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`]),
    ...buildDestinationOptions(target),
    formatCommandLine(remote),
  ];
}

/** Like `sshArgv`, with the environment that ssh needs. */
export function sshCommand(target: SshTarget, controlPath: string, remote: readonly string[]): Invocation {
  return { argv: sshArgv(target, controlPath, remote), env: readSshEnvironment() };
}

/** Returns the words in front of `ssh`. */
function listVariableWords(values: readonly string[]): readonly [] | Argv {
  const variables = listPathVariables(values);
  return variables.length === 0 ? [] : ['env', ...variables];
}

function buildDestinationOptions({ configFile, port, user, address }: SshTarget): string[] {
  return [...(configFile === undefined ? [] : ['-F', configFile]), '-p', String(port), '-l', user, '--', address];
}

/**
 * Returns the arguments of a command as the host runs it, with its environment. For users other than root the command
 * uses sudo.
 */
export function remoteArgv(user: string, command: Command): readonly string[] {
  return [...(user === 'root' ? [] : ['sudo', '-n']), ...buildEnvArgv(command)];
}

// The shell finds the program's full path and passes it to sudo, because sudo's own secure_path may lack the program's
// directory.
const sudoProgramScript = 'exec sudo -n "$(command -v "$0" || echo "$0")" "$@"';

/**
 * Like `remoteArgv`, but sudo starts the program itself instead of env. So sudoers can limit the user to this one
 * program.
 */
export function remoteProgramArgv(user: string, argv: Argv): readonly string[] {
  return buildEnvArgv({ argv: user === 'root' ? argv : ['sh', '-c', sudoProgramScript, ...argv] });
}

/** Returns ssh's last lines as one. The very last often says only that the connection has ended. */
export function describeSshErrors(errors: string): string {
  const lines = errors
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  return lines.slice(-3).join(' / ') || 'the connection was closed';
}
