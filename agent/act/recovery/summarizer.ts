// Executes the steps that pause and resume the WAL summarizer. A failure does not fail the action.
import type { Process } from '../../../lib/host/processes/processes.ts';
import { findChildByTitle } from '../../../lib/postgres/server/children.ts';
import { listStepsBeforeStart, takeSummarizerStep } from '../../../lib/postgres/summarizer/pause.ts';
import { pauseCauses, type SummarizerStep } from '../../../lib/postgres/summarizer/rule.ts';
import type { ActionContext } from '../../context.ts';
import { findOwnPostmaster, readLostIncludes, readOwnPidFile } from '../../look/files.ts';
import type { StepOutcome } from '../outcome.ts';

export async function executeSummarizerStep(step: SummarizerStep, context: ActionContext): Promise<StepOutcome> {
  const directory = { data: context.call.parameters.pgdata, user: context.user };
  const message = await takeSummarizerStep(step, directory, selectProcessToReload(context));
  if (message !== undefined) return { remark: { code: 'STEP_FAILED', step: step.do, message } };
  return step.do === 'pause summarizer' ? { info: { code: 'SUMMARIZER_PAUSED', why: pauseCauses[step.cause] } } : {};
}

/**
 * The server must not load a configuration that lacks an include line. For a promotion, the startup process is enough,
 * and soon ends.
 */
function selectProcessToReload(context: ActionContext): Process | undefined {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  return postmaster && readLostIncludes(context).length > 0 ? findChildByTitle('startup', postmaster) : postmaster;
}

/** Decides only now, because a rewind or a base backup in the same action replaces pg_wal. */
export async function pauseSummarizerBeforeStart(context: ActionContext): Promise<StepOutcome> {
  const { pgdata: data, rep_mode: mode } = context.call.parameters;
  const [step] = mode === 'none' ? [] : listStepsBeforeStart({ data, user: context.user });
  return step === undefined ? {} : executeSummarizerStep(step, context);
}
