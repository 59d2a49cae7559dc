// Reads what a process is doing. proc_pid_io(5), proc_pid_status(5), proc_pid_fdinfo(5).
import { constants, readdirSync, readlinkSync } from 'node:fs';
import { isSameFile } from '../files/tree.ts';
import { listPids, readProcessFile, type Process } from './processes.ts';
import { readOrUndefined } from '../files/bounded-read.ts';

export type ProcessActivity = {
  readonly pid: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  readonly openFiles: readonly string[];
  /**
   * How often the process has slept; undefined unless it now waits for a disk. The count rises while that disk
   * completes requests.
   */
  readonly diskWaits: number | undefined;
};

/** Only /proc is read, so a disk that hangs delays nothing. */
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

export type FileWriter = { readonly pid: number; readonly file: string };

/**
 * Returns a process that has one of the files open for writing. The paths must have no links. Only root sees all
 * processes.
 */
export function findFileWriter(files: readonly string[]): FileWriter | undefined {
  for (const pid of listPids())
    for (const handle of readOrUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const link = `/proc/${pid}/fd/${handle}`;
      const file = readOrUndefined(() => readlinkSync(link)) ?? '';
      // In a container, the same path leads to another file.
      if (files.includes(file) && isOpenForWriting(pid, handle) && isSameFile(link, file)) return { pid, file };
    }
  return undefined;
}

function isOpenForWriting(pid: number, handle: string): boolean {
  const flags = /^flags:\s+([0-7]+)$/m.exec(readProcessFile(pid, `fdinfo/${handle}`))?.[1] ?? '0';
  return (parseInt(flags, 8) & (constants.O_WRONLY | constants.O_RDWR)) !== 0;
}
