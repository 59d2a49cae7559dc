// Creates the directory of the statistics collector, which PostgreSQL before 15 needs. The directory is often in /run,
// which a reboot empties. The path comes from a file that the service user can write, so that user, not root, creates
// the directory. Root creates only /run/postgresql.
import { dirname } from 'node:path';
import { readFirstLine } from '../../lib/host/files/bounded-read.ts';
import { exists, makeDirectory } from '../../lib/host/files/disk.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { describeProgramExit } from './outcome.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';

/** The directory in which the servers of all supported packages create their socket. */
export const runDirectory = '/run/postgresql';

/** Creates the directory that stats_temp_directory names, if it is missing. Returns an error message if that fails. */
export async function makeStatsDirectory(context: ActionContext): Promise<string | undefined> {
  const { pgctl, pgdata, config } = context.call.parameters;
  const version = asServiceUser(context.user, () => readFirstLine(`${pgdata}/PG_VERSION`, 16));
  const major = Number.parseInt(version ?? '', 10);
  if (!(major < 15)) return undefined;
  const query = [
    `${dirname(pgctl)}/postgres`,
    '-D',
    pgdata,
    '-c',
    `config_file=${config}`,
    '-C',
    'stats_temp_directory',
  ] as const;
  // `postgres -C` prints the value of the setting, with all included files applied. If the command prints no absolute
  // path, the function creates nothing.
  const directory = (await runAsServiceUser(context, query)).stdout.trim();
  if (!directory.startsWith('/') || asServiceUser(context.user, () => exists(directory))) return undefined;
  if (/^(\/var)?\/run\/postgresql\//.test(directory) && !exists(runDirectory))
    makeDirectory(runDirectory, { ...context.user, mode: 0o2775 });
  const made = await runAsServiceUser(context, ['mkdir', '-p', '-m', '700', '--', directory]);
  return made.code === 0
    ? undefined
    : `stats_temp_directory: ${context.user.name} cannot create the directory: ${describeProgramExit(made)}`;
}

function runAsServiceUser(context: ActionContext, argv: Argv): Promise<Result> {
  return execAs(context.user, context.exec)({ argv, timeoutMs: Math.min(5000, timeLeftMs(context)) });
}
