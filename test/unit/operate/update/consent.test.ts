// A plan names what its confirmation gives up, and refuses what the administrator cannot have meant.
import { describe, expect, it } from '@jest/globals';
import { restoreTo } from '../../../../backup/restore-region/steps.ts';
import { PretendRegion } from './pretend-region.ts';

const [rolling, major] = [15, 17];

async function aRegionAfter(version: number, last: string): Promise<PretendRegion> {
  const region = new PretendRegion(version);
  await region.run({}, last);
  return region;
}

describe('the losses in a plan', () => {
  it('of --back are all later commits, once the data may have changed', async () => {
    const { losses, procedure } = await (await aRegionAfter(major, 'last-check')).plan({ back: true });
    expect(losses).toEqual([`The region loses all commits since the major upgrade of ${procedure.stamp}.`]);
  });

  it('of --back are none before that, and a ban of the primary is no obstacle', async () => {
    const region = await aRegionAfter(major, 'stop-region');
    region.constraints = '<rsc_location id="ban" rsc="postgresql-clone" node="db1" score="-INFINITY"/>';
    expect((await region.plan({ back: true })).losses).toEqual([]);
  });

  it('of a rolling update with --back are that nothing is undone', async () => {
    const plan = await (await aRegionAfter(rolling, 'standby:db2')).plan({ back: true });
    expect(plan).toMatchObject({ steps: [], losses: [expect.stringContaining('the nodes stay as they are')] });
  });

  it('include the unlogged tables, whose loss needs a consent only at the start', async () => {
    const fresh = await new PretendRegion(major).plan();
    const stopped = await (await aRegionAfter(major, 'stop-region')).plan();
    expect(fresh.losses).toContainEqual(expect.stringMatching(/^Warning: .*unlogged/i));
    expect([fresh.loses, stopped.loses]).toEqual([true, false]);
  });

  it('of a restore include its own, also when it starts over', async () => {
    const restore = { ...restoreTo(['--to=noon']), describeLosses: () => Promise.resolve(['the afternoon']) };
    const region = new PretendRegion();
    await region.run({ restore }, 'restore');
    const { losses, next } = await region.plan({ restore });
    expect(losses.slice(0, 2)).toEqual([expect.stringContaining('Its restored copy is replaced'), 'the afternoon']);
    expect(next).toMatch(/^take a full backup and test/);
  });
});

describe('a plan is refused', () => {
  it.each([{ back: true }, { accept: true }])('for %j without a procedure, which would start one', async (request) => {
    await expect(new PretendRegion(major).plan(request)).rejects.toThrow('no update or restore is in');
  });

  it.each([
    [major, { isMajor: false }, 'For a major upgrade, run cfha upgrade-postgres'],
    [rolling, { isMajor: true }, 'already runs the version of its file'],
    [14, {}, 'cannot be downgraded'],
  ])('for version %d with %j: %s', async (version, request, says) => {
    await expect(new PretendRegion(version).plan(request)).rejects.toThrow(says);
  });

  it.each([
    ['does not record exactly one node', '"LATEST"', '"DISCONNECT"'],
    ['does not record exactly one node', '"STREAMING|ASYNC"', '"LATEST"'],
    ['each standby must stream', '"STREAMING|ASYNC"', '"DISCONNECT"'],
    ['allows no method', '"rewind"', '"off"'],
  ])('as the cluster %s, with %s as %s', async (says, healthy, faulty) => {
    const region = new PretendRegion(major);
    region.editCib = (cib) => cib.replace(healthy, faulty);
    await expect(region.plan()).rejects.toThrow(says);
  });

  it('if the cluster has got another node since the stop, which would keep its data', async () => {
    const region = await aRegionAfter(major, 'last-check');
    region.editCib = (cib) => cib.replace('</nodes>', '<node id="db3" uname="db3"/></nodes>');
    await expect(region.plan()).rejects.toThrow('the cluster has the nodes db1, db2, db3');
  });
});

it('a rolling update that died in its first step continues with the node that it has stopped', async () => {
  const region = new PretendRegion(rolling);
  region.onEvent = () => 'killed';
  await expect(region.run({})).rejects.toThrow('killed');
  region.out.add('db2');
  expect((await region.plan()).steps[0]?.id).toBe('standby:db2');
});
