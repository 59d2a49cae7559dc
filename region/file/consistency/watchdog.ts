// Checks that `fencing.watchdog` is safe in this region.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { watchdogDeviceId } from '../../../lib/pacemaker/fencing/levels.ts';
import { parseDurationIn } from '../../../lib/units/duration.ts';
import { firstWatchdogLevel } from '../../inventory/watchdog-level.ts';
import { toList, toMapping, type UntypedMapping } from './untyped-values.ts';

/**
 * The nodes of a partition notice it up to a fifth of the token timeout apart. The quorum device must hear both within
 * `sync_timeout`.
 */
const maxTokenMs = 30_000;

export function findWatchdogProblems(top: UntypedMapping): Problem[] {
  const fencing = toMapping(top['fencing']);
  if (fencing['watchdog'] === undefined) return [];
  return [...findVoteProblems(top), ...toList(fencing['devices']).map(toMapping).flatMap(findDeviceProblems)];
}

function findVoteProblems({ nodes, quorum, cluster }: UntypedMapping): Problem[] {
  if (quorum === undefined) {
    const expected =
      'a third node, or the key quorum: each of two nodes would assume that the other one has reset itself';
    return toList(nodes).length > 2
      ? []
      : [{ path: 'fencing.watchdog', given: 'two nodes without a quorum device', expected }];
  }
  const token = parseDurationIn('milliseconds', String(toMapping(cluster)['token'])) ?? 0;
  return [
    ...(toMapping(quorum)['algorithm'] === 'lms' ? [buildProblem('quorum.algorithm', 'lms', 'ffsplit')] : []),
    ...(token > maxTokenMs ? [buildProblem('cluster.token', token, `at most ${String(maxTokenMs)}`)] : []),
  ];
}

function findDeviceProblems({ name, level }: UntypedMapping, index: number): Problem[] {
  const path = `fencing.devices[${String(index)}]`;
  return [
    ...(name === watchdogDeviceId ? [buildProblem(`${path}.name`, name, 'another name')] : []),
    ...(Number(level) >= firstWatchdogLevel
      ? [buildProblem(`${path}.level`, Number(level), `less than ${String(firstWatchdogLevel)}`)]
      : []),
  ];
}

const buildProblem = (path: string, given: string | number, expected: string): Problem => ({
  path,
  given: String(given),
  expected: `${expected}, because of fencing.watchdog`,
});
