// Declares the metrics about fence tests, failovers and rejoins. Pure.
import { selectRegion } from '../../lib/pacemaker/status-record.ts';
import { selectSite } from '../../lib/pair/site-record.ts';
import type { HealthCheckResult } from '../answer.ts';
import {
  createRegionReader,
  createSample,
  findLastFailover,
  listSamples,
  selectStatus,
  type MetricDeclaration,
} from './samples.ts';

function findLastFailoverMs(checkResult: HealthCheckResult): number {
  const ofSite = selectSite(checkResult.siteRecord)?.events?.findLast(({ kind }) => kind === 'failover');
  return ofSite?.atMs ?? Date.parse(findLastFailover(checkResult)?.at ?? '');
}

export const recoveryMetrics = {
  cfha_fence_proof_timestamp_seconds: {
    type: 'gauge',
    help: 'When this node last queried the fence devices for the power state of the other nodes, in seconds since 1970',
    read: createRegionReader(({ fenceProof }) => fenceProof && fenceProof.atMs / 1000),
  },
  cfha_fence_proof_duration_seconds: {
    type: 'gauge',
    help: 'Duration of the slowest power state query in this node’s last test of the fence devices',
    read: createRegionReader(({ fenceProof }) => fenceProof && fenceProof.longestMs / 1000),
  },
  cfha_failover_last_timestamp_seconds: {
    type: 'gauge',
    help: 'When the last failover in the logs of this node began, in seconds since 1970',
    read: (checkResult) => createSample(findLastFailoverMs(checkResult) / 1000 || undefined),
  },
  cfha_discarded_commits: {
    type: 'gauge',
    help: 'Commits that a rejoin has discarded, until cfha confirm-loss; the label has their times and the place of their WAL',
    label: 'loss',
    read: (checkResult) =>
      listSamples(selectStatus(checkResult)?.discarded ?? undefined, 'loss', (one) => [one.says, one.commits]),
  },
  cfha_failover_last_phase_seconds: {
    type: 'gauge',
    help: 'Duration of each phase of the last failover; the phase "fenced" is the time that fencing took',
    label: 'phase',
    read: (checkResult) =>
      listSamples(findLastFailover(checkResult)?.phases, 'phase', (one) => [one.phase, one.took_ms / 1000]),
  },
  cfha_rejoin_progress_ratio: {
    type: 'gauge',
    help: 'Progress of a running rewind or clone, from 0 to 1',
    label: 'node',
    read: ({ record }) =>
      listSamples(selectRegion(record)?.rejoins, 'node', (one) => [
        one.node,
        one.totalBytes && one.doneBytes / one.totalBytes,
      ]),
  },
} as const satisfies Record<string, MetricDeclaration>;
