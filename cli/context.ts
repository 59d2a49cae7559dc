// What the command line passes to each command: output, environment and exit code.
import type { Environment } from '../agent/invocation.ts';
import type { Output, openTerminal } from '../lib/host/terminal.ts';

export type CommandContext = {
  /** Returns the terminal for output and questions. After the first call, Ctrl-C stops the command only after the current step. */
  readonly terminal: () => ReturnType<typeof openTerminal>;
  /** Output for a command that Ctrl-C ends at once. */
  readonly output: Output;
  readonly environment: Environment;
  /** Sets the exit code; the process ends when nothing is left to do. */
  readonly exitWith: (code: number) => void;
};
