// Builds the environment variables of the PostgreSQL server, which archive_command and restore_command inherit. Like
// the pgsql agent, this agent passes Pacemaker's variables on to the server. Pure.
import { programPath, type Argv } from '../../lib/host/processes/exec.ts';
import { prefetchVariableName } from '../../meta/launcher.ts';
import type { Environment } from '../invocation.ts';

/**
 * Variables that are meant for the agent's process alone: those of its systemd unit and of its start script
 * (meta/launcher.ts).
 */
const agentOnlyVariables = new Set([
  'INVOCATION_ID',
  'JOURNAL_STREAM',
  'NOTIFY_SOCKET',
  'SYSTEMD_EXEC_PID',
  'MAINPID',
  'MANAGERPID',
  'CREDENTIALS_DIRECTORY',
  'LISTEN_FDS',
  'LISTEN_PID',
  'LISTEN_FDNAMES',
  'WATCHDOG_PID',
  'WATCHDOG_USEC',
  'GLIBC_TUNABLES',
  prefetchVariableName,
]);

/** Removes the variables that are meant for the agent's process alone. */
export function withoutAgentOnlyVariables(environment: Environment): Environment {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !agentOnlyVariables.has(name)));
}

/** Variables of the shell and user that started the agent. */
const shellVariables = /^(PWD|OLDPWD|SHLVL|_|HOME|USER|LOGNAME|SHELL|MAIL|LANG|LANGUAGE|LC_.*|PATH|LD_LIBRARY_PATH)$/;
/**
 * Variables that the server must not inherit: the resource's parameters, which may include a password, and the
 * monitor's connection settings. The pgsql agent withholds only the connection settings.
 */
const resourceVariables = /^(OCF_.*|PGUSER|PGPASSWORD)$/;

type ServerEnvironmentValues = { readonly port: number; readonly home: string; readonly libraries: string };

/**
 * Returns all environment variables of the server except PATH. The caller sets the server's PATH only after the process
 * has switched to the service user. Before that switch the process runs as root, and must find programs only in the
 * agent's fixed PATH.
 */
export function buildServerEnvironment(
  agentEnvironment: Environment,
  server: ServerEnvironmentValues,
): Readonly<Record<string, string>> {
  const inherited = Object.entries(withoutAgentOnlyVariables(agentEnvironment)).filter(
    (entry): entry is [string, string] =>
      entry[1] !== undefined && !shellVariables.test(entry[0]) && !resourceVariables.test(entry[0]),
  );
  const libraries = [agentEnvironment['LD_LIBRARY_PATH'] ?? '', server.libraries].filter(Boolean).join(':');
  return {
    // Only the postmaster is protected from the OOM killer. The postmaster's children return to the normal score:
    // https://www.postgresql.org/docs/current/kernel-resources.html
    PG_OOM_ADJUST_FILE: '/proc/self/oom_score_adj',
    PG_OOM_ADJUST_VALUE: '0',
    ...Object.fromEntries(inherited),
    PGPORT: `${server.port}`,
    HOME: server.home,
    ...(libraries === '' ? {} : { LD_LIBRARY_PATH: libraries }),
  };
}

/**
 * Returns the server's PATH: Pacemaker's PATH and the directories that the pgsql agent adds. Relative paths are
 * removed, because the server would resolve them against its data directory.
 */
export function buildServerPath(agentEnvironment: Environment): string {
  const folders = `${agentEnvironment['PATH'] ?? ''}:${programPath}`
    .split(':')
    .filter((folder) => folder.startsWith('/'));
  return [...new Set(folders)].join(':');
}

/**
 * The OOM score of the postmaster, as in Debian's PostgreSQL unit: if memory is exhausted, the kernel ends the
 * postmaster last.
 */
const protectedOomScore = -900;

const oomProtectionScript = `{ read -r now && [ "$now" -gt ${protectedOomScore} ] && echo ${protectedOomScore} >/proc/self/oom_score_adj; } 2>/dev/null </proc/self/oom_score_adj
exec "$@"`;

/**
 * Returns a command line that runs a program with protection from the OOM killer. Where the OOM score cannot be
 * lowered, as in a container, the program runs unprotected.
 */
export function withOomProtection(argv: Argv): Argv {
  return ['sh', '-c', oomProtectionScript, 'sh', ...argv];
}
