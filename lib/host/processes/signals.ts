// Waits for the signal that stops a service.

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

/** Calls `last` if this process exits, as after Ctrl-C. Returns a function that cancels the call. */
export function callAtExit(last: () => void): () => void {
  process.once('exit', last);
  return () => void process.off('exit', last);
}
