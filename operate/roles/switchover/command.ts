// Performs a switchover now, for an administrator or for the timer of a schedule.
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { performRegionCommand, type RegionCommandOptions } from '../change/perform.ts';
import { findShutdownBlockers } from './shutdown-blockers.ts';
import { createSwitchoverCommand } from './switchover.ts';

type SwitchoverOptions = RegionCommandOptions & {
  readonly to: string | undefined;
  readonly force?: boolean | undefined;
};

export function switchoverCommand(
  { to, force = false, ...options }: SwitchoverOptions,
  terminal: Terminal,
): Promise<number> {
  const create = async (view: View, exec: Exec) => {
    const blockers = force ? [] : await findShutdownBlockers(view, exec);
    return createSwitchoverCommand({ to, force, blockers });
  };
  return performRegionCommand(create, options, terminal);
}
