// Fence devices and pcs, in each Debian release.
import type { Case } from '../../../harness/suite/case.ts';
import { fenceAgentCases } from './agents.ts';
import { fencerCases } from './fencer.ts';
import { mixedReleasesCase } from './mixed-releases.ts';
import { pcsAdviceCases } from './pcs-advice.ts';
import { pcsCommandCases } from './pcs-commands.ts';

export const fencingCases: readonly Case<unknown>[] = [
  ...fencerCases,
  ...fenceAgentCases,
  ...pcsCommandCases,
  mixedReleasesCase,
  ...pcsAdviceCases,
];
