// The front end of every command that changes something: plan, print, ask, plan again, enter the record and the
// journal, run. Only this file decides whether the administrator has consented.
import { isDeepStrictEqual } from 'node:util';
import { getCurrentChange } from '../changes/current.ts';
import { cleanLine } from '../host/foreign-text.ts';
import type { Exec } from '../host/processes/exec.ts';
import { createSpawnExec } from '../host/processes/spawn.ts';
import { runReportingErrors, type Output, type Terminal } from '../host/terminal.ts';
import { createReporter, printPlan, selectPlan, type NoSteps, type PlannedSteps, type Report } from './plan.ts';
import { isStepOfChange } from '../host/login/caller.ts';
import { logMarks, appendValues } from '../../meta/logged-values.ts';

/** The flags `--plan`, `--yes`, `--json` and `--accept-loss`. */
export type ChangeOptions = Readonly<Record<'plan' | 'yes' | 'json', boolean>> & { readonly acceptLoss?: unknown };

/** Without `caller`, no journal line is written. `exec` runs `logger`. */
export type ChangeTerminal = Output &
  Partial<Pick<Terminal, 'ask' | 'caller'>> & {
    readonly line?: ((question: string) => Promise<string>) | undefined;
    readonly exec?: Exec;
  };

type Work = PlannedSteps & {
  /** Takes the steps, and returns the exit code. */
  readonly run: (report: Report) => Promise<number>;
  /**
   * What must be the same after the question. By default the whole plan; a plan with figures that keep moving gives
   * less.
   */
  readonly identity?: unknown;
  /** The text of the journal line. By default the first step. */
  readonly summary?: string | undefined;
  /** For the history. `node`: undefined if the standbys elect one. `says` takes the place of `summary`. */
  readonly promotion?: { readonly node: string | undefined; readonly says: string } | undefined;
  /**
   * True if `run` will probably find nothing to do. The region's record then gets an entry only with the first step.
   */
  readonly isEmpty?: boolean;
};

/** A plan, with the means to perform it. `code` replaces the exit code of a plan without steps. */
export type Proposal = (Work | (NoSteps & { readonly code?: number })) & {
  /** Prints the plan in the command's own form, instead of the common one. */
  readonly print?: (report: Report) => void;
};

export type Change = {
  /** Looks, and writes nothing. Called again after a question, and then the second proposal runs. */
  readonly plan: () => Proposal | Promise<Proposal>;
  /**
   * By default, the administrator answers a yes-no question. `implied`: the call is the consent, because timers and
   * Ansible make it. `{ prompt, answer }`: the administrator must type `answer`.
   */
  readonly consent?: 'implied' | { readonly prompt: string; readonly answer: string };
  /**
   * The terminal's `stopping`, if `run` stops between its steps. After Ctrl-C, `run` does not start, and its failure
   * exits with 130.
   */
  readonly stopping?: () => boolean;
};

export const changedPlanMessage =
  'cfha: the state has changed since the plan was shown; nothing was changed. Run the same command again\n';

/**
 * Returns the exit code. 0: done, nothing to do, or `--plan`; 1: failed; 2: refused or not confirmed; 130: interrupted.
 */
export function performChange(change: Change, options: ChangeOptions, terminal: ChangeTerminal): Promise<number> {
  return runReportingErrors(terminal, async () => {
    const shown = await (options.plan ? planWithWarning(change, terminal) : planUnlessBusy(change));
    printProposal(shown, options, terminal);
    if (!('run' in shown)) return getExitCode(shown);
    if (lacksLossConsent(shown, options)) return refuseLoss(options, terminal);
    if (options.plan) return 0;
    const context = { change, options, terminal };
    return options.yes || change.consent === 'implied' ? runWork(shown, context) : askAndRunWork(shown, context);
  });
}

type Context = { readonly change: Change; readonly options: ChangeOptions; readonly terminal: ChangeTerminal };

/** A step of another command, such as the switchover of an update, has the consent of that command. */
const lacksLossConsent = ({ loses }: Work, { acceptLoss }: ChangeOptions): boolean =>
  loses === true && acceptLoss !== true && !isStepOfChange();

function refuseLoss({ plan, json }: ChangeOptions, output: Output): number {
  if (plan) {
    if (!json) output.err('cfha: this plan loses data, so the command needs --accept-loss\n');
    return 0;
  }
  printPlan({ refused: 'this plan loses data', todo: 'keep those data first, or add --accept-loss' }, json, output);
  return 2;
}

const refuseBeside = (other: string): NoSteps => ({
  refused: `another change is under way: ${other}`,
  todo: 'wait until it has ended; cfha status shows its step',
});

async function planUnlessBusy({ plan }: Change): Promise<Proposal> {
  const other = await getCurrentChange()?.findConflict?.();
  return other === undefined ? plan() : refuseBeside(other);
}

/** `--plan` changes nothing, so another change is no reason to refuse it. */
async function planWithWarning({ plan }: Change, { err }: Output): Promise<Proposal> {
  const other = await getCurrentChange()?.findConflict?.();
  if (other !== undefined) err(`cfha: warning: another change is under way: ${other}\n`);
  return plan();
}

function printProposal(proposal: Proposal, { json }: ChangeOptions, output: Output): void {
  if (proposal.print === undefined) printPlan(proposal, json, output);
  else proposal.print(createReporter(json, output));
}

function getExitCode(proposal: Exclude<Proposal, Work>): number {
  return proposal.code ?? ('nothing' in proposal ? 0 : 2);
}

/**
 * A question may stay open for hours, so the answer counts only if a new plan is the same as the one that was shown.
 */
async function askAndRunWork(shown: Work, context: Context): Promise<number> {
  const { change, options, terminal } = context;
  const isConfirmed = await askForConsent(change, terminal);
  if (isConfirmed !== true) {
    const advice = isConfirmed === undefined ? '; without a terminal, add --yes to confirm' : '';
    terminal.err(`cfha: nothing was changed${advice}\n`);
    return 2;
  }
  const present = await planUnlessBusy(change);
  if ('run' in present && !lacksLossConsent(present, options) && isDeepStrictEqual(identify(present), identify(shown)))
    return runWork(present, context);
  if ('refused' in present) printProposal(present, options, terminal);
  terminal.err(changedPlanMessage);
  return 2;
}

/** Returns undefined without a terminal. */
async function askForConsent({ consent }: Change, { ask, line }: ChangeTerminal): Promise<boolean | undefined> {
  if (typeof consent !== 'object') return ask?.('Continue? [y/N] ');
  return line && (await line(consent.prompt)).trim() === consent.answer;
}

const identify = (work: Work): unknown => work.identity ?? selectPlan(work);

async function runWork(work: Work, { change, options: { json }, terminal }: Context): Promise<number> {
  const isStopping = (): boolean => change.stopping?.() === true;
  if (isStopping()) {
    const says = 'interrupted; nothing was changed';
    createReporter(json, { out: json ? terminal.out : terminal.err })('end', { code: 1, says: [says] }, says);
    return 130;
  }
  const other = await claimAndBegin(work);
  if (other !== undefined) {
    printPlan(refuseBeside(other), json, terminal);
    return 2;
  }
  await writeJournalLine(work, terminal);
  const code = await work.run(createReporter(json, terminal));
  return code === 1 && isStopping() ? 130 : code;
}

const summarize = ({ promotion, summary, plan }: Work): string => promotion?.says ?? summary ?? plan[0] ?? '';

/** Returns the change that has come first, if any. */
async function claimAndBegin(work: Work): Promise<string | undefined> {
  const change = getCurrentChange();
  const other = await change?.claim?.();
  if (other === undefined && work.isEmpty !== true) await change?.begin(summarize(work));
  return other;
}

/** Logs who makes the change, which `cfha history` shows. A host without a journal does not prevent the change. */
async function writeJournalLine(work: Work, { caller, exec = createSpawnExec() }: ChangeTerminal): Promise<void> {
  if (caller === undefined) return;
  const promotes = work.promotion === undefined ? false : (work.promotion.node ?? true);
  const line = appendValues(cleanLine(`${logMarks.confirmed}${caller}: ${summarize(work)}`), { promotes });
  await exec({ argv: ['logger', '--tag', 'cfha', '--', line], timeoutMs: 2000 });
}
