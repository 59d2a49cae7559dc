// Runs `cfha update` and `cfha backup restore-region`: prints the plan, asks for confirmation, and runs the steps.
import { dirname, resolve } from 'node:path';
import { lockNodes } from '../bootstrap/hosts/nodes-lock.ts';
import { readRegionFileWithoutPasswords } from '../bootstrap/region-file/file-without-passwords.ts';
import { connectHosts } from '../lib/host/connections.ts';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { isOwnAddress } from '../lib/host/network/own-addresses.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { askToContinue, type Terminal } from '../lib/host/terminal.ts';
import { createDryRunStep } from './major.ts';
import { planProcedure, type ProcedurePlan, type ProcedureRequest } from './plan.ts';
import { listRemainingSteps, runRemainingSteps } from './procedure.ts';
import { listNodes, type ConnectedRegion } from './region.ts';

type ProcedureOptions = ProcedureRequest &
  Readonly<Record<'yes' | 'json' | 'plan', boolean>> & { readonly file: string; readonly dryRun?: boolean | undefined };

/**
 * Starts, continues or ends an update, a major upgrade or a restore. Exit code 0: done; 1: a step has failed; 2: refused, and nothing was
 * changed.
 */
export async function procedureCommand(options: ProcedureOptions, terminal: Terminal): Promise<number> {
  const spec = readValidRegionFile(options, terminal);
  if (spec === undefined) return 2;
  const report = (line: string) =>
    terminal.out(`${options.json ? JSON.stringify({ says: line }) : cleanLine(line, 1000)}\n`);
  const region = { spec, report, hosts: connectHosts(spec, dirname(resolve(options.file))) };
  const lock = await lockNodes(region.hosts, 'cfha update or cfha backup restore-region', listNodes(region));
  try {
    if (!('release' in lock))
      throw new OperationalError('a node does not answer over ssh, or another bootstrap, update or restore is running');
    const plan = await planProcedure(region, options);
    return await (options.dryRun === true
      ? performDryRun(region, plan)
      : performPlan(region, plan, { options, terminal }));
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    terminal.err(`cfha: ${cleanLine(error.message, 1000)}\nNothing was changed.\n`);
    return 2;
  } finally {
    if ('release' in lock) await lock.release();
    await region.hosts.close();
  }
}

/** Returns the parsed region file. Prints an error and returns undefined if the file is invalid, or if --reboot would reboot this host. */
function readValidRegionFile(
  { file, reboot }: ProcedureOptions,
  terminal: Terminal,
): ConnectedRegion['spec'] | undefined {
  const spec = readRegionFileWithoutPasswords(file, terminal)?.spec;
  const own = reboot === true ? spec?.nodes.find(({ address }) => isOwnAddress(address)) : undefined;
  if (own === undefined) return spec;
  terminal.err(
    `cfha: this host is the node ${own.name}, so --reboot would end the update halfway. Run the command on another host\n`,
  );
  return undefined;
}

/** Tests a major upgrade on a copy of a standby's data. The region keeps running. */
async function performDryRun(region: ConnectedRegion, { procedure }: ProcedurePlan): Promise<0> {
  if (procedure.kind !== 'major upgrade' || procedure.finished.length > 0)
    throw new OperationalError(
      '--dry-run is for a major upgrade that has not started. Raise postgres.version in the region file',
    );
  const { says, run } = createDryRunStep(region, procedure);
  region.report(says);
  await run();
  region.report('The new version accepts the data and the settings.');
  return 0;
}

async function performPlan(
  region: ConnectedRegion,
  plan: ProcedurePlan,
  { options, terminal }: { options: ProcedureOptions; terminal: Terminal },
): Promise<number> {
  const { procedure, steps, losses, next } = plan;
  [
    `The ${procedure.kind} of ${region.spec.region} has these remaining steps:`,
    ...listRemainingSteps(procedure, steps).map(({ says }) => `- ${says}`),
    ...losses,
  ].forEach(region.report);
  if (options.plan) return 0;
  if (!(await askToContinue(options.yes, terminal, 'After an interruption, the same command continues.'))) return 2;
  try {
    await runRemainingSteps(region, plan);
    region.report(next === undefined ? 'Done.' : `Done. Next: ${next}.`);
    return 0;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    terminal.err(
      `cfha: ${cleanLine(error.message, 1000)}\nRepair the cause and run the same command again, or add --back. The region may be stopped meanwhile: see cfha status.\n`,
    );
    return 1;
  }
}
