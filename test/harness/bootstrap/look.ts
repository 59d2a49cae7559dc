// Bootstrap's look, and other node calls, for tests that have no connection of cfha to the host.
import { toHostFacts, type HostFacts } from '../../../bootstrap/look/facts.ts';
import { lookCall, type LookAnswer } from '../../../bootstrap/look/call.ts';
import { parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import { buildVariable, ownBuild } from '../../../lib/host/node-calls/protocol.ts';
import type { Argv, Result } from '../../../lib/host/processes/exec.ts';

/** Lets a node call run in the cfha that is installed on a test's host. */
export const withInstalledCfha = (argv: readonly string[]): Argv => ['env', `${buildVariable}=${ownBuild}`, ...argv];

export const parseLook = (result: Result): HostFacts => toHostFacts(parseCallAnswer(lookCall, result), 'postgresql');

type Changes = Partial<Omit<LookAnswer, 'postgres'>> & { postgres?: Partial<LookAnswer['postgres']> };

/** Returns the facts of a host whose look has found only this. */
export function factsOf({ postgres, ...rest }: Changes): HostFacts {
  const nothing = { files: {}, units: {}, outdatedServices: [] };
  return toHostFacts({ ...nothing, ...rest, postgres: { data: { state: 'absent' }, ...postgres } }, 'postgresql');
}
