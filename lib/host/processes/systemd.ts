// Runs a program in a named systemd unit, which continues after its caller has ended. systemd-run(1), systemctl(1), sd_booted(3).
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
 * Returns the command that starts a program in a systemd unit. The command does not wait for the program to exit. With KillMode=process, as
 * in pacemaker.service, a PostgreSQL server that the unit has started keeps running after the unit has stopped. The number of the unit's
 * processes is not limited.
 */
export function startUnitArgv(unit: string, argv: Argv): Argv {
  const properties = ['KillMode=process', 'TasksMax=infinity', 'TimeoutStopSec=10'].map((one) => `--property=${one}`);
  return ['systemd-run', `--unit=${unit}`, '--collect', '--quiet', ...properties, '--', ...argv];
}

export function isUnitActiveArgv(unit: string): Argv {
  return ['systemctl', 'is-active', `${unit}.service`];
}

/**
 * Returns true if the unit is active. Returns true also if systemd gives no clear answer, so that the caller never starts a second copy of
 * a program that still runs.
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

/** Returns the commands that stop all processes of the unit, then the unit. The last command returns when the unit has stopped. */
export function stopUnitArgvs(unit: string): readonly Argv[] {
  return [
    ['systemctl', 'kill', '--signal=SIGTERM', `${unit}.service`],
    ['systemctl', 'stop', `${unit}.service`],
  ];
}

/**
 * Returns the command that runs a program in a transient systemd unit, outside the caller's sandbox. The command waits for the exit code.
 * The program gets the caller's input and output.
 */
export function runInOwnUnitArgv(argv: Argv, seconds: number): Argv {
  return [
    'systemd-run',
    '--pipe',
    '--wait',
    '--collect',
    '--quiet',
    `--property=RuntimeMaxSec=${seconds}`,
    '--property=LimitCORE=0',
    '--',
    ...argv,
  ];
}

export const unitFilePath = (name: string): string => `/etc/systemd/system/${name}`;
