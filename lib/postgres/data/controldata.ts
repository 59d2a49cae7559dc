// Reads pg_control of a stopped server with pg_controldata.
// https://www.postgresql.org/docs/current/app-pgcontroldata.html
import { dirname } from 'node:path';
import { execAs, type User } from '../../host/identity.ts';
import { OperationalError, type Argv, type Exec, type Result } from '../../host/processes/exec.ts';
import { parseLsn, type Lsn } from '../wal/lsn.ts';

export type ControlData = {
  readonly systemId: string;
  readonly state: string;
  /** The LSN of the last checkpoint record. */
  readonly checkpoint: Lsn;
  readonly timeline: number;
  /** The LSN up to which a standby's data files may have changes; 0 on a primary. */
  readonly minRecoveryEnd: Lsn;
  readonly minRecoveryTimeline: number;
  /** True if wal_log_hints or data checksums are on. If both are off, pg_rewind could miss changed blocks. */
  readonly rewindable: boolean;
  readonly segmentBytes: number;
  readonly blockBytes: number;
};

/**
 * Returns the command that prints the content of pg_control. `pgctl`: the path of pg_ctl, whose directory also contains
 * pg_controldata.
 */
export function controlDataArgv(pgctl: string, data: string): Argv {
  return [`${dirname(pgctl)}/pg_controldata`, '-D', data];
}

/**
 * What a function needs to run PostgreSQL's programs. `pgctl`: the path of pg_ctl, whose directory also contains the
 * other programs. `user`: the service user, who runs these programs.
 */
export type ServerPrograms = { readonly pgctl: string; readonly user: User; readonly exec: Exec };

/** Returns the content of pg_control in a data directory. Throws `OperationalError`. */
export async function runControlData(
  { pgctl, user, exec }: ServerPrograms,
  data: string,
  timeoutMs = 10_000,
): Promise<ControlData> {
  return parseControlData(await execAs(user, exec)({ argv: controlDataArgv(pgctl, data), timeoutMs }));
}

/**
 * Returns the content of pg_control from the output of pg_controldata. Throws `OperationalError` with the name of a
 * line that is missing or unreadable.
 */
export function parseControlData(result: Result): ControlData {
  if (result.code !== 0)
    throw new OperationalError(`pg_controldata: ${result.failure ?? result.stderr.trim().slice(0, 200)}`);
  // pg_controldata also prints the fields of a damaged control file.
  if (/CRC checksum does not match/i.test(result.stdout + result.stderr))
    throw new OperationalError('pg_controldata: the control file is damaged');
  const number = (label: string): number => {
    const value = Number(extractField(result, label, /^\d{1,10}$/));
    return Number.isSafeInteger(value) ? value : throwInvalidField(label);
  };
  const lsn = (label: string): Lsn => parseLsn(extractField(result, label, /^\S+$/)) ?? throwInvalidField(label);
  return {
    systemId: extractField(result, 'Database system identifier', /^\d{1,20}$/),
    state: extractField(result, 'Database cluster state', /^[a-z ]+$/),
    checkpoint: lsn('Latest checkpoint location'),
    timeline: number("Latest checkpoint's TimeLineID"),
    minRecoveryEnd: lsn('Minimum recovery ending location'),
    minRecoveryTimeline: number("Min recovery ending loc's timeline"),
    rewindable:
      extractField(result, 'wal_log_hints setting', /^(on|off)$/) === 'on' || number('Data page checksum version') > 0,
    segmentBytes: number('Bytes per WAL segment') || throwInvalidField('Bytes per WAL segment'),
    blockBytes: number('WAL block size') || throwInvalidField('WAL block size'),
  };
}

function extractField({ stdout }: Result, label: string, pattern: RegExp): string {
  const line = stdout.split('\n').find((text) => text.startsWith(`${label}:`));
  const value = line?.slice(label.length + 1).trim();
  return value !== undefined && pattern.test(value) ? value : throwInvalidField(label);
}

function throwInvalidField(label: string): never {
  throw new OperationalError(`pg_controldata printed no usable "${label}"`);
}

/** Returns true if the server was shut down cleanly: all acknowledged transactions are in its WAL on disk. */
export function wasShutDownCleanly(result: Result): boolean {
  const state = /^Database cluster state:\s+(\S.*)$/m.exec(result.stdout)?.[1];
  if (result.code !== 0 || state === undefined)
    throw new OperationalError('pg_controldata printed no "Database cluster state"');
  return state === 'shut down' || state === 'shut down in recovery';
}

/**
 * Returns the LSN of the shutdown checkpoint of a former primary. That checkpoint is the last record of its WAL.
 * Undefined for a standby, and after a crash.
 */
export function findShutdownCheckpoint(result: Result): Lsn | undefined {
  return /^Database cluster state:\s+shut down$/m.test(result.stdout) ? findLastCheckpoint(result) : undefined;
}

/** Returns the LSN of the last checkpoint or restartpoint; undefined if pg_controldata has printed none. */
export function findLastCheckpoint({ stdout }: Result): Lsn | undefined {
  return parseLsn(/^Latest checkpoint location:\s+(\S+)$/m.exec(stdout)?.[1] ?? '');
}
