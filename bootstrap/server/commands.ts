// The commands with which goals start, stop, reload and query the PostgreSQL of a node. Pure.
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatCommandLine } from '../../lib/host/processes/shell.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { includeSettingsCall } from '../../lib/node/data/settings-files.ts';
import { listAgentParameters } from '../../region/file/schema.ts';
import type { RegionContext } from '../context.ts';
import type { Command } from '../engine/goal.ts';
import { serviceUser, buildSettingsEdit } from './data-directory.ts';

/** Returns the command that runs a program as the user postgres, in the directory /. */
export function asServiceUserArgv(...argv: Argv): Argv {
  return ['env', '-C', '/', 'runuser', '-u', serviceUser, '--', ...argv];
}

/**
 * Returns the command that runs the SQL of its input as the service user, with the session settings that cfha always
 * uses. `socket`: by default that of the region's server.
 */
export function runSqlArgv({ spec, layout }: RegionContext, socket = listAgentParameters(spec)['socketdir']): Argv {
  const server = [...(socket === undefined ? [] : ['-h', socket]), '-p', String(spec.postgres.port), '-d', 'postgres'];
  const asUser: Argv = ['env', '-C', '/', formatPgOptionsAssignment(), 'runuser', '-u', serviceUser, '--'];
  return [...asUser, `${layout.bindir}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', ...server, '-f', '-'];
}

/** Returns the command that starts PostgreSQL. If the start fails, the command prints the end of the server's log. */
export function startServerArgv({ layout }: RegionContext, data: string, options: readonly string[]): Argv {
  const script = `"$1" -w -t 3600 -D "$2" -l "$2/cfha-start.log" -o "$3" start >/dev/null || { tail -c 65536 "$2/cfha-start.log" >&2; exit 1; }; rm -f -- "$2/cfha-start.log"`;
  return asServiceUserArgv(
    'sh',
    '-euc',
    script,
    'start',
    `${layout.bindir}/pg_ctl`,
    data,
    formatCommandLine(options.flatMap((o) => ['-c', o])),
  );
}

export function stopServerArgv({ layout }: RegionContext, data: string): Argv {
  return asServiceUserArgv(`${layout.bindir}/pg_ctl`, '-w', '-t', '300', '-m', 'fast', '-D', data, 'stop');
}

export function reloadCommand({ layout }: RegionContext, name: string): Command {
  const run = asServiceUserArgv(`${layout.bindir}/pg_ctl`, '-D', layout.data, 'reload');
  return { on: name, summary: 'reload PostgreSQL', run };
}

export function includeSettingsCommand(on: string, data: string): Command {
  return { on, summary: 'include cfha.conf in postgresql.conf', ...buildSettingsEdit(includeSettingsCall, { data }) };
}
