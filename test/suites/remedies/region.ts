// A region as the subject of the cases.
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { expect } from '../../harness/waiting.ts';
import type { RemedyCase } from './case.ts';
import { playRemedy } from './player.ts';

/** By default a case gets two bootstrapped nodes in mode `sync`, and the next case continues with the healed region. */
export type RegionRemedyCase = RemedyCase &
  Pick<RegionCase, 'mode' | 'parameters' | 'nodes' | 'suite' | 'from' | 'ends'> &
  Readonly<{
    /** Changes the healthy region, as with `applyRegionFile`. The region is loaded again after such a case. */
    prepare?: (stage: Stage) => Promise<Stage>;
    /** Like `prepare`, for what must be removed after the case, such as the disk of `withArchive`. */
    within?: (stage: Stage, play: (prepared: Stage) => Promise<void>) => Promise<void>;
    /** Further arguments of `cfha status`. */
    statusArguments?: readonly string[];
  }>;

export function buildRegionCase(one: RegionRemedyCase): RegionCase {
  const { prepare, within } = one;
  return {
    level: 'full',
    ends: (prepare ?? within) === undefined ? 'as it began' : 'otherwise',
    ...one,
    play: async (plain) => {
      const stage = (await prepare?.(plain)) ?? plain;
      await (within === undefined
        ? playOnRegion(stage, one)
        : within(stage, (prepared) => playOnRegion(prepared, one)));
    },
  };
}

async function playOnRegion(stage: Stage, one: RegionRemedyCase): Promise<void> {
  const primary = primaryOf(await untilHealthy(stage, 120));
  expect(primary !== undefined, 'the region has no primary');
  const statusCall = ['cfha', 'status', ...(one.statusArguments ?? [])];
  await playRemedy({ stage, primary, standby: stage.otherThan(primary), statusCall, clientHosts: vipAddress }, one);
}
