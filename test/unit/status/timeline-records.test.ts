import { describe, expect, it } from '@jest/globals';
import { parsePrimaryTimeline, findStalePromotions } from '../../../status/judge/cluster/timeline-records.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';

const system = '7714121712478175704';

function aView(records: Readonly<Record<string, string>>, promoted = 'db1'): View {
  const nodes = Object.entries(records).map(([name, record]) => ({
    name,
    role: name === promoted ? 'Promoted' : undefined,
    attributes: record === '' ? {} : { 'postgresql-timeline': record },
  }));
  return { resource: 'postgresql', nodes } as unknown as View;
}

describe('the records of promotions', () => {
  it('of earlier timelines, and the primary’s own, speak against nothing', () => {
    const view = aView({ db1: `0000000A-${system}`, db2: `00000009-${system}`, db3: '' });
    expect(findStalePromotions(view, { timeline: 10, system })).toEqual([]);
    expect(findStalePromotions(view)).toEqual([]);
  });

  it('of a later timeline are reported with the command, of the primary’s own node too', () => {
    const view = aView({ db1: `00000007-${system}`, old1: `0000000A-${system}` });
    expect(findStalePromotions(view, { timeline: 3, system })).toEqual([
      {
        says: `the promotion record of db1 has timeline 7 of system ${system}, but the primary, db1, is on timeline 3 of system ${system}`,
        todo: 'crm_attribute --node=db1 --name=postgresql-timeline --lifetime=forever --delete',
      },
      {
        says: `the promotion record of old1 has timeline 10 of system ${system}, but the primary, db1, is on timeline 3 of system ${system}`,
        todo: 'crm_attribute --node=old1 --name=postgresql-timeline --lifetime=forever --delete',
      },
    ]);
    expect(findStalePromotions(view).map(({ todo }) => todo)).toEqual([expect.stringContaining('--node=old1 ')]);
  });

  it('of another system are reported', () => {
    const view = aView({ db1: `00000003-${system}`, db2: '00000001-7301234567890123456' });
    expect(findStalePromotions(view)).toHaveLength(1);
  });

  it('are not judged without a primary, or where nothing is known of it', () => {
    expect(findStalePromotions(aView({ db1: `00000007-${system}` }, 'none'), { timeline: 1, system })).toEqual([]);
    expect(findStalePromotions(aView({ db1: 'garbage', db2: `00000007-${system}` }))).toEqual([]);
  });

  it('are compared with a primary’s server alone', () => {
    expect(parsePrimaryTimeline({ timeline: 3, system })).toEqual({ timeline: 3, system });
    for (const none of [undefined, {}, { timeline: '3', system }]) expect(parsePrimaryTimeline(none)).toBeUndefined();
  });
});
