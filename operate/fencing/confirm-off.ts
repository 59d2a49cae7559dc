// cfha confirm-off: an administrator takes the place of a fence device that cannot reach a lost node.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import {
  performRegionCommand,
  readRegion,
  type RegionCommandExitCode,
  type RegionCommandOptions,
} from '../command-run.ts';
import type { RegionCommand } from '../region-command.ts';
import { awaitsFencing } from '../status/fencing/failed-fencing.ts';
import { nextConfirmationStep, planConfirmation } from './confirmation.ts';
import { lookForSignsOfLife, type SignsOfLife } from './signs-of-life.ts';

type ConfirmOffOptions = RegionCommandOptions & { readonly node: string; readonly ignoreDevice: boolean };

export async function confirmOffCommand(
  { node: name, ignoreDevice, ...options }: ConfirmOffOptions,
  terminal: Terminal,
): Promise<RegionCommandExitCode> {
  const exec = createSpawnExec();
  let signs: SignsOfLife | undefined;
  const look = async (): Promise<void> => {
    const view = await readRegion(exec, options.resource);
    const node = findNode(view, name);
    signs = node !== undefined && awaitsFencing(node) ? await lookForSignsOfLife(view, node, exec) : undefined;
  };
  const command: RegionCommand = {
    plan: (view) => planConfirmation(view, { name, signs, ignoreDevice }),
    next: (view, progress) => nextConfirmationStep(view, progress, name),
  };
  try {
    await look();
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    terminal.err(`cfha: ${error.message}\n`);
    return 1;
  }
  // The node may come back while the question is open. A new sign changes the plan, which ends the command.
  const askAndLook = async (question: string): Promise<boolean> => {
    const isConfirmed = (await terminal.ask?.(question)) === true;
    if (isConfirmed) await look();
    return isConfirmed;
  };
  return performRegionCommand(command, options, { ...terminal, ask: terminal.ask && askAndLook });
}
