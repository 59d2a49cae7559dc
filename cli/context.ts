// The context that `main` passes to each command: the output, the environment, and a function that sets the exit code.
import type { Environment } from '../agent/invocation.ts';
import type { Output, openTerminal } from '../lib/host/terminal.ts';

export type CommandContext = {
  /** Returns the terminal for output and questions. After the first call, Ctrl-C stops the command only after the current step. */
  readonly terminal: () => ReturnType<typeof openTerminal>;
  /** Output for a command that Ctrl-C must end at once. Such a command must not call `terminal`. */
  readonly output: Output;
  readonly environment: Environment;
  /** Sets the exit code; the process exits after the command has returned. */
  readonly exitWith: (code: number) => void;
};
