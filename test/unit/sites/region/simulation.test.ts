import { describe, expect, it } from '@jest/globals';
import { combineSiteAnswers } from '../../../../sites/lease/majority.ts';
import { rules, type Rules } from './simulated-hosts.ts';
import { playRegions, type RegionEnd } from './simulated-regions.ts';

const histories = 60;
const seeds = Array.from({ length: histories }, (_, index) => index + 1);
const listFailures = (ends: readonly RegionEnd[]) =>
  ends.filter(({ violation, served }) => violation !== undefined || !served);
const sum = (ends: readonly RegionEnd[], key: keyof RegionEnd['tally']) =>
  ends.reduce((all, { tally }) => all + tally[key], 0);

describe('a pair with regions', () => {
  it('never has two open gates, and serves after the faults', () => {
    const ends = seeds.map((seed) => playRegions(seed));
    expect(listFailures(ends)).toEqual([]);
    for (const key of ['sitePromotions', 'localPromotions', 'rejoins'] as const)
      expect(sum(ends, key)).toBeGreaterThan(histories / 3);
    expect(sum(ends, 'switchovers')).toBeGreaterThan(0);
  });

  it('does not move the site when only the region fails over', () => {
    const ends = seeds.map((seed) => playRegions(seed, { local: true }));
    expect(listFailures(ends)).toEqual([]);
    expect(sum(ends, 'localPromotions')).toBeGreaterThan(histories);
  });

  // 184, 261: the promoted node's voter has missed the takeover. 280: a switchover has left the region disabled. 3768,
  // 8064, 28376: both sites are standbys, and neither has proof that its data are the latest. 52449: as those, with a
  // node that was promoted by hand. 69157: a primary without an epoch, and witnesses that disagree. 99133: cancelled
  // requests of both sites must not prolong a lease.
  // 55207, 82452: as 69157, and a node of the following region is on a later timeline.
  it.each([184, 261, 280, 3768, 8064, 28376, 52449, 55207, 69157, 82452, 99133])(
    'serves after the rare faults of seed %d',
    (seed) => {
      expect(listFailures([playRegions(seed)])).toEqual([]);
    },
  );
});

it('finds two open gates if one node’s voter can renew the other site’s lease', () => {
  const used: Rules = {
    ...rules,
    combineSiteAnswers: (answers) => answers.find((one) => one?.granted) ?? combineSiteAnswers(answers),
  };
  let found: string | undefined;
  for (let seed = 1; seed < 1000 && found === undefined; seed++) found = playRegions(seed, { used }).violation;
  expect(found).toContain('both gates are open');
});
