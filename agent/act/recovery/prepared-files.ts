// Lets a server that was rewound or cloned take its prepared transactions from the WAL. A failure does not fail the
// start.
import { removeFuturePreparedFiles } from '../../../lib/postgres/recovery/prepared-files.ts';
import type { ActionContext } from '../../context.ts';
import type { StepOutcome } from '../outcome.ts';

export async function tidyPreparedFiles({ call, user, exec }: ActionContext): Promise<StepOutcome> {
  const message = await removeFuturePreparedFiles({
    pgctl: call.parameters.pgctl,
    data: call.parameters.pgdata,
    user,
    exec,
  });
  return message === undefined ? {} : { remark: { code: 'STEP_FAILED', step: 'check pg_twophase', message } };
}
