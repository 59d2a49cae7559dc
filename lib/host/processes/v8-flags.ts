// The options of V8 for every process of cfha.

/**
 * Keeps V8 from compiling in other threads. Such a thread may wait for a garbage collection of the main thread, which
 * at its exit waits for that thread: the process then never ends (https://github.com/nodejs/node/issues/54918). The
 * baseline compiler is off altogether, because the agent runs too briefly to profit from it.
 */
export const compilerFlags = ['--no-concurrent-recompilation', '--no-sparkplug'] as const;
