// Runs the static checks before `cfha adopt`, so that its plan names each critical failure that may remain.
import type { Message } from '../../region/messages.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { isArchiveConfigured } from './archive-settings.ts';
import { judgeStaticChecks } from './checks.ts';
import { collectFacts } from './facts-collection.ts';
import type { NodeFacts } from './facts.ts';

/** The goals of the adoption make these checks hold. */
const repairedChecks = [
  'CLONE_NOTIFY',
  'CLONE_ONE_PRIMARY',
  'FENCING_ENABLED',
  'FENCING_EVERY_NODE',
  'OPERATION_STOP',
  'OPERATION_TIMEOUTS',
  'PARAMETERS_NODES',
  'QUORUM_POLICY',
  'VIP_AFTER_PROMOTE',
  'VIP_COLOCATION',
];

/** The same for the problems that `cfha status` reports. */
const repairedProblems: readonly string[] = ['FENCING_OFF', 'FENCE_DEVICE_MISSING'];

function omitRepairedProblems(node: NodeFacts): NodeFacts {
  if (node.status?.conditions === undefined) return node;
  const conditions = node.status.conditions.map((one) => ({
    ...one,
    findings: one.findings.filter(({ code }) => !repairedProblems.includes(code)),
  }));
  return { ...node, status: { ...node.status, conditions } };
}

export async function forecastChecks(hosts: Hosts, resource: string): Promise<readonly Message[]> {
  const found = await collectFacts(hosts, resource);
  const facts = { ...found, nodes: found.nodes.map(omitRepairedProblems), drift: undefined };
  const archives = facts.nodes.some(({ server }) => server !== undefined && isArchiveConfigured(server.settings));
  return judgeStaticChecks(facts)
    .filter(({ code, severity }) => severity === 'critical' && !repairedChecks.includes(code))
    .flatMap(({ code: check, verdict, evidence, remedy: step }): Message[] => {
      if (verdict === 'broken') return [{ code: 'ADOPT_CHECK', check, found: evidence.join('; '), step }];
      // The guides to pgsql give each node an archive of its own, which the check finds only after the next segment.
      const isUntested = check === 'ARCHIVE_READABLE' && archives && verdict !== 'held';
      return isUntested
        ? [{ code: 'ADOPT_CHECK', check, found: 'no standby has tried to restore a segment', step }]
        : [];
    });
}
