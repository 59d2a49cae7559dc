// Names and awaits the long transactions that an update would abort. The wait runs on the administrator's host, where
// Ctrl-C ends it.
import { dirname } from 'node:path';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNode, isPrimary } from '../../lib/pacemaker/cib/region-view.ts';
import { createHostQuery } from '../../lib/postgres/server/unlogged.ts';
import {
  createTransactionWait,
  noteLongTransactions,
  type TransactionNotes,
  type TransactionOptions,
} from '../../lib/postgres/transactions/long.ts';
import type { AskPrimary } from '../../lib/postgres/transactions/open.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { listNodes, readView, type ConnectedRegion, type Installation, type ProcedureHosts } from './region.ts';
import { listRemainingSteps, type ProcedurePlan, type Step } from './procedure.ts';

type Primary = Installation & Readonly<{ node: string; user: string }>;
type UpdatedHosts = ProcedureHosts & Readonly<{ findPrimary: () => Promise<Primary | undefined> }>;

export async function findRegionPrimary(region: ConnectedRegion): Promise<Primary | undefined> {
  const view = await readView(region);
  const node = listNodes(region).find((name) => isPrimary(view, findNode(view, name)));
  if (node === undefined) return undefined;
  const { pgdata: data, psql } = readAgentParameters(view);
  return { node, data, bindir: dirname(psql), user: 'postgres' };
}

/** Returns undefined unless the step would stop a primary now. */
async function findStoppedPrimary({ hosts, findPrimary }: UpdatedHosts, { id }: Step): Promise<AskPrimary | undefined> {
  const primary = await findPrimary();
  if (primary === undefined || id === `switchover:${primary.node}`) return undefined;
  const ask = createHostQuery((command) => hosts.run(primary.node, command), primary);
  return (sql) => ask('postgres', sql);
}

const stopsPrimary = ({ id }: Step): boolean => id === 'stop-region' || id.startsWith('switchover:');

/** Returns the plan with warnings, and with a wait at the start of each step that stops the primary. */
export async function mindTransactions(
  region: UpdatedHosts,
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

async function waitBefore(step: Step, region: UpdatedHosts, options: TransactionOptions): Promise<void> {
  const ask = await findStoppedPrimary(region, step);
  const refusal =
    ask && (await createTransactionWait(ask, { ...options, report: (line) => region.report(`  ${line}`) })());
  if (refusal !== undefined) throw new OperationalError(`${refusal.refused}. To do: ${refusal.todo}`);
}
