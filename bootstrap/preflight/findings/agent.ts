// Findings about the resource agent's keys in the region file: a renamed key, and timeouts that are too short or differ
// from the CIB.
import { getOwn } from '../../../lib/own-property.ts';
import { findRequiredTimeoutSeconds } from '../../../meta/actions.ts';
import type { OperationTime } from '../../../lib/pacemaker/cib/operations.ts';
import { parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import type { RegionContext } from '../../context.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { findPresentOperation } from '../../cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../cluster/cib/desired-configuration.ts';
import { operationsWithTimeoutKey, type TimedOperation } from '../../../region/file/schema/agent.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

/**
 * Returns findings for the former key name `postgres.parameters` and for timeouts that are too short. These checks read
 * only the region file.
 */
export function listAgentSettingFindings({ agent, postgres }: RegionSpec): Message[] {
  const renamed = { code: 'KEY_RENAMED', former: 'postgres.parameters', present: 'agent.parameters' } as const;
  return [
    ...(postgres.parameters === undefined ? [] : [renamed]),
    ...operationsWithTimeoutKey.flatMap((operation) => listShortTimeoutFindings(operation, agent.timeouts[operation])),
  ];
}

function listShortTimeoutFindings(operation: TimedOperation, seconds: number | undefined): Message[] {
  const required = findRequiredTimeoutSeconds(operation, undefined);
  return seconds === undefined || seconds >= required ? [] : [{ code: 'TIMEOUT_SHORT', operation, seconds, required }];
}

/**
 * Returns a note for each operation whose timeout in the CIB is longer than cfha's default. Also returns a note if the
 * last operation took more than half of its timeout.
 */
export function listTimeoutFindings({ spec, layout }: RegionContext, facts: Facts): Message[] {
  const cluster = findClusterFacts(facts);
  const { postgresql } = spec.cluster.resources;
  const found = getOwn(cluster?.configuration.resources, postgresql);
  const wanted = buildDesiredConfiguration(spec, layout).resources.find(({ id }) => id === postgresql);
  if (found === undefined || wanted === undefined) return [];
  const timeouts = operationsWithTimeoutKey.map((operation) => {
    const all = wanted.operations.filter(({ name }) => name === operation);
    const present = all.map((one) => parseSecondsOrZero(findPresentOperation(one, found)?.['timeout']));
    return { operation, desired: parseSecondsOrZero(all[0]?.['timeout']), present: Math.max(0, ...present) };
  });
  return [
    ...timeouts
      .filter(
        ({ operation, desired, present }) =>
          wanted.operationsWithDefaultTimeout?.includes(operation) && present > desired,
      )
      .map(({ operation, present }): Message => {
        return { code: 'TIMEOUT_LONGER', operation, found: `${String(present)} s`, seconds: Math.ceil(present) };
      }),
    ...Object.entries(cluster?.times ?? {}).flatMap(([host, { operation, seconds }]) => {
      const limit = timeouts.find((one) => one.operation === operation);
      const inForce = Math.max(limit?.present ?? Infinity, limit?.desired ?? Infinity);
      return seconds * 2 > inForce ? [buildTightTimeoutFinding(host, { operation, seconds }, inForce)] : [];
    }),
  ];
}

const parseSecondsOrZero = (text: string | undefined): number => parseDurationSeconds(text) ?? 0;

/**
 * Returns TIMEOUT_TIGHT. The finding advises three times the measured duration, because the next recovery may have more
 * WAL to replay.
 */
function buildTightTimeoutFinding(host: string, { operation, seconds }: OperationTime, limit: number): Message {
  const advised = Math.ceil((seconds * 3) / 10) * 10;
  return { code: 'TIMEOUT_TIGHT', host, operation, took: Math.round(seconds), seconds: limit, advised };
}
