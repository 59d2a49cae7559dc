// Builds the commands that start and promote a server with pg_ctl.
// https://www.postgresql.org/docs/current/app-pg-ctl.html With -w, pg_ctl exits when the server is ready, or at once
// when the postmaster has ended.
import type { Argv } from '../../host/processes/exec.ts';

export type StartOptions = {
  readonly pgctl: string;
  readonly data: string;
  /** Without a file, the server writes to the standard output of pg_ctl. */
  readonly logfile: string | undefined;
  /** The options of pg_ctl, separated by blanks. */
  readonly ctlOptions: string;
  /** The options of the server, as one text that pg_ctl passes to a shell. */
  readonly serverOptions: string;
  readonly seconds: number;
  /** True if pg_ctl must wait until the server is ready, for at most `seconds`. */
  readonly wait: boolean;
};

export function startServerArgv({
  pgctl,
  data,
  logfile,
  ctlOptions,
  serverOptions,
  seconds,
  wait,
}: StartOptions): Argv {
  const options = ctlOptions.split(/\s+/).filter(Boolean);
  const waiting = wait ? ['-w', '-t', `${seconds}`] : ['-W'];
  return [
    pgctl,
    ...options,
    '-D',
    data,
    ...(logfile === undefined ? [] : ['-l', logfile]),
    '-o',
    serverOptions,
    ...waiting,
    'start',
  ];
}

/** Returns the command that requests a promotion, and does not wait for it (recovery/promotion-wait.ts). */
export function promoteServerArgv({ pgctl, data }: Pick<StartOptions, 'pgctl' | 'data'>): Argv {
  return [pgctl, '-D', data, '-W', 'promote'];
}
