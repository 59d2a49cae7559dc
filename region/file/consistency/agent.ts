// Checks the resource agent's keys in the region file: no parameter is set twice, and the monitor intervals differ.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { parseDurationIn } from '../../../lib/units/duration.ts';
import { toMapping, type UntypedMapping } from './untyped-values.ts';

export function findAgentProblems(top: UntypedMapping): Problem[] {
  const [agent, postgres] = [toMapping(top['agent']), toMapping(top['postgres'])];
  const parameters = toMapping(agent['parameters']);
  const former = toMapping(postgres['parameters']);
  const places = [['agent.parameters', parameters] as const, ['postgres.parameters', former] as const];
  return [
    ...places
      .filter(([, all]) => postgres['archive'] !== undefined && all['restore_command'] !== undefined)
      .map(([path]) => ({
        path: `${path}.restore_command`,
        given: 'a command',
        expected: 'nothing: postgres.archive determines it',
      })),
    ...Object.keys(former)
      .filter((name) => Object.hasOwn(parameters, name))
      .map((name) => ({
        path: `postgres.parameters.${name}`,
        given: 'the parameter a second time',
        expected: 'this parameter only in agent.parameters',
      })),
    ...findIntervalProblems(toMapping(agent['intervals'])),
  ];
}

/**
 * Checks that the monitors of primary and standby have different intervals. Pacemaker runs only one of two monitors
 * with the same interval.
 */
function findIntervalProblems({ primary = 3, standby = 4 }: UntypedMapping): Problem[] {
  const [first, second] = [primary, standby].map((interval) => parseDurationIn('seconds', String(interval)));
  if (first === undefined || first !== second) return [];
  return [{ path: 'agent.intervals', given: `${String(primary)} for both`, expected: 'two different intervals' }];
}
