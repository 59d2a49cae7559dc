// Each monitor that the watcher answers reads the CIB. The measurements use that reading too, which spares them a query of their own.
import { monotonicMs } from '../lib/host/clock.ts';
import type { Exec, Result } from '../lib/host/processes/exec.ts';
import { queryCibArgv } from '../lib/pacemaker/cib/state.ts';

/** `atMs`: when the query began. The CIB was current then or later. */
type CibReading = { readonly result: Result; readonly atMs: number };

export type CibListener = {
  /** Returns an Exec that runs every command, and notes the result of a query of the CIB. */
  readonly overhear: (exec: Exec) => Exec;
  /** Returns the last reading, if it began after this time; undefined also if the last query has failed. */
  readonly readSince: (ms: number) => CibReading | undefined;
};

export function createCibListener(readClockMs = monotonicMs): CibListener {
  let last: CibReading | undefined;
  return {
    overhear: (exec) => async (command) => {
      const atMs = readClockMs();
      const result = await exec(command);
      if (command.argv === queryCibArgv) last = result.code === 0 ? { result, atMs } : undefined;
      return result;
    },
    readSince: (ms) => (last !== undefined && last.atMs > ms ? last : undefined),
  };
}
