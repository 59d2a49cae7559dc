// The texts of a run's findings, overview and plan.
import { hideSecretArguments } from '../../../lib/host/log.ts';
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { formatDifference, type ShownDifference } from '../../../lib/changes/difference.ts';
import type { Command, Goal } from '../goal.ts';
import { formatMessage, isPreflightWarningCode, type Message } from '../../../region/messages.ts';
import { mergeNodeLines } from './short-text.ts';

/** Short output explains all notes only for a new region, and lists the differences only for an existing one. */
export type RegionAge = { readonly isNew: boolean };

/** A goal that is not reached, how the nodes differ from it (`lacks`), and the commands that would establish it. */
export type PlannedGoal = {
  readonly goal: Pick<Goal, 'id' | 'title'>;
  readonly lacks: readonly string[];
  readonly restarts?: readonly string[];
  readonly effects?: readonly string[] | undefined;
  readonly commands: readonly Command[];
};

export type Overview = Readonly<{
  subject: string;
  /** The old and the new values. */
  changes: readonly ShownDifference[];
  /** What else the nodes lack. */
  differences: readonly string[];
  effects: readonly string[];
  /** The ids of the goals that the run expects to work on. */
  goals: readonly string[];
}>;

const count = (n: number, noun: string): string => `${n} ${noun}${n === 1 ? '' : 's'}`;

/** `most`: how many differences are listed. */
export function formatOverview({ subject, changes, differences, effects }: Overview, most: number): readonly string[] {
  const more = differences.length - most;
  const listed = [...differences.slice(0, most), ...(more > 0 && most > 0 ? [`and ${more} more (--verbose)`] : [])];
  return [
    ...(changes.length === 0 ? [] : [`${subject}: ${count(changes.length, 'change')}`]),
    ...changes.map((change) => `  ${formatDifference(change)}`),
    ...(listed.length === 0 ? [] : [`${subject}: ${count(differences.length, 'difference')} to correct`]),
    ...listed.map((line) => `  ${line}`),
    effects.length === 0 ? 'Effect on clients: no restart, and no interruption' : 'Effect on clients:',
    ...effects.map((effect) => `  ${effect}`),
  ];
}

/** Returns the lines of the messages. Messages with the same code and the same remedy share one copy of the remedy. */
export function formatFindings(messages: readonly Message[]): readonly string[] {
  const formatRemedy = (message: Message): string =>
    `    ${formatMessage(message).todo}${isPreflightWarningCode(message.code) ? `\n    To accept this warning: --accept ${message.code}` : ''}`;
  const groups = Map.groupBy(messages, (message) => message.code + formatRemedy(message));
  return [...groups.values()].flatMap((group) => [
    ...group.map((message) => `  ${message.code}: ${formatMessage(message).says}`),
    ...group.slice(0, 1).map(formatRemedy),
  ]);
}

function formatConsequences(
  { restarts = [], effects = [] }: PlannedGoal,
  said?: ReadonlySet<string>,
): readonly string[] {
  return [
    ...(restarts.length === 0 ? [] : [`  restarts (only with --restart): ${restarts.join(', ')}`]),
    ...mergeNodeLines(effects)
      .filter((effect) => said?.has(effect) !== true)
      .map((effect) => `  effect: ${effect}`),
  ];
}

/** `said`: the effects that the overview has named. */
export function formatShortPlan(
  goals: readonly PlannedGoal[],
  region: RegionAge | undefined,
  said: ReadonlySet<string>,
): string {
  if (goals.length === 0) return '';
  const lines = goals.flatMap((one) => [
    `${one.goal.id}: ${one.goal.title}`,
    ...(region?.isNew === true ? [] : mergeNodeLines(one.lacks).map((what) => `  lacks: ${what}`)),
    ...formatConsequences(one, said),
  ]);
  return `${lines.join('\n')}\nTo see the commands, add --verbose.\n`;
}

export function formatPlan(goals: readonly PlannedGoal[], difference: string | undefined): string {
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
