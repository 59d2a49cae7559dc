// Lets a job, which runs as the service user, start confined programs (lib/postgres/second-server/confinement.ts). Only
// root can confine a program. So the job starts a shell before it gives up root's rights, and sends its requests to
// that shell.
import { OperationalError, type Argv } from '../host/processes/exec.ts';
import { startConversation } from '../host/processes/long-running.ts';
import { confinementArgv, listConfinementWords, type ConfinedView } from '../postgres/second-server/confinement.ts';

const endMark = 'cfha-confine ended';

/**
 * `launcher` runs as root, with the start of a confined command as its arguments. A request is the further words of
 * that command, one on each line, and an empty line. `tether` runs as the service user. A line or the end of its input
 * makes it interrupt the program, so the program does not outlive the job.
 */
export const confinedProgramScripts = {
  launcher: `serve() {
  fixed=$#
  while IFS= read -r word || exit 0; [ -n "$word" ]; do set -- "$@" "$word"; done
  [ $# = "$fixed" ] || { "$@" 2>&1; printf '\\n%s\\n' "${endMark} $?"; }
}
while :; do serve "$@"; done`,
  tether: [
    'exec 3<&0; "$@" </dev/null 3<&- & program=$!',
    '{ read -r _ <&3; while kill -INT "$program"; do sleep 1; done; } >/dev/null 2>&1 & watcher=$!',
    'wait "$program"; code=$?; kill "$watcher" 2>&-; wait; exit "$code"',
  ].join('; '),
} as const;

export type ConfinedProgram = {
  /** Resolves to the exit code. */
  readonly ended: Promise<number>;
  /** Sends SIGINT, unless the program has ended, and waits for its end. */
  readonly stop: () => Promise<unknown>;
};

export type ConfinedLauncher = {
  /** Starts a program. `onLine` receives its output. Only one program can run at a time. */
  readonly start: (view: ConfinedView, argv: Argv, onLine: (line: string) => void) => ConfinedProgram;
  readonly end: () => Promise<unknown>;
};

/** Starts the launcher for programs of `user`. The caller must be root. */
export function startConfinedLauncher(user: string): ConfinedLauncher {
  let running: { readonly onLine: (line: string) => void; readonly end: (code: number) => void } | undefined;
  const finish = (code: number): void => {
    running?.end(code);
    running = undefined;
  };
  const shell = startConversation(
    { argv: ['sh', '-c', confinedProgramScripts.launcher, 'launcher', ...confinementArgv(user)] },
    {
      onLine: (line) => (line.startsWith(endMark) ? finish(Number(line.slice(endMark.length))) : running?.onLine(line)),
    },
  );
  const shellEnded = shell.ended.then(() => 125);
  return {
    start: (view, argv, onLine) => {
      const words = listConfinementWords(view, ['sh', '-c', confinedProgramScripts.tether, 'tether', ...argv]);
      const request = formatRequest(words);
      const ended = Promise.race([new Promise<number>((end) => (running = { onLine, end })), shellEnded]);
      const own = running;
      shell.write(request);
      const stop = (): Promise<number> => {
        if (running === own) shell.write('');
        return ended;
      };
      return { ended, stop };
    },
    end: shell.end,
  };
}

function formatRequest(words: readonly string[]): string {
  const unfit = words.find((word) => word === '' || word.includes('\n'));
  if (unfit !== undefined) throw new OperationalError(`${JSON.stringify(unfit)} is empty or has a line break`);
  return `${words.join('\n')}\n`;
}
