// Runs a program in a named systemd unit, which continues after its caller has ended. systemd-run(1), systemctl(1),
// sd_booted(3).
import { basename } from 'node:path';
import { exists } from '../files/disk.ts';
import type { Argv, Exec, Result } from './exec.ts';

/** Reports to systemd that this service still works (WatchdogSec=). sd_notify(3), with systemd-notify(1). */
export async function notifyWatchdog(exec: Exec): Promise<void> {
  const { NOTIFY_SOCKET } = process.env;
  if (NOTIFY_SOCKET !== undefined)
    await exec({ argv: ['systemd-notify', 'WATCHDOG=1'], env: { NOTIFY_SOCKET }, timeoutMs: 5000 });
}

/** Returns true if systemd runs on this host. In a container systemd often does not run. */
export function hasSystemd(): boolean {
  return exists('/run/systemd/system');
}

/**
 * With EL's SELinux policy, the first program of a unit selects its domain. A shell selects initrc_t, from which
 * PostgreSQL enters postgresql_t, as it does from Pacemaker. Otherwise the server would stay unconfined, and
 * `pg_ctl promote` could not signal it.
 */
const throughShell = ['/bin/sh', '-c', 'exec "$@"', 'sh'] as const;

/**
 * Returns the command that starts a program in a systemd unit. The command does not wait for the program to exit. With
 * KillMode=process, as in pacemaker.service, a PostgreSQL server that the unit has started keeps running after the unit
 * has stopped. The number of the unit's processes is not limited.
 */
export function startUnitArgv(unit: string, argv: Argv): Argv {
  const properties = [
    'KillMode=process',
    'TasksMax=infinity',
    'TimeoutStopSec=10',
    `SyslogIdentifier=${basename(argv[0])}`,
  ].map((one) => `--property=${one}`);
  return ['systemd-run', `--unit=${unit}`, '--collect', '--quiet', ...properties, '--', ...throughShell, ...argv];
}

/**
 * Returns the command that starts a program in a transient unit with the SELinux domain of an ordinary service. As a
 * unit's first program, ip(8) would have to enter its own domain, which NoNewPrivileges forbids. `options`: those of
 * systemd-run.
 */
export function transientUnitArgv(options: readonly string[], argv: Argv): Argv {
  const identifier = `--property=SyslogIdentifier=${basename(argv[0])}`;
  return ['systemd-run', '--collect', '--quiet', identifier, ...options, '--', '/usr/bin/env', ...argv];
}

/** `unit`: a service, with or without its suffix. */
export function isUnitActiveArgv(unit: string): Argv {
  return ['systemctl', 'is-active', `${basename(unit, '.service')}.service`];
}

/**
 * Returns true if the unit is active. Returns true also if systemd gives no clear answer, so that the caller never
 * starts a second copy of a program that still runs.
 */
export function isUnitActive({ stdout, failure }: Result): boolean {
  const word = stdout.trim();
  return (
    failure === 'timed out' ||
    (word === '' && failure !== 'not found') ||
    word === 'active' ||
    word === 'activating' ||
    word === 'deactivating'
  );
}

/**
 * Returns the commands that stop all processes of the unit, then the unit. The last command returns when the unit has
 * stopped.
 */
export function stopUnitArgvs(unit: string): readonly Argv[] {
  return [
    ['systemctl', 'kill', '--signal=SIGTERM', `${unit}.service`],
    ['systemctl', 'stop', `${unit}.service`],
  ];
}

// SELinux does not let D-Bus pass a service's descriptors, so `systemd-run --pipe` cannot be used. Both sides open
// files instead, which the unit removes before the program starts. With env as its first program, the unit has the
// SELinux domain of an ordinary service.
const ownUnitScript = `seconds=$1; shift
streams=$(mktemp -d /run/cfha-unit.XXXXXX)
trap 'rm -rf -- "$streams"' EXIT
cat >"$streams/in"
exec 3<>"$streams/out" 4<>"$streams/err"
code=0
systemd-run --wait --collect --quiet --property=RuntimeMaxSec="$seconds" --property=LimitCORE=0 -- \\
  /usr/bin/env bash -ec 'exec <"$0/in" >>"$0/out" 2>>"$0/err"; rm -r -- "$0"; exec "$@"' "$streams" "$@" || code=$?
cat <&3
cat <&4 >&2
exit "$code"`;

/**
 * Returns the command that runs a program in a transient systemd unit, outside the caller's sandbox. The command passes
 * its input to the program, and ends with the program's output and exit code. The shell is bash, because dash reports
 * its own failures with exit code 2, by which a fence agent means "off".
 */
export function runInOwnUnitArgv(argv: Argv, seconds: number): Argv {
  return ['bash', '--norc', '-euc', ownUnitScript, 'unit', String(seconds), ...argv];
}

export const listJobsArgv: Argv = ['systemctl', 'list-jobs', '--no-legend', '--full'];

/**
 * Returns the job of each unit that has one, such as `start`, `stop` or `restart`. A restart becomes a start once the
 * unit has stopped.
 */
export function parseUnitJobs(listing: string): ReadonlyMap<string, string> {
  return new Map([...listing.matchAll(/^\s*\d+ +(\S+) +(\S+)/gm)].map(([, unit = '', job = '']) => [unit, job]));
}

export const unitFilePath = (name: string): string => `/etc/systemd/system/${name}`;
