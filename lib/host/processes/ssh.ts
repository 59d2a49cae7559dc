// Runs programs on other hosts with OpenSSH. Each host has one connection, which stays open while cfha runs.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programPath, type Argv } from './exec.ts';
import { localExec, type CommandWithInputFile, type ExecWithInputFile } from './local.ts';
import { formatCommandLine, buildEnvArgv } from './shell.ts';
import { formatSshPath, listPathVariables } from './ssh-paths.ts';

/** The settings under `ssh` in the configuration file of a region or of a pair of sites. */
export type SshSettings = {
  readonly user: string;
  readonly port: number;
  readonly identity?: string | undefined;
  /**
   * A known_hosts file that must contain the host's key. Without such a file, a new key is accepted, unless ssh_config forbids that. A
   * changed key is never accepted.
   */
  readonly known_hosts?: string | undefined;
};

export type SshTarget = SshSettings & {
  readonly address: string;
  /** The file that replaces the ssh_config of the user and of the system. */
  readonly configFile?: string | undefined;
  /** The interval of keep-alive messages in seconds. After `aliveCount` messages without an answer, ssh closes the connection. */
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
 * Options that disable all forwarding. No command needs a forwarded connection, and an attacker who controls a host could use forwarding to
 * reach the administrator's machine or keys. These command-line options take precedence over ssh_config. https://man.openbsd.org/ssh_config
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
 * Returns the ssh command line that runs a command on a host. The function reads ssh_config with `ssh -G`, once for each host, so that the
 * command line never weakens a configured check of host keys.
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
    StrictHostKeyChecking: selectHostKeyChecking(target),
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

/** Returns the words in front of `ssh`. Programs inherit no variables from cfha, but a key with a passphrase needs the caller's ssh-agent. */
function listVariableWords(values: readonly string[]): readonly [] | Argv {
  const agent = process.env['SSH_AUTH_SOCK'];
  const variables = [...listPathVariables(values), ...(agent ? [`SSH_AUTH_SOCK=${agent}`] : [])];
  return variables.length === 0 ? [] : ['env', ...variables];
}

function buildDestinationOptions({ configFile, port, user, address }: SshTarget): string[] {
  return [...(configFile === undefined ? [] : ['-F', configFile]), '-p', String(port), '-l', user, '--', address];
}

const hostKeyCheckingCache = new Map<string, 'yes' | 'accept-new'>();

/**
 * Returns the value for StrictHostKeyChecking: `yes` with a known_hosts file or if ssh_config requires it, otherwise `accept-new`. ssh's
 * default, `ask`, also becomes `accept-new`, because cfha cannot answer a prompt.
 */
function selectHostKeyChecking(target: SshTarget): 'yes' | 'accept-new' {
  if (target.known_hosts !== undefined) return 'yes';
  const words = buildDestinationOptions(target);
  const key = words.join(' ');
  const found = hostKeyCheckingCache.get(key) ?? readHostKeyChecking(words);
  hostKeyCheckingCache.set(key, found);
  return found;
}

function readHostKeyChecking(words: readonly string[]): 'yes' | 'accept-new' {
  const { stdout } = spawnSync('ssh', ['-G', ...words], {
    cwd: '/',
    encoding: 'utf8',
    env: { PATH: programPath, LC_ALL: 'C' },
    timeout: 10_000,
  });
  return /^stricthostkeychecking (true|yes)$/m.test(stdout) ? 'yes' : 'accept-new';
}

/** Returns the arguments of a command as the host runs it, with its environment. For users other than root the command uses sudo. */
export function remoteArgv(user: string, command: CommandWithInputFile): readonly string[] {
  return [...(user === 'root' ? [] : ['sudo', '-n']), ...buildEnvArgv(command)];
}

// The shell finds the program's full path and passes it to sudo, because sudo's own secure_path may lack the program's directory.
const sudoProgramScript = 'exec sudo -n "$(command -v "$0" || echo "$0")" "$@"';

/** Like `remoteArgv`, but sudo starts the program itself instead of env. So sudoers can limit the user to this one program. */
export function remoteProgramArgv(user: string, argv: Argv): readonly string[] {
  return buildEnvArgv({ argv: user === 'root' ? argv : ['sh', '-c', sudoProgramScript, ...argv] });
}

export type SshConnection = {
  readonly exec: ExecWithInputFile;
  /** Returns the local command line that runs a program on the host. */
  readonly argv: (argv: Argv) => Argv;
};

/**
 * Returns the directory for the folder of the control sockets: TMPDIR, if ssh can use it as it is. The path of a socket has at most 107
 * bytes, of which the folder and ssh's name for the socket take 70.
 */
function selectControlParent(): string {
  return /^\/[\w/.-]{0,36}$/.test(tmpdir()) ? tmpdir() : '/tmp';
}

export function openSshConnections(alive: KeepAlive): {
  to: (target: SshTarget) => SshConnection;
  close: () => Promise<void>;
} {
  const folder = mkdtempSync(join(selectControlParent(), 'cfha-'));
  const controlPath = join(folder, '%C');
  const opened = new Map<string, SshTarget>();
  return {
    to: (target) => {
      opened.set(target.address, target);
      const line = (command: CommandWithInputFile) =>
        sshArgv({ ...alive, ...target }, controlPath, remoteArgv(target.user, command));
      return {
        exec: ({ env, argv, ...rest }) =>
          localExec({ ...rest, argv: line({ argv, ...(env === undefined ? {} : { env }) }) }),
        argv: (argv) => line({ argv }),
      };
    },
    close: async () => {
      const leave = (target: SshTarget) =>
        localExec({
          argv: ['ssh', '-o', `ControlPath=${controlPath}`, '-O', 'exit', ...buildDestinationOptions(target)],
        });
      await Promise.all([...opened.values()].map(leave));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
