// Reaches the files and the server of the service user for a measurement. Only child processes touch that user's disks, so a disk that
// hangs stops one measurement and not the watcher.
import { readAgentCall } from '../../agent/invocation.ts';
import { buildAgentConnectionTarget } from '../../agent/look/local-connection.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { findUser, type User } from '../../lib/host/identity.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { query, type ConnectionTarget, type Row } from '../../lib/postgres/client/session.ts';
import { parsePidFile } from '../../lib/postgres/server/pidfile.ts';
import type { MeasureContext } from '../measurements/measurer.ts';
import { readAgentParameters } from '../status/agent-parameters.ts';

type Access = Pick<MeasureContext, 'view' | 'exec' | 'node'>;

const limitMs = 10_000;

async function requireServiceUser({ view, exec }: Access): Promise<User> {
  const { pgdba } = readAgentParameters(view);
  const user = await findUser(pgdba, exec);
  if (user === undefined) throw new OperationalError(`the user ${pgdba} does not exist`);
  return user;
}

/** Runs a shell script as the service user, with `lines` as its input, and returns its output. Unlike runuser, setpriv logs no session. */
export async function runServiceScript(access: Access, script: string, lines: readonly string[]): Promise<string> {
  const { uid, gid, home } = await requireServiceUser(access);
  const { code, stdout, stderr, failure } = await access.exec({
    argv: ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups', 'sh', '-c', script],
    input: lines.map((line) => `${line.replaceAll('\n', ' ')}\n`).join(''),
    env: { HOME: home },
    timeoutMs: limitMs,
    maxOutputChars: 2 * 1024 * 1024,
  });
  if (code !== 0) throw new OperationalError(failure ?? stderr.trim());
  return stdout;
}

const loginFilesScript = `read -r pidfile; read -r passfile
show() { [ ! -f "$1" ] || while IFS= read -r line || [ -n "$line" ]; do printf '%s\\n' "$line"; done <"$1"; }
show "$pidfile"; printf '\\0'; show "\${passfile:-$HOME/.pgpass}"`;

/** Returns how to log in as the superuser; undefined unless the server accepts sessions, because it would log the refusal. */
export async function findLocalTarget(access: Access): Promise<ConnectionTarget | undefined> {
  const parameters = { ...readAgentParameters(access.view), monitor_user: '' };
  const files = [`${parameters.pgdata}/postmaster.pid`, parameters.passfile];
  const [pidText = '', passfile = ''] = (await runServiceScript(access, loginFilesScript, files)).split('\0');
  const pidFile = parsePidFile(pidText);
  if (pidFile?.status !== 'ready') return undefined;
  const call = { ...readAgentCall({}, parameters, limitMs), node: access.node };
  const user = await requireServiceUser(access);
  const context = { action: 'monitor', call, user, exec: access.exec, deadline: monotonicMs() + limitMs } as const;
  const settings = {
    default_transaction_read_only: undefined,
    log_statement: 'none',
    log_min_duration_statement: '-1',
  };
  return { ...buildAgentConnectionTarget(context, pidFile, passfile), settings };
}

/** Returns the rows of each statement. Throws `OperationalError` if one fails. */
export async function queryRows(
  target: ConnectionTarget,
  statements: readonly string[],
): Promise<readonly (readonly Row[])[]> {
  return (await query(target, (done) => statements[done.length])).map((answer) => {
    if ('failure' in answer) throw new OperationalError(`database ${target.database}: ${answer.failure.message}`);
    return answer.rows;
  });
}
