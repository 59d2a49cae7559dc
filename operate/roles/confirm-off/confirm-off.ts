// cfha confirm-off: an administrator takes the place of a fence device that cannot reach a lost node.
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import { findNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { performRegionCommand, type RegionCommandOptions } from '../change/perform.ts';
import type { RegionCommand } from '../region-command.ts';
import { awaitsFencing } from '../../../status/judge/fencing/failed-fencing.ts';
import { nextConfirmationStep, planConfirmation } from './confirmation.ts';
import { lookForSignsOfLife } from './signs-of-life.ts';

type ConfirmOffOptions = RegionCommandOptions & {
  readonly node: string;
  readonly ignoreDevice: boolean;
  readonly withoutQuorum: boolean;
};

export function confirmOffCommand(
  { node: name, ignoreDevice, withoutQuorum, ...options }: ConfirmOffOptions,
  terminal: Terminal,
): Promise<number> {
  // The node may come back while the question is open. A new sign changes the plan, which ends the command.
  const create = async (before: View, exec: Exec): Promise<RegionCommand> => {
    const node = findNode(before, name);
    const signs = node !== undefined && awaitsFencing(node) ? await lookForSignsOfLife(before, node, exec) : undefined;
    return {
      plan: (view) => planConfirmation(view, { name, signs, ignoreDevice, withoutQuorum }),
      next: (view, progress) => nextConfirmationStep(view, progress, name),
    };
  };
  return performRegionCommand(create, options, terminal);
}
