// All static checks, and the function that evaluates them against the collected facts.
import { nameRemedy } from '../../status/judge/configuration/conditions.ts';
import { accessChecks } from './checks/access.ts';
import { constraintChecks } from '../../status/judge/configuration/constraints.ts';
import { conditionChecks } from './checks/conditions.ts';
import { corosyncChecks } from './checks/corosync.ts';
import { fencingChecks } from './checks/fencing.ts';
import { hostLossCheck } from './checks/host-loss.ts';
import { nodeChecks } from './checks/nodes.ts';
import { platformChecks } from './checks/platform.ts';
import { instanceChecks } from './checks/instance.ts';
import { quorumChecks } from './checks/quorum.ts';
import { replicationChecks } from './checks/replication.ts';
import { resourceChecks } from '../../status/judge/configuration/resource.ts';
import { settingChecks } from './checks/settings.ts';
import { statusChecks } from './checks/status.ts';
import type { RegionCheck, VerifyFacts } from './facts.ts';
import { createUnknownVerdict, type JudgedCheck, type RequiredFacts } from '../../status/judge/configuration/check.ts';

export const staticChecks: readonly RegionCheck[] = [
  ...fencingChecks,
  hostLossCheck,
  ...quorumChecks,
  ...resourceChecks,
  ...instanceChecks,
  ...constraintChecks,
  ...statusChecks,
  ...nodeChecks,
  ...platformChecks,
  ...corosyncChecks,
  ...settingChecks,
  ...accessChecks,
  ...replicationChecks,
  ...conditionChecks,
];

function describeMissingFacts(asks: RequiredFacts, { cib, nodes, silent, drift }: VerifyFacts): string | undefined {
  switch (asks) {
    case 'configuration':
      return undefined;
    case 'status':
      return cib.hasStatus ? undefined : 'this CIB has no status section';
    case 'nodes':
      return nodes.length + Object.keys(silent).length > 0 ? undefined : 'only a CIB was checked, not the nodes';
    case 'region':
      return drift === undefined ? 'there is no region file' : undefined;
  }
}

export function judgeStaticChecks(facts: VerifyFacts): readonly JudgedCheck[] {
  return staticChecks.map((check) => {
    const { judge, repair: _, ...rest } = check;
    const because = describeMissingFacts(check.asks, facts);
    const result = because === undefined ? judge(facts) : createUnknownVerdict(because);
    return { ...rest, ...result, remedy: result.verdict === 'broken' ? nameRemedy(check, facts.cib) : check.remedy };
  });
}

/** True if the check has failed and its severity is not `advice`. Such a check causes exit code 1. */
export function isFailedCheck({ verdict, severity }: JudgedCheck): boolean {
  return verdict === 'broken' && severity !== 'advice';
}
