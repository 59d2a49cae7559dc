// Prints the output of cfha bootstrap: progress and findings on standard error, the result on standard output. With
// --json all output is JSON lines on standard output.
import type { ChangeStep } from '../../../lib/changes/entry.ts';
import { hideSecretArguments } from '../../../lib/host/log.ts';
import type { Command } from '../goal.ts';
import { printedStateNames, type GoalState, type GoalProgress } from '../goal-loop.ts';
import { isPreflightWarningCode, formatMessage, type Message } from '../../../region/messages.ts';
import { formatProblemReport, type Problem } from '../../../lib/config-file/yaml-file.ts';
import { createActivity, type ActivityOutput } from './activity.ts';
import {
  describeWork,
  formatGoalLine,
  hasGoalLine,
  createStepCounter,
  type GoalPlace,
  type StepNumber,
} from './goal-line.ts';
import {
  formatFindings,
  formatOverview,
  formatPlan,
  formatShortPlan,
  type Overview,
  type PlannedGoal,
  type RegionAge,
} from './plan-text.ts';
import { formatNotes, formatRepeatedNotes, mergeNodeLines, type Notes } from './short-text.ts';

export type PrinterOutput = ActivityOutput & {
  readonly out: (text: string) => void;
  readonly json: boolean;
  /** Whether text output also has the goals that hold, every note, and every command. JSON output always has them. */
  readonly verbose?: boolean | undefined;
  /** Gets each goal on which the run starts to work. */
  readonly onStep?: (step: ChangeStep) => void;
};

export type Printer = {
  /** Prints a line for an administrator who watches the run. JSON output omits the line. */
  readonly hint: (text: string) => void;
  /** Shows what the run does until its next line; undefined if it does nothing. JSON output omits that. */
  readonly activity: (text: string | undefined) => void;
  /** Like `activity`, but --verbose prints the text as a line. */
  readonly detail: (text: string) => void;
  readonly log: (path: string) => void;
  /** `isPlan`: a plan follows, which lists the differences itself. */
  readonly overview: (overview: Overview, isPlan: boolean) => void;
  /** Gives the counter the ids of the goals that the run will work on. */
  readonly expect: (ids: readonly string[]) => void;
  /** Starts a last goal, of which all further goals are only parts. */
  readonly conclude: (goal: GoalProgress['goal']) => void;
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

/** What differs between text and JSON. */
type Format = Omit<Printer, 'expect' | 'conclude' | 'goal'> & {
  readonly goal: (progress: GoalProgress & GoalPlace, state: GoalState, lacks: readonly string[]) => void;
};

export function createPrinter(output: PrinterOutput): Printer {
  const format = output.json ? createJsonPrinter(output) : createTextPrinter(output);
  const counter = createStepCounter();
  let last: StepNumber | undefined;
  let isPart = false;
  return {
    ...format,
    expect: counter.expect,
    conclude: ({ id, title }) => {
      last = counter.take(id);
      isPart = true;
      format.hint(formatGoalLine(title, 'started', last));
      output.onStep?.({ says: describeWork(title), ...last });
    },
    goal: (progress, state, lacks) => {
      const step = counter.take(progress.goal.id);
      last = step ?? last;
      if (state === 'started') output.onStep?.({ says: describeWork(progress.goal.title), ...last });
      format.goal({ ...progress, step, isPart }, state, lacks);
    },
  };
}

const maxShownDifferences = 12;

function createTextPrinter(output: PrinterOutput): Format {
  const { verbose = false } = output;
  const activity = createActivity(output);
  const write = (stream: 'out' | 'err', text: string): void => {
    activity.end();
    output[stream](text);
  };
  const out = (text: string) => write('out', text);
  const line = (text: string) => write('err', `${text}\n`);
  // A change of the nodes has two preflights, and a goal may have the effects of the overview.
  const said = new Set<string>();
  const sayOnce = (text: string, indent = ''): void => {
    if (!said.has(text)) line(indent + text);
    said.add(text);
  };
  return {
    hint: line,
    activity: (text) => (text === undefined ? activity.end() : activity.show(text)),
    detail: (text) => {
      if (verbose) line(`      ${text}`);
      activity.show(text);
    },
    log: (path) => sayOnce(`Log: ${path}`),
    overview: (overview, isPlan) => {
      const most = verbose ? Infinity : maxShownDifferences;
      write(isPlan ? 'out' : 'err', `${formatOverview(overview, isPlan ? 0 : most).join('\n')}\n`);
      for (const effect of overview.effects) said.add(effect);
    },
    goal: ({ goal, effects = [], ...place }, state, lacks) => {
      if (hasGoalLine(place, state, verbose)) line(formatGoalLine(goal.title, state, place.step));
      for (const effect of mergeNodeLines(effects)) sayOnce(effect, '      ');
      if (state === 'waits') for (const what of mergeNodeLines(lacks)) line(`      ${what}`);
      if (state === 'started') activity.show(describeWork(goal.title));
    },
    command: ({ on, summary }, seconds, failed) => {
      if (verbose) line(`      ${on}: ${summary} (${seconds.toFixed(1)} s)${failed === undefined ? '' : ': failed'}`);
    },
    problems: (file, problems) => {
      for (const text of formatProblemReport(file, problems)) line(text);
    },
    messages: (heading, messages) => {
      line(heading);
      for (const text of formatFindings(messages)) line(text);
    },
    notes: (findings, region) => {
      const format = verbose || region?.isNew !== false ? formatNotes : formatRepeatedNotes;
      for (const text of format(findings)) sayOnce(text);
    },
    plan: (goals, difference, region) =>
      out(verbose ? formatPlan(goals, difference) : formatShortPlan(goals, region, said)),
    drift: (goals) => {
      for (const { goal, lacks } of goals)
        out([`${goal.id}: ${goal.title}`, ...lacks.map((what) => `  lacks: ${what}`), ''].join('\n'));
    },
    end: (_, sentence) => out(`${sentence}\n`),
  };
}

const toJsonMessage = (message: Message) => ({
  ...message,
  ...formatMessage(message),
  acceptable: isPreflightWarningCode(message.code),
});

/** Prints one JSON object for each event. Programs read these events, so the field names must not change. */
function createJsonPrinter({ out }: PrinterOutput): Format {
  let log: string | undefined;
  const line = (event: string, rest: object) => out(`${JSON.stringify({ event, ...rest })}\n`);
  return {
    hint: () => undefined,
    activity: () => undefined,
    detail: () => undefined,
    log: (path) => (log = path),
    overview: ({ changes, differences, effects }) => line('changes', { changes, differences, effects }),
    goal: ({ goal, n, of, effects }, state, lacks) =>
      line('goal', { n, of, id: goal.id, says: goal.title, state: printedStateNames[state], lacks, effects }),
    command: ({ on, summary, run }, seconds, failed) =>
      line('command', { on, says: summary, run: hideSecretArguments(run), seconds, failed }),
    problems: (file, problems) => {
      for (const problem of problems) line('problem', { file, ...problem });
    },
    messages: (_, messages) => {
      for (const message of messages) line('report', { ...toJsonMessage(message), log });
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
    end: (outcome, sentence, details) => line('end', { outcome, says: sentence, ...details, log }),
  };
}
