// Names and awaits the long transactions that an update would abort. The wait runs on the administrator's host, where Ctrl-C ends it.
import { dirname } from 'node:path';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { findNode, isPrimary } from '../lib/pacemaker/cib/region-view.ts';
import { createHostQuery } from '../lib/postgres/server/unlogged.ts';
import {
  createTransactionWait,
  noteLongTransactions,
  type TransactionNotes,
  type TransactionOptions,
} from '../lib/postgres/transactions/long.ts';
import type { AskPrimary } from '../lib/postgres/transactions/open.ts';
import { readAgentParameters } from '../status/facts/agent-parameters.ts';
import type { ProcedurePlan } from './plan.ts';
import { listNodes, readView, type ConnectedRegion } from './region.ts';
import { listRemainingSteps, type Step } from './procedure.ts';

/** Returns undefined unless the step would stop a primary now. */
async function findStoppedPrimary(region: ConnectedRegion, { id }: Step): Promise<AskPrimary | undefined> {
  const view = await readView(region);
  const primary = listNodes(region).find((name) => isPrimary(view, findNode(view, name)));
  if (primary === undefined || id === `switchover:${primary}`) return undefined;
  const { pgdata: data, psql } = readAgentParameters(view);
  const ask = createHostQuery((command) => region.hosts.run(primary, command), {
    data,
    bindir: dirname(psql),
    user: 'postgres',
  });
  return (sql) => ask('postgres', sql);
}

const stopsPrimary = ({ id }: Step): boolean => id === 'stop-region' || id.startsWith('switchover:');

/** Returns the plan with warnings, and with a wait at the start of each step that stops the primary. */
export async function mindTransactions(
  region: ConnectedRegion,
  plan: ProcedurePlan,
  options: TransactionOptions,
): Promise<ProcedurePlan & TransactionNotes> {
  if (plan.procedure.kind === 'restore') return plan;
  // A procedure that continues may have no cluster to ask.
  const next =
    plan.procedure.finished.length === 0
      ? listRemainingSteps(plan.procedure, plan.steps).find(stopsPrimary)
      : undefined;
  const ask = next && (await findStoppedPrimary(region, next));
  const steps = plan.steps.map((step) =>
    stopsPrimary(step) && options.waitForTransactions !== undefined
      ? { ...step, run: () => waitBefore(step, region, options).then(step.run) }
      : step,
  );
  return { ...plan, steps, ...(ask && (await noteLongTransactions(ask, options))) };
}

async function waitBefore(step: Step, region: ConnectedRegion, options: TransactionOptions): Promise<void> {
  const ask = await findStoppedPrimary(region, step);
  const refusal =
    ask && (await createTransactionWait(ask, { ...options, report: (line) => region.report(`  ${line}`) })());
  if (refusal !== undefined) throw new OperationalError(`${refusal.refused}. To do: ${refusal.todo}`);
}
