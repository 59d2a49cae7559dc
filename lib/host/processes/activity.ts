// Reads what a process is doing. Only /proc is read, so a disk that hangs delays nothing. proc_pid_io(5), proc_pid_status(5).
import { readdirSync, readlinkSync } from 'node:fs';
import { readProcessFile, type Process } from './processes.ts';
import { readOrUndefined } from '../files/bounded-read.ts';

export type ProcessActivity = {
  readonly pid: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  readonly openFiles: readonly string[];
  /** How often the process has slept; undefined unless it now waits for a disk. The count rises while that disk completes requests. */
  readonly diskWaits: number | undefined;
};

export function readProcessActivity({ pid }: Pick<Process, 'pid'>): ProcessActivity {
  // The file `io` of the task lacks the bytes of ended children, unlike that of the process.
  const text = readProcessFile(pid, `task/${pid}/io`) + readProcessFile(pid, 'status');
  const readCount = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)$`, 'm').exec(text)?.[1] ?? 0);
  return {
    pid,
    readBytes: readCount('rchar'),
    writtenBytes: readCount('wchar'),
    openFiles: (readOrUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? [])
      .flatMap((handle) => readOrUndefined(() => readlinkSync(`/proc/${pid}/fd/${handle}`)) ?? [])
      .filter((target) => target.startsWith('/')),
    diskWaits: /^State:\s+D/m.test(text) ? readCount('voluntary_ctxt_switches') : undefined,
  };
}
