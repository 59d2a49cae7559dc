// cfha switchover --at and --cancel: reads the time, and the name of the administrator who schedules the switchover.
import { describeCaller } from '../../../lib/host/login/caller.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { getInvokedPath } from '../../../lib/host/processes/own-executable.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import { readLocalName } from '../../../lib/pacemaker/attributes.ts';
import { performRegionCommand, type RegionCommandOptions } from '../change/perform.ts';
import { cancelScheduledSwitchover, scheduleSwitchover } from './schedule.ts';
import { findReasonToCancelSwitchover } from './scheduled-run.ts';
import { readRegionStatus } from '../../../status/read.ts';
import { parseStartTime } from '../../../lib/units/time-input.ts';

type ScheduleRequest = RegionCommandOptions & {
  /** When the switchover begins, as text; undefined to cancel the scheduled switchover. */
  readonly at: string | undefined;
  readonly to: string | undefined;
};

export async function scheduleSwitchoverCommand(
  { at: text, to, ...options }: ScheduleRequest,
  terminal: Terminal,
): Promise<number> {
  if (text === undefined) return performRegionCommand(cancelScheduledSwitchover(timeOfDayMs()), options, terminal);
  const start = parseStartTime(text, timeOfDayMs());
  if ('problem' in start) {
    terminal.err(`cfha: --at: given "${text}"; ${start.problem}\n`);
    return 2;
  }
  const by = terminal.caller ?? describeCaller();
  const wanted = { at: start.atMs, to, by, node: await readLocalName(createSpawnExec()), result: undefined };
  return performRegionCommand(
    scheduleSwitchover(
      { ...wanted, waitForTransactions: options.waitForTransactions, acceptLoss: options.acceptLoss === true },
      getInvokedPath(),
      await findCurrentSwitchoverObstacle(options.resource),
    ),
    options,
    terminal,
  );
}

/**
 * Returns why a switchover now would be cancelled; undefined if it would take place, or the cluster does not answer.
 */
async function findCurrentSwitchoverObstacle(resource: string | undefined): Promise<string | undefined> {
  const exec = createSpawnExec();
  try {
    return findReasonToCancelSwitchover(await readRegionStatus(resource, exec));
  } catch (error) {
    if (error instanceof OperationalError) return undefined; // performRegionCommand reports this error
    throw error;
  }
}
