// What is unsafe in the PostgreSQL resource: in its clone, its operations and its parameters. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { getNodeName } from '../../../lib/pacemaker/cib/region-view.ts';
import { isTrue, parseDurationSeconds, parseScore } from '../../../lib/pacemaker/cib/values.ts';
import { isPromotedRole, selectPromotedRoleName } from '../../../lib/pacemaker/dialect.ts';
import { findRequiredTimeoutSeconds } from '../../../meta/actions.ts';
import { parameterTypes } from '../../../meta/parameter-types.ts';
import { parameters } from '../../../meta/parameters.ts';
import type { CibFacts, PrimitiveOperation } from '../../facts/cib-facts.ts';
import { readOperationTimeout } from '../../facts/cib-queries.ts';
import type { Problem } from '../finding.ts';
import { reportUnsafe } from './unsafe.ts';

function reportMeta({ cloneMeta, view }: CibFacts, name: string, wanted: string, effect: string): readonly Problem[] {
  return reportUnsafe(
    [`${name} of ${view.clone} is ${getOwn(cloneMeta, name) ?? 'not set'}, ${effect}`],
    `pcs resource meta ${view.clone} ${name}=${wanted}`,
  );
}

export function findUnpromotableClone(cib: CibFacts): readonly Problem[] {
  if (isTrue(cib.cloneMeta['promotable'])) return [];
  return reportMeta(cib, 'promotable', 'true', 'so no server becomes the primary');
}

export function findMissingNotifications(cib: CibFacts): readonly Problem[] {
  if (isTrue(cib.cloneMeta['notify'])) return [];
  return reportMeta(cib, 'notify', 'true', 'so the agents do not learn of a promotion');
}

export function findWrongPromotedMax(cib: CibFacts): readonly Problem[] {
  if ((parseScore(cib.cloneMeta['promoted-max']) ?? 1) === 1) return [];
  return reportMeta(cib, 'promoted-max', '1', 'but a region needs exactly one primary');
}

export function findShortTimeouts(cib: CibFacts): readonly Problem[] {
  const operations = ['start', 'stop', 'promote', 'demote', 'notify', 'monitor'].flatMap((name) => {
    const configured = cib.postgres.operations.filter((one) => one.name === name);
    return configured.length > 0 ? configured : [{ name }];
  });
  const evidence = operations.flatMap((operation: PrimitiveOperation) => {
    const { name, role } = operation;
    const given = readOperationTimeout(cib, operation);
    const least = findRequiredTimeoutSeconds(name, role);
    if ((parseDurationSeconds(given) ?? 0) >= least) return [];
    return `the operation ${name}${role === undefined ? '' : ` (${role})`} has the timeout ${given}, but needs ${least} s`;
  });
  return reportUnsafe(
    evidence,
    `set agent.timeouts in the region file, then run cfha apply; without a region file: pcs resource update ${cib.view.resource} op NAME interval=SECONDS timeout=60s`,
  );
}

export function findMissingMonitors({ postgres, view }: CibFacts): readonly Problem[] {
  const readInterval = ({ interval }: PrimitiveOperation): number => parseDurationSeconds(interval) ?? 0;
  const monitors = postgres.operations.filter((one) => one.name === 'monitor' && readInterval(one) > 0);
  const ofPrimary = monitors.filter(({ role }) => isPromotedRole(role));
  const ofStandby = monitors.filter(({ role }) => !isPromotedRole(role));
  const evidence: string[] = [];
  if (ofPrimary.length === 0) evidence.push('the primary is not monitored: no monitor operation has role=Promoted');
  if (ofStandby.length === 0) evidence.push('the standby has no monitor operation');
  for (const seconds of new Set(ofPrimary.map(readInterval)).intersection(new Set(ofStandby.map(readInterval))))
    evidence.push(`two monitors have the interval ${seconds}s: Pacemaker runs only one of them`);
  for (const { 'on-fail': onFail = '', enabled } of monitors)
    if (onFail === 'ignore' || !isTrue(enabled, true))
      evidence.push(`a monitor is disabled: on-fail=${onFail} enabled=${enabled ?? ''}`);
  return reportUnsafe(
    evidence,
    `cfha apply REGION.yaml; or without a region file: pcs resource update ${view.resource} op monitor interval=4s timeout=60s op monitor interval=3s timeout=60s role=${selectPromotedRoleName(view.featureSet)}`,
  );
}

export function findUnfencedStops(cib: CibFacts): readonly Problem[] {
  const unfenced = cib.postgres.operations.filter(
    (one) => ['stop', 'demote'].includes(one.name) && ['ignore', 'block'].includes(one['on-fail'] ?? ''),
  );
  const formatRepair = (one: PrimitiveOperation): string =>
    `pcs resource update ${cib.view.resource} op ${one.name} interval=0s timeout=${readOperationTimeout(cib, one)} on-fail=${one.name === 'stop' ? 'fence' : 'restart'}`;
  return reportUnsafe(
    unfenced.map((one) => `${one.name} has on-fail=${one['on-fail'] ?? ''}, so no safe failover follows its failure`),
    unfenced.map(formatRepair).join('; '),
  );
}

export function findInvalidParameters({ postgres }: CibFacts): readonly Problem[] {
  const evidence = Object.entries(postgres.attributes).flatMap(([name, value]) => {
    const parameter = getOwn(parameters, name);
    if (parameter === undefined) return `the agent has no parameter ${name}`;
    const kind = parameterTypes[parameter.type];
    return kind.read(value) === undefined
      ? `the agent’s parameter ${name} is "${value}": ${kind.expects} expected`
      : [];
  });
  return reportUnsafe(evidence, `pcs resource update ${postgres.id} NAME=VALUE; see docs/reference/parameters.md`);
}

export function findMissingReplication({ postgres }: CibFacts): readonly Problem[] {
  const mode = postgres.attributes['rep_mode'];
  if (mode === 'async' || mode === 'sync') return [];
  return reportUnsafe(
    [`rep_mode is ${mode ?? 'not set'}, so the agent manages no replication`],
    `pcs resource update ${postgres.id} rep_mode=async`,
  );
}

/** A node that is not in node_list takes no part in the election of a new primary. */
export function findUnlistedNodes({ postgres, view }: CibFacts): readonly Problem[] {
  const listed = (postgres.attributes['node_list'] ?? '').toLowerCase().split(/\s+/);
  const names = view.nodes.map(getNodeName);
  return reportUnsafe(
    names.filter((name) => !listed.includes(name.toLowerCase())).map((name) => `${name} is not in node_list`),
    `pcs resource update ${postgres.id} node_list="${names.join(' ')}"`,
  );
}
