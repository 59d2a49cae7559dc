// Prints the output of cfha bootstrap: progress and findings on standard error, the result on standard output. With --json all output is
// JSON lines on standard output.
import { hideSecretArguments } from '../../lib/host/log.ts';
import { formatCommandLine } from '../../lib/host/processes/shell.ts';
import type { Command, Goal } from '../plan/goal.ts';
import { printedStateNames, type GoalState, type GoalProgress } from './goal-loop.ts';
import { isPreflightWarningCode, formatMessage, type Message } from '../messages/messages.ts';
import { formatProblem, type Problem } from '../../lib/config-file/yaml-file.ts';
import { formatNotes, formatRepeatedNotes, mergeNodeLines, type Notes } from './short-text.ts';

export type PrinterOutput = {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly json: boolean;
  /** Whether text output also has the goals that hold, every note, and the commands of a plan. JSON output always has them. */
  readonly verbose?: boolean | undefined;
};

/** Short output explains all notes only for a new region, and lists the differences only for an existing one. */
type RegionAge = { readonly isNew: boolean };

export type Printer = {
  /** Prints a line for an administrator who watches the run. JSON output omits the line. */
  readonly hint: (text: string) => void;
  /** Prints the progress of one goal (a desired state of the nodes). `lacks`: how the nodes differ from that state. */
  readonly goal: (progress: GoalProgress, state: GoalState, lacks: readonly string[]) => void;
  /** Prints a command that has ended, with its duration. `failed`: the error text; undefined after a success. */
  readonly command: (command: Command, seconds: number, failed: string | undefined) => void;
  /** Prints the errors in a region file or in the command's options. */
  readonly problems: (file: string, problems: readonly Problem[]) => void;
  readonly messages: (heading: string, messages: readonly Message[]) => void;
  /** Prints the accepted warnings and the notes of the preflight. */
  readonly notes: (findings: Notes, region?: RegionAge) => void;
  /** Prints the output of --plan. `difference`: how the CIB would change, as crm_diff prints it. */
  readonly plan: (goals: readonly PlannedGoal[], difference: string | undefined, region?: RegionAge) => void;
  /** Prints the output of --check: each goal that is not reached, and how the nodes differ from it. */
  readonly drift: (goals: readonly Omit<PlannedGoal, 'commands'>[]) => void;
  /** Prints the final line of a run. JSON output also has `outcome` and the fields of `details`. */
  readonly end: (outcome: string, sentence: string, details: object) => void;
};

/** A goal that is not reached, how the nodes differ from it (`lacks`), and the commands that would establish it. */
export type PlannedGoal = {
  readonly goal: Pick<Goal, 'id' | 'title'>;
  readonly lacks: readonly string[];
  readonly restarts?: readonly string[];
  readonly effects?: readonly string[] | undefined;
  readonly commands: readonly Command[];
};

export function createPrinter(output: PrinterOutput): Printer {
  return output.json ? createJsonPrinter(output) : createTextPrinter(output);
}

function createTextPrinter({ out, err, verbose = false }: PrinterOutput): Printer {
  const line = (text: string) => err(`${text}\n`);
  return {
    hint: line,
    goal: ({ goal, n, of, effects = [] }, state, lacks) => {
      if (state === 'reached' || (state === 'holds' && !verbose)) return;
      line(`${String(n).padStart(2)}/${String(of)} ${goal.title}${goalStateText[state]}`);
      for (const effect of effects) line(`      ${effect}`);
      if (state === 'waits') for (const what of lacks) line(`      needs --restart: ${what}`);
    },
    command: ({ on, summary }, seconds, failed) =>
      line(`      ${on}: ${summary} (${seconds.toFixed(1)} s)${failed === undefined ? '' : ': failed'}`),
    problems: (file, problems) => {
      line(`${file}: ${String(problems.length)} ${problems.length === 1 ? 'problem' : 'problems'}; nothing was done`);
      for (const problem of problems) line(`  ${formatProblem(problem)}`);
    },
    messages: (heading, messages) => {
      line(heading);
      for (const text of formatFindings(messages)) line(text);
    },
    notes: (findings, region) => {
      const format = verbose || region?.isNew !== false ? formatNotes : formatRepeatedNotes;
      for (const text of format(findings)) line(text);
    },
    plan: (goals, difference, region) => out(verbose ? formatPlan(goals, difference) : formatShortPlan(goals, region)),
    drift: (goals) => {
      for (const { goal, lacks } of goals)
        out([`${goal.id}: ${goal.title}`, ...lacks.map((what) => `  lacks: ${what}`), ''].join('\n'));
    },
    end: (_, sentence) => out(`${sentence}\n`),
  };
}

/** Returns the lines of the messages. Messages with the same code and the same remedy share one copy of the remedy. */
function formatFindings(messages: readonly Message[]): readonly string[] {
  const formatRemedy = (message: Message): string =>
    `    ${formatMessage(message).todo}${isPreflightWarningCode(message.code) ? `\n    To accept this warning: --accept ${message.code}` : ''}`;
  const buildKey = (message: Message): string => message.code + formatRemedy(message);
  const groups = [...new Set(messages.map(buildKey))].map((key) => messages.filter((one) => buildKey(one) === key));
  return groups.flatMap((group) => [
    ...group.map((message) => `  ${message.code}: ${formatMessage(message).says}`),
    ...group.slice(0, 1).map(formatRemedy),
  ]);
}

const goalStateText: Readonly<Record<GoalState, string>> = {
  holds: ': holds',
  started: '',
  reached: '',
  waits: ': needs --restart',
};

function formatConsequences({ restarts = [], effects = [] }: PlannedGoal): readonly string[] {
  return [
    ...(restarts.length === 0 ? [] : [`  restarts (only with --restart): ${restarts.join(', ')}`]),
    ...effects.map((effect) => `  effect: ${effect}`),
  ];
}

function formatShortPlan(goals: readonly PlannedGoal[], region: RegionAge | undefined): string {
  if (goals.length === 0) return '';
  const lines = goals.flatMap((one) => [
    `${one.goal.id}: ${one.goal.title}`,
    ...(region?.isNew === true ? [] : mergeNodeLines(one.lacks).map((what) => `  lacks: ${what}`)),
    ...formatConsequences(one),
  ]);
  return `${lines.join('\n')}\nTo see the commands, add --verbose.\n`;
}

function formatPlan(goals: readonly PlannedGoal[], difference: string | undefined): string {
  const lines = goals.flatMap((one) => [
    `${one.goal.id}: ${one.goal.title}`,
    ...one.lacks.map((what) => `  lacks: ${what}`),
    ...formatConsequences(one),
    ...one.commands.map(({ on, summary, run }) => `  ${on}: ${summary}\n      ${shortenCommand(run)}`),
  ]);
  return (
    [...lines, ...(difference === undefined ? [] : ['Changes to Pacemaker’s configuration:', difference])].join('\n') +
    '\n'
  );
}

/** Returns the command line for display. Long arguments (cfha's own scripts) are replaced by "…". */
function shortenCommand(run: Command['run']): string {
  return formatCommandLine(
    hideSecretArguments(run).map((word) => (word.includes('\n') || word.length > 160 ? '…' : word)),
  );
}

const toJsonMessage = (message: Message) => ({
  ...message,
  ...formatMessage(message),
  acceptable: isPreflightWarningCode(message.code),
});

/** Prints one JSON object for each event. Programs read these events, so the field names must not change. */
function createJsonPrinter({ out }: PrinterOutput): Printer {
  const line = (event: string, rest: object) => out(`${JSON.stringify({ event, ...rest })}\n`);
  return {
    hint: () => undefined,
    goal: ({ goal, n, of, effects }, state, lacks) =>
      line('goal', { n, of, id: goal.id, says: goal.title, state: printedStateNames[state], lacks, effects }),
    command: ({ on, summary, run }, seconds, failed) =>
      line('command', { on, says: summary, run: hideSecretArguments(run), seconds, failed }),
    problems: (file, problems) => {
      for (const problem of problems) line('problem', { file, ...problem });
    },
    messages: (_, messages) => {
      for (const message of messages) line('report', toJsonMessage(message));
    },
    notes: ({ accepted, notes }) => {
      for (const message of accepted) line('accepted', toJsonMessage(message));
      for (const message of notes) line('note', toJsonMessage(message));
    },
    plan: (goals, difference) => {
      for (const { goal, lacks, restarts, effects, commands } of goals) {
        line('plan', {
          id: goal.id,
          says: goal.title,
          lacks,
          restarts,
          effects,
          commands: commands.map(({ on, summary, run }) => ({ on, says: summary, run: hideSecretArguments(run) })),
        });
      }
      if (difference !== undefined) line('difference', { cib: difference });
    },
    drift: (goals) => {
      for (const { goal, lacks, restarts } of goals) line('drift', { id: goal.id, says: goal.title, lacks, restarts });
    },
    end: (outcome, sentence, details) => line('end', { outcome, says: sentence, ...details }),
  };
}
