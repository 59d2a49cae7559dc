// Runs `cfha update`, `cfha upgrade-postgres` and `cfha backup restore-region`: prints the plan, asks for confirmation,
// and runs the steps.
import { performChange, type ChangeOptions, type ChangeTerminal, type Proposal } from '../../lib/command/change.ts';
import { createFailureReporter, createReporter, identifyLosses, type Report } from '../../lib/command/plan.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { dirname, resolve } from 'node:path';
import { describeLockFailure, lockNodes, warnInPlaceOfLock } from '../../bootstrap/engine/nodes-lock.ts';
import { readRegionFileWithoutPasswords } from '../../region/file/file-without-passwords.ts';
import { connectHosts, selectConnectionMode, type Connections } from '../../lib/host/connections.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { TransactionNotes, TransactionOptions } from '../../lib/postgres/transactions/long.ts';
import { createDryRunStep } from './major.ts';
import { refuseOldHosts } from './old-hosts.ts';
import { planProcedure, type ProcedureRequest } from './plan.ts';
import { describeUpgradePause } from './poolers.ts';
import { listRemainingSteps, runRemainingSteps, UndoneError, type ProcedurePlan } from './procedure.ts';
import { listNodes, type ConnectedRegion, type ProcedureHosts } from './region.ts';
import { findRegionPrimary, mindTransactions } from './transactions.ts';

export type ProcedureOptions = ProcedureRequest &
  TransactionOptions &
  ChangeOptions & { readonly file: string; readonly dryRun?: boolean | undefined };

/**
 * Starts, continues or ends an update, a major upgrade or a restore. Exit code 0: done; 1: a step has failed; 2:
 * refused, and nothing was changed; 3: done, but the region has no backup of the new version.
 */
export async function procedureCommand(options: ProcedureOptions, terminal: ChangeTerminal): Promise<number> {
  const spec = readRegionFileWithoutPasswords(options.file, terminal)?.spec;
  if (spec === undefined || refusesOwnReboot(spec.nodes, options, terminal)) return 2;
  const propose: ProposeProcedure = async (connected, { startMs, fail }) => {
    const region = { ...connected, spec };
    const plan = await planProcedure(region, options, startMs);
    if (options.dryRun === true) return proposeDryRun(region, plan, fail);
    const findPrimary = () => findRegionPrimary(region);
    const minded = await mindTransactions({ ...region, findPrimary }, plan, options);
    const ofPoolers = options.pause === false ? [] : await describeUpgradePause(region, plan);
    return proposeSteps(region, { ...minded, warnings: [...(minded.warnings ?? []), ...ofPoolers] }, fail);
  };
  return performProcedure(
    { spec, hosts: connectHosts(spec, dirname(resolve(options.file)), selectConnectionMode(options.plan)), propose },
    options,
    terminal,
  );
}

/** Throws `OperationalError` for a refusal. */
export type ProposeProcedure = (
  hosts: ProcedureHosts,
  call: Readonly<{ startMs: number; fail: Report }>,
) => Promise<Proposal>;

type ProcedureTarget = Readonly<{ spec: ProcedureHosts['spec']; hosts: Connections; propose: ProposeProcedure }>;

/** Except with --plan, holds the lock of the nodes from the plan to the last step, and then closes the connections. */
export async function performProcedure(
  target: ProcedureTarget,
  options: ProcedureOptions,
  terminal: ChangeTerminal,
): Promise<number> {
  const report = createLinePrinter('progress', createReporter(options.json, terminal));
  const fail = createFailureReporter(options.json, terminal);
  const region = { spec: target.spec, hosts: target.hosts, report };
  const nodes = listNodes(region);
  const lock = await (options.plan ? warnInPlaceOfLock(region.hosts, nodes, terminal) : lockNodes(region.hosts, nodes));
  // The names of the former data contain this time, so the plan after the question must use the same.
  const startMs = timeOfDayMs();
  const propose = async (): Promise<Proposal> => {
    if (!('release' in lock)) throw new OperationalError(describeLockFailure(lock));
    await refuseOldHosts(region.hosts, nodes);
    return target.propose(region, { startMs, fail });
  };
  const plan = () => propose().catch((error: unknown) => refuse(error, fail));
  try {
    return await performChange(options.dryRun === true ? { plan, consent: 'implied' } : { plan }, options, terminal);
  } finally {
    if ('release' in lock) await lock.release();
    await region.hosts.close();
  }
}

/** Prints an error and returns true if --reboot would reboot this host. */
export function refusesOwnReboot(
  nodes: readonly Readonly<{ name: string; address: string }>[],
  { reboot }: ProcedureOptions,
  terminal: Output,
): boolean {
  const own = reboot === true ? nodes.find(({ address }) => isOwnAddress(address)) : undefined;
  if (own === undefined) return false;
  terminal.err(
    `cfha: this host is the node ${own.name}, so --reboot would end the update halfway. Run the command on another host\n`,
  );
  return true;
}

function createLinePrinter(event: 'plan' | 'progress', report: Report): (says: string) => void {
  return (says) => report(event, { says }, cleanLine(says, 1000));
}

function reportSuccess(says: string, report: Report): 0 {
  report('end', { code: 0, says }, says);
  return 0;
}

function describeFailure(error: unknown): string {
  if (!(error instanceof OperationalError)) throw error;
  return cleanLine(error.message, 1000);
}

/** Unlike the common refusal, this one has `says`, as every JSON line of these commands does. */
function refuse(error: unknown, fail: Report): Proposal {
  const refused = describeFailure(error);
  return { refused, print: () => fail('plan', { refused, says: refused }, `${refused}\nNothing was changed.`) };
}

/** Tests a major upgrade on a copy of a standby's data. The region keeps running. */
function proposeDryRun(region: ConnectedRegion, { procedure }: ProcedurePlan, fail: Report): Proposal {
  if (procedure.finished.length > 0)
    throw new OperationalError('--dry-run is for a major upgrade that has not started');
  const step = createDryRunStep(region, procedure);
  return {
    plan: [step.says],
    print: (report) => createLinePrinter('plan', report)(step.says),
    run: async (report) => {
      try {
        await step.run();
      } catch (error) {
        const says = describeFailure(error);
        fail('end', { code: 2, says }, `${says}\nNothing was changed.`);
        return 2;
      }
      return reportSuccess('The new version accepts the data and the settings.', report);
    },
  };
}

export function proposeSteps(
  region: ProcedureHosts,
  planned: ProcedurePlan & TransactionNotes,
  fail: Report,
): Proposal {
  const { procedure, steps, losses, loses, next, warnings = [], transactions } = planned;
  const plan = listRemainingSteps(procedure, steps).map(({ says }) => says);
  const subject = `${procedure.kind} of ${region.spec.region}`;
  const lines = [`The ${subject} has these remaining steps:`, ...plan.map((says) => `- ${says}`), ...losses];
  return {
    plan,
    loses,
    summary: `${subject}: ${plan[0] ?? 'no steps remain'}`,
    identity: [procedure, plan, identifyLosses(losses)],
    print: (report) => {
      lines.forEach(createLinePrinter('plan', report));
      for (const says of warnings) report('plan', { says, transactions }, says);
    },
    run: async (report) => {
      try {
        await runRemainingSteps(region, planned);
      } catch (error) {
        const advice =
          error instanceof UndoneError
            ? 'PostgreSQL runs again with unchanged data. Repair the cause and run the same command again.'
            : 'Repair the cause and run the same command again, or add --back. PostgreSQL may be stopped meanwhile: see cfha status.';
        const says = `${describeFailure(error)}\n${advice}`;
        fail('end', { code: 1, says }, says);
        return 1;
      }
      const problem = await planned.findProblemAtEnd?.();
      if (problem !== undefined) {
        fail('end', { code: 3, says: problem }, problem);
        return 3;
      }
      return reportSuccess(next === undefined ? 'Done.' : `Done. Next: ${next}.`, report);
    },
  };
}
