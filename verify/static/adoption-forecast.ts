// Inspects a cluster before `cfha adopt`, so that its plan names each critical fault that may remain.
import type { Hosts } from '../../lib/host/hosts.ts';
import { inspectionCodes } from '../../meta/status/inspection.ts';
import type { Message } from '../../region/messages.ts';
import { isArchiveConfigured } from '../../status/facts/inspection.ts';
import { judgeInspection } from '../../status/judge/inspection-judgement.ts';
import { describeRemedy } from '../report/static-text.ts';
import { inspectRegion } from './inspection.ts';

/** The goals of the adoption make these conditions hold. */
const repairedConditions = [
  'clone_notify',
  'clone_one_primary',
  'operation_stop',
  'operation_timeouts',
  'parameters_nodes',
  'quorum_policy',
  'vip_after_promote',
  'vip_colocation',
];

const repairedCodes = ['FENCING_OFF', 'FENCE_DEVICE_MISSING', 'FENCE_DEVICE_UNUSABLE'];

export async function forecastChecks(hosts: Hosts, resource: string): Promise<readonly Message[]> {
  const facts = await inspectRegion(hosts, resource);
  const messages = judgeInspection(facts)
    .filter(({ name }) => !repairedConditions.includes(name))
    .flatMap(({ findings }) => findings)
    .filter(({ code, severity }) => severity === 'critical' && !repairedCodes.includes(code))
    .map((one): Message => ({ code: 'ADOPT_CHECK', check: one.code, found: one.says, step: describeRemedy(one) }));
  // The guides to pgsql give each node an archive of its own, which shows only after the next segment.
  const archives = facts.hosts.some(({ server }) => server !== undefined && isArchiveConfigured(server.settings));
  if (!archives || facts.hosts.some(({ restoreFailure }) => restoreFailure !== undefined)) return messages;
  const step = inspectionCodes.ARCHIVE_UNREADABLE.remedy;
  const found = 'no standby has tried to restore a segment';
  return [...messages, { code: 'ADOPT_CHECK', check: 'ARCHIVE_UNREADABLE', found, step }];
}
