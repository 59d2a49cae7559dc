// Waits for the signal that stops a service, or that interrupts a program.
import { OperationalError } from './exec.ts';

/** Waits for SIGTERM or SIGINT. A second signal ends the process immediately. */
export function waitForStopSignal(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.once(signal, () => {
        resolve();
        process.once(signal, () => process.exit(130));
      });
    }
  });
}

/** Returns an AbortSignal that SIGTERM or SIGINT aborts. */
export function createStopSignal(): AbortSignal {
  const stopped = new AbortController();
  void waitForStopSignal().then(() => stopped.abort());
  return stopped.signal;
}

/** For work that must tidy up: the first SIGHUP, SIGINT or SIGTERM aborts the result with an `OperationalError`. */
export function createInterruptionSignal(): AbortSignal {
  const interrupted = new AbortController();
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => interrupted.abort(new OperationalError(`interrupted by ${signal}`)));
  return interrupted.signal;
}

/** Calls `last` if this process exits, as after Ctrl-C. Returns a function that cancels the call. */
export function callAtExit(last: () => void): () => void {
  process.once('exit', last);
  return () => void process.off('exit', last);
}
