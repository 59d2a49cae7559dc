// The plans that the rolling updates of a region and of a pair share.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findUnloggedLossOnHost } from '../../lib/postgres/server/unlogged.ts';
import { listRemainingSteps, refuseIf, type Procedure, type ProcedurePlan, type Step } from './procedure.ts';
import type { ProcedureHosts } from './region.ts';

/** `user`: the user that runs PostgreSQL. */
export async function planRollingSteps(
  region: ProcedureHosts,
  { procedure, steps, user }: Readonly<{ procedure: Procedure; steps: readonly Step[]; user: string }>,
): Promise<ProcedurePlan> {
  // An option that is added halfway would run its step on a node that is back in the cluster. That node may be the
  // primary by now.
  const passed = steps.slice(0, steps.findLastIndex(({ id }) => procedure.finished.includes(id)) + 1);
  const missed = listRemainingSteps(procedure, passed).find(({ id }) => !/^(standby|stop-cluster):/.test(id));
  refuseIf(
    missed !== undefined,
    `it is too late to ${missed?.says ?? ''}. Continue with the options that started the update, then start another update`,
  );
  const isPrimaryUnchanged = !procedure.finished.includes(`switchover:${procedure.successor}`);
  const losses = isPrimaryUnchanged ? await describeUnloggedTables(region, procedure, user) : [];
  return { procedure, steps, losses, loses: losses.length > 0 };
}

export async function describeUnloggedTables(
  { hosts }: ProcedureHosts,
  { primary, from }: Procedure,
  user = 'postgres',
): Promise<readonly string[]> {
  const lines = await findUnloggedLossOnHost((command) => hosts.run(primary, command), { ...from, user });
  return lines.map((line) => `Warning: ${line}.`);
}

/** For the failure of a switchover's plan, which an update asks for before its first step. */
export function explainSwitchoverRefusal(error: unknown): never {
  if (!(error instanceof OperationalError)) throw error;
  throw new OperationalError(`the update needs a switchover, which is not possible now: ${error.message}`);
}

export function planAbandonment(procedure: Procedure): ProcedurePlan {
  return {
    procedure,
    steps: [],
    losses: [
      'The update is abandoned, and the nodes stay as they are. Afterwards run cfha status and follow its advice.',
    ],
  };
}
