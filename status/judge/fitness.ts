// Why a standby could not serve the application, for those who choose the next primary. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { findPlacementProblems } from './cluster/daemons.ts';
import { findStrandedAddresses } from './cluster/forecast.ts';
import { findDamagedNodes } from './nodes/job-findings.ts';
import type { Problem } from './finding.ts';
import type { Region } from './region.ts';
import { findDiskProblems } from './servers/disks.ts';
import { findUnfitStandbys } from './servers/fitness.ts';
import { findUnreachableStandbys } from './servers/reach.ts';

/** Only a measured and certain fault counts. */
export function findUnfitness(region: Region, node: string): Problem | undefined {
  const found = [
    ...findDamagedNodes(region.view),
    ...[
      findDiskProblems,
      findUnfitStandbys,
      findPlacementProblems,
      findUnreachableStandbys,
      findStrandedAddresses,
    ].flatMap((find) => find(region)),
  ];
  return found.find((one) => one.answer === 'no' && isSameNode(one.node ?? '', node));
}
