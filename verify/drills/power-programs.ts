// The programs with which a drill waits until a machine is off, or switches it on. The parameters `status`, `ownStatus`
// and `on` are command lines that call a fence agent. `status` and `on` act on that machine; `ownStatus` queries the
// machine of the step's host.
import { powerOffExitCode } from '../../lib/pacemaker/fencing/agent-call.ts';
import { endProgram, type StepProgram } from './drill.ts';

export type PowerAction = 'on' | 'off' | 'status';

/** The time limit of each call of a fence agent. */
export const fenceAgentSeconds = 60;

/** A second apart. A cloud answers slowly and also switches slowly, so it gets more than a minute. */
const maxQueries = 60;

/**
 * Waits until the fence device reports a machine as off. `map`: the name of the setting that maps nodes
 * to machines, such as `pcmk_host_map`. Fails at once if the device reports the step's own host as off. That host is
 * evidently running, so the setting must have swapped the two machines.
 */
export function awaitPowerOff(status: string, ownStatus: string, map: string): StepProgram {
  return async ({ run, pause, isEnding }) => {
    const isOff = async (query: string): Promise<boolean> => (await run(query)).code === powerOffExitCode;
    for (let n = 0; n === 0 || (n < maxQueries && !isEnding()); n++, await pause()) {
      if (await isOff(status)) return endProgram(0);
      if (await isOff(ownStatus))
        return endProgram(
          1,
          `the fence device reports the machine of this running node as off: the machines are swapped in ${map}`,
        );
    }
    return endProgram(
      1,
      `the fence device reports the machine as on: ${map} names another machine, or the report is wrong`,
    );
  };
}

/** Fails if the machine stays off: some fence devices wrongly report success. */
export function switchPowerOn(on: string, status: string): StepProgram {
  return async ({ run, pause, isEnding }) => {
    const { stdout, stderr } = await run(on);
    for (let n = 0; n === 0 || (n < maxQueries && !isEnding()); n++, await pause())
      if ((await run(status)).code === 0) return endProgram(0);
    return endProgram(
      1,
      `${stdout}${stderr}the fence device reported success, but the machine is still off: switch it on by hand`,
    );
  };
}
