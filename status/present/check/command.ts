// cfha check: a plugin for Nagios, Icinga and similar monitoring systems. The plugin runs one of its checks, such as
// `lag`, or all of them. Nagios calls each check a service.
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { exists } from '../../../lib/host/files/disk.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { Output } from '../../../lib/host/terminal.ts';
import { followingRegionMessage } from '../../../lib/node/follower/presence.ts';
import { followerRecordFile } from '../../../lib/node/follower/record.ts';
import { checkExitCodes, findWorstState, formatAllResults, formatCheckResult, judgeMeasurement } from './result.ts';
import { services, type Service, type ServiceName, type CheckedState } from './services.ts';
import { parseThreshold, type Limits } from './threshold.ts';
import { readRegionState } from '../../read.ts';

export type CheckOptions = {
  readonly name: string | undefined;
  readonly warning: string | undefined;
  readonly critical: string | undefined;
  readonly resource: string | undefined;
};

type CheckExitCode = 0 | 1 | 2 | 3;

/** Runs `cfha check --list`: prints each check with its default thresholds and the privileges that it needs. */
export function listServicesCommand({ out }: Pick<Output, 'out'>): 0 {
  const rows = Object.entries<Service>(services).map(([name, { says, warning = '', critical = '', rights }]) => {
    const limits =
      warning === '' && critical === ''
        ? ''
        : ` (${[warning && `-w ${warning}`, critical && `-c ${critical}`].filter(Boolean).join(' ')})`;
    return `${name.padEnd(12)} ${says}${limits}; rights: ${rights}\n`;
  });
  out(rows.join(''));
  return 0;
}

/**
 * Returns an exit code as the Monitoring Plugins guidelines define it. 0: ok; 1: warning; 2: critical; 3: unknown, also
 * for an invalid call.
 */
export async function checkCommand(
  options: CheckOptions,
  { out }: Pick<Output, 'out'>,
  read = (): Promise<CheckedState> => readRegionState(options.resource, createSpawnExec(), 'this node'),
): Promise<CheckExitCode> {
  const problem = findOptionProblem(options);
  const unknown = (because: string): 3 => {
    out(`${(options.name ?? 'cfha').toUpperCase()} UNKNOWN - ${because}\n`);
    return 3;
  };
  if (problem !== undefined) return unknown(problem);
  try {
    const region = await read();
    const names = Object.keys(services).filter(
      (name): name is ServiceName => options.name === undefined || name === options.name,
    );
    const results = names.map((name) =>
      judgeMeasurement(name, services[name].measure(region), selectThresholds(services[name], options)),
    );
    out(options.name === undefined ? formatAllResults(results) : results.map(formatCheckResult).join(''));
    return checkExitCodes[findWorstState(results.map(({ state }) => state))];
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return unknown(exists(followerRecordFile) ? followingRegionMessage : error.message);
  }
}

/** Returns what is wrong with the options; undefined if they are valid. */
export function findOptionProblem({ name, warning, critical }: CheckOptions): string | undefined {
  const known = Object.keys(services);
  if (name === undefined)
    return warning === undefined && critical === undefined
      ? undefined
      : '-w and -c need the name of a service: cfha check --list';
  if (!known.includes(name)) {
    const similar = findClosestWord(name, known);
    return `there is no service ${name}${similar === undefined ? '' : `; the nearest one is ${similar}`}. To see all: cfha check --list`;
  }
  const wrong = [warning, critical].find((text) => text !== undefined && parseThreshold(text) === undefined);
  return wrong === undefined
    ? undefined
    : `${wrong} is not a valid threshold. Examples: 10, 16MB, 80%, 30: (at least 30), 10:20`;
}

/** Returns the thresholds from -w and -c. For a missing option, the default threshold of the check applies. */
function selectThresholds(service: Service, { warning, critical }: CheckOptions): Limits {
  const read = (text: string | undefined) => (text === undefined ? undefined : parseThreshold(text));
  return { warning: read(warning ?? service.warning), critical: read(critical ?? service.critical) };
}
