// Reaches the files and the server of the service user for a measurement. Only child processes touch that user's disks,
// so a disk that hangs stops one measurement and not the watcher.
import { dirname } from 'node:path';
import { readAgentCall } from '../../../agent/invocation.ts';
import { buildAgentConnectionTarget } from '../../../agent/look/local-connection.ts';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { requireUser, type User } from '../../../lib/host/identity.ts';
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';
import { query, type ConnectionTarget, type QueryResult, type Row } from '../../../lib/postgres/client/session.ts';
import { parsePidFile } from '../../../lib/postgres/server/pidfile.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { findNode, getAttribute, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { createRefusalMemory, hasRefusal, isRefusal, refusedQueries } from './refusals.ts';

export type ScriptAccess = { readonly view: Pick<View, 'parameters'>; readonly exec: Exec };
type Access = { readonly view: View; readonly exec: Exec; readonly node: string };

const limitMs = 10_000;

export async function requireServiceUser({ view, exec }: ScriptAccess): Promise<User> {
  const { pgdba } = readAgentParameters(view);
  const user = await requireUser(pgdba, exec);
  return user;
}

/** Unlike runuser, setpriv logs no session. */
export function asServiceUserArgv({ uid, gid }: User, argv: Argv): Argv {
  return ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups', ...argv];
}

/** Runs a shell script as the service user, with `lines` as its input, and returns its output. */
export async function runServiceScript(
  access: ScriptAccess,
  script: string,
  lines: readonly string[],
): Promise<string> {
  const user = await requireServiceUser(access);
  const { code, stdout, stderr, failure } = await access.exec({
    argv: asServiceUserArgv(user, ['sh', '-c', script]),
    input: lines.map((line) => `${line.replaceAll('\n', ' ')}\n`).join(''),
    env: { HOME: user.home },
    timeoutMs: limitMs,
    maxOutputChars: 2 * 1024 * 1024,
  });
  if (code !== 0) throw new OperationalError(failure ?? stderr.trim());
  return stdout;
}

const loginFilesScript = `read -r pidfile; read -r passfile; read -r rules
show() { [ ! -f "$1" ] || while IFS= read -r line || [ -n "$line" ]; do printf '%s\\n' "$line"; done <"$1"; }
show "$pidfile"; printf '\\0'; show "\${passfile:-$HOME/.pgpass}"; printf '\\0'
stat -L -c %z "$rules/pg_hba.conf" "$rules/pg_ident.conf" 2>&1; true`;

/**
 * `monitor`: the login as monitor_user, if the agent has one. `stamp` changes with anything that may have repaired a
 * refused login.
 */
export type LocalTarget = ConnectionTarget & {
  readonly monitor?: ConnectionTarget | undefined;
  readonly stamp?: string;
  /** Runs the statements instead of a new session. */
  readonly via?: typeof query | undefined;
};

export const measuringSettings = {
  default_transaction_read_only: undefined,
  log_statement: 'none',
  log_min_duration_statement: '-1',
};

/**
 * Returns how to log in as the superuser; undefined unless the server accepts sessions, because it would log the
 * refusal.
 */
export async function findLocalTarget(access: Access): Promise<LocalTarget | undefined> {
  const ofAgent = readAgentParameters(access.view);
  const parameters = { ...ofAgent, monitor_user: '' };
  const files = [`${parameters.pgdata}/postmaster.pid`, parameters.passfile, dirname(parameters.config)];
  const [pidText = '', passfile = '', changeTimes] = (await runServiceScript(access, loginFilesScript, files)).split(
    '\0',
  );
  const pidFile = parsePidFile(pidText);
  if (pidFile?.status !== 'ready') return undefined;
  const call = { ...readAgentCall({}, parameters, limitMs), node: access.node };
  const user = await requireServiceUser(access);
  const context = { action: 'monitor', call, user, exec: access.exec, deadline: monotonicMs() + limitMs } as const;
  const monitor =
    ofAgent.monitor_user === ''
      ? undefined
      : buildAgentConnectionTarget({ ...context, call: { ...call, parameters: ofAgent } }, pidFile, passfile);
  const obstacle = getAttribute(access.view, findNode(access.view, access.node), 'obstacle');
  const stamp = [pidText, passfile, changeTimes, ofAgent.monitor_password, obstacle].join();
  return { ...buildAgentConnectionTarget(context, pidFile, passfile), settings: measuringSettings, monitor, stamp };
}

const askUnlessRefused = createRefusalMemory(monotonicMs, refusedQueries);

/**
 * Runs statements until one fails. If the superuser is refused, monitor_user is tried, whose rights suffice for some
 * measurements.
 */
export async function queryLocalTarget(
  { monitor, stamp, via = query, ...target }: LocalTarget,
  statements: readonly string[],
): Promise<readonly QueryResult[]> {
  const { database, otherDatabase } = target;
  const ask = (login: ConnectionTarget) =>
    askUnlessRefused({ key: [login.host, login.user, database, ...statements].join(), stamp }, () =>
      via({ ...login, database, otherDatabase }, (done) => statements[done.length]),
    );
  const answers = await ask(target);
  if (monitor === undefined || !hasRefusal(answers)) return answers;
  const ofMonitor = await ask(monitor);
  return hasRefusal(ofMonitor) ? answers : ofMonitor;
}

/** Returns the rows of each statement. Throws `OperationalError` if one fails. */
export async function queryRows(
  target: LocalTarget,
  statements: readonly string[],
): Promise<readonly (readonly Row[])[]> {
  return (await queryLocalTarget(target, statements)).map((answer) => requireRows(answer, target));
}

export function requireRows(answer: QueryResult, { user, database }: ConnectionTarget): readonly Row[] {
  if ('rows' in answer) return answer.rows;
  const remedy = isRefusal(answer.failure)
    ? `. Admit ${user} to that database, by peer authentication or with a password in the agent's passfile`
    : '';
  throw new OperationalError(`database ${database}: ${answer.failure.message}${remedy}`);
}

/**
 * Returns a function that runs work on the local server. Finding the target starts a process, so the target is kept
 * while it works.
 */
export function keepLocalTarget(): <T>(access: Access, work: (target: LocalTarget) => Promise<T>) => Promise<T> {
  let working: LocalTarget | undefined;
  return async (access, work) => {
    const target = working ?? (await findLocalTarget(access));
    working = undefined;
    if (target === undefined) throw new OperationalError('its server accepts no sessions');
    const result = await work(target);
    working = target;
    return result;
  };
}
