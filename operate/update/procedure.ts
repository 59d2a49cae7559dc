// A procedure is an update, a major upgrade or a restore, as a list of steps that are safe to repeat. The finished
// steps are recorded in a file on one node. So if cfha is killed, the same command continues the procedure, even from
// another host. See docs/decisions/0028.
import { formatProcedure, parseProcedure, procedureFile, type Procedure } from '../../lib/node/procedure/record.ts';
import { findAbsentNode, type StepId } from '../../lib/node/procedure/step-ids.ts';
import { getCurrentChange } from '../../lib/changes/current.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { callOn, listNodes, runOn, type ProcedureHosts } from './region.ts';
import { readRecordArgv, writeRecordCall } from '../../lib/node/procedure/record-file.ts';

export type { Procedure };

/**
 * One step of a procedure. A finished step is recorded under its `id`. `says` describes the step to the administrator.
 */
export type Step = { readonly id: StepId; readonly says: string; readonly run: () => Promise<unknown> };

export const createStep = (id: StepId, says: string, run: Step['run']): Step => ({ id, says, run });

/** Returns the part of a new record that all procedures share. */
export function describeStart(startMs: number): Pick<Procedure, 'settings' | 'finished' | 'awaitsAccept' | 'stamp'> {
  const stamp = new Date(startMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return { settings: [], finished: [], awaitsAccept: false, stamp };
}

/**
 * Returns the node that has the record, and the record's text. Without a record, returns the first node of the region
 * file and an empty text. All nodes are read, because the region file may list them in another order than at the start.
 */
async function findRecord(region: ProcedureHosts): Promise<{ node: string; text: string }> {
  for (const node of listNodes(region)) {
    const text = await runOn(region, node, readRecordArgv(procedureFile));
    if (text !== '') return { node, text };
  }
  return { node: listNodes(region)[0] ?? '', text: '' };
}

/**
 * Returns the recorded procedure; undefined if there is none. An upgrade or a restore stays recorded after its last
 * step, until an administrator ends it with --accept or --back.
 */
export async function readProcedure(region: ProcedureHosts): Promise<Procedure | undefined> {
  const { node, text } = await findRecord(region);
  const procedure = parseProcedure(text);
  if (text !== '' && procedure === undefined)
    throw new OperationalError(`${procedureFile} on ${node} is damaged, or was written by another version of cfha`);
  return procedure;
}

/** Returns the steps that have not finished yet. During a rollback (--back), these are the steps of the rollback. */
export function listRemainingSteps({ finished, rolledBack }: Procedure, steps: readonly Step[]): readonly Step[] {
  return steps.filter(({ id }) => !(rolledBack ?? finished).includes(id));
}

const addFinishedStep = (procedure: Procedure, { id }: Step): Procedure =>
  procedure.rolledBack === undefined
    ? { ...procedure, finished: [...procedure.finished, id] }
    : { ...procedure, rolledBack: [...procedure.rolledBack, id] };

/**
 * Runs the remaining steps, and records each finished step. `next`: what the administrator does afterwards. With
 * `next`, the record stays and waits for --accept. Without it, the procedure has ended, and the record is removed.
 */
export async function runRemainingSteps(
  region: ProcedureHosts,
  { procedure, steps, next }: { procedure: Procedure; steps: readonly Step[]; next?: string },
): Promise<void> {
  const { node } = await findRecord(region);
  const record = (state: Procedure) =>
    callOn(region, node, writeRecordCall, { file: procedureFile, text: formatProcedure(state) });
  let state = procedure;
  await record(state);
  const remaining = listRemainingSteps(procedure, steps);
  for (const step of remaining) {
    const n = steps.indexOf(step) + 1;
    getCurrentChange()?.step({ says: step.says, n, of: steps.length, node: findAbsentNode(step.id) });
    region.report(`[${n}/${steps.length}] ${step.says}`);
    await step.run();
    state = addFinishedStep(state, step);
    // An earlier release may have finished the steps in another order.
    if (next !== undefined && step === remaining.at(-1)) state = { ...state, awaitsAccept: true };
    await record(state);
  }
  if (next === undefined) await runOn(region, node, ['rm', '-f', procedureFile]);
}

export type ProcedurePlan = {
  readonly procedure: Procedure;
  readonly steps: readonly Step[];
  /** The data losses that the administrator accepts by confirming the plan. */
  readonly losses: readonly string[];
  /** True if commits, or rows of unlogged tables, are among these. */
  readonly loses?: boolean;
  /** What the administrator does afterwards; undefined if the procedure ends with these steps. */
  readonly next?: string;
  /** Returns what is wrong although all steps have ended. */
  readonly findProblemAtEnd?: () => Promise<string | undefined>;
};

export function refuseIf(holds: boolean, because: string): void {
  if (holds) throw new OperationalError(because);
}

/** A step has failed, and cfha has started the region again with the data from before the procedure. */
export class UndoneError extends OperationalError {}

/** Runs `undo` after the failure of a step, and throws that failure in any case. */
export async function undoAfter({ message }: OperationalError, undo: () => Promise<unknown>): Promise<never> {
  try {
    await undo();
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    throw new OperationalError(`${message}. The way back has failed too: ${error.message}`);
  }
  throw new UndoneError(message);
}
