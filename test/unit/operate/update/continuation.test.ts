// A procedure refuses before its first harm what it can know by then, also when it is continued, and no refusal leaves
// the region stopped.
import { describe, expect, it } from '@jest/globals';
import { restoreTo } from '../../../../backup/restore-region/steps.ts';
import { UndoneError } from '../../../../operate/update/procedure.ts';
import { PretendRegion } from './pretend-region.ts';

const banOf = (node: string): string =>
  `<rsc_location id="cli-ban" rsc="postgresql-clone" node="${node}" role="Promoted" score="-INFINITY"/>`;

/** Lets `change` happen at the first event that starts with `name`. A text that it returns fails that command. */
function at(region: PretendRegion, name: string, change: (region: PretendRegion) => unknown): void {
  region.onEvent = (event) => {
    if (!event.startsWith(name)) return undefined;
    region.onEvent = () => undefined;
    const result = change(region);
    return result instanceof Error ? result.message : undefined;
  };
}

const fail = (): Error => new Error('it breaks');

describe('a major upgrade', () => {
  const obstacles: readonly (readonly [string, (region: PretendRegion) => unknown])[] = [
    ['refuses prepared transactions', (region) => (region.prepared = "'late' in shop")],
    ['the replay is paused on db2', (region) => (region.isReplayPaused = true)],
    ['would keep db2 from becoming the primary', (region) => (region.constraints = banOf('db2'))],
    ['is unmanaged', (region) => (region.meta = { 'is-managed': 'false' })],
  ];

  it.each(obstacles)('is refused by its plan: %s', async (says, arise) => {
    const [fresh, continued] = [new PretendRegion(17), new PretendRegion(17)];
    await continued.run({}, 'dry-run');
    for (const region of [fresh, continued]) {
      arise(region);
      await expect(region.plan()).rejects.toThrow(says);
    }
  });

  it.each([...obstacles, ['a node was promoted', (region: PretendRegion) => region.promote('db1')] as const])(
    'does not stop the region if this arises during the dry run: %s',
    async (says, arise) => {
      const region = new PretendRegion(17);
      at(region, 'dry run', arise);
      await expect(region.run({})).rejects.toThrow(says);
      expect(region.events).toEqual(['dry run db2']);
    },
  );

  it.each(['db1', 'db2'])('starts over after a failed dry run and a promotion of %s', async (primary) => {
    const region = new PretendRegion(17);
    at(region, 'dry run', fail);
    await expect(region.run({ settings: { work_mem: 'a=b' } })).rejects.toThrow('it breaks');
    region.promote(primary);
    expect((await region.plan()).procedure.settings).toEqual(['work_mem=a=b']);
    expect((await region.plan({ settings: { jit: 'off' } })).procedure.settings).toEqual(['jit=off']);
    await region.run({}, 'upgrade');
    const standby = primary === 'db1' ? 'db2' : 'db1';
    expect(region.events.slice(1)).toEqual([`dry run ${standby}`, 'stop', `upgrade ${standby}`]);
  });

  it('repeats a dry run that has passed, unless it has stopped the region', async () => {
    const region = new PretendRegion(17);
    for (const last of ['dry-run', 'stop-region', 'upgrade']) await region.run({}, last);
    expect(region.events).toEqual(['dry run db2', 'dry run db2', 'stop', 'upgrade db2']);
  });

  it('does not continue as a rolling update', async () => {
    const [raised, lowered] = [new PretendRegion(17), new PretendRegion(15)];
    await raised.run({}, 'dry-run');
    lowered.record = raised.record;
    await expect(lowered.plan()).rejects.toThrow(
      'a major upgrade is unfinished. Continue it with cfha upgrade-postgres',
    );
  });

  it.each<(typeof obstacles)[number]>([
    ['refuses prepared transactions', (region) => (region.prepared = '0000031A')],
    ['has not replayed all WAL', (region) => (region.hasAllWal = false)],
    ['a node was promoted', (region) => region.promote('db2')],
  ])('starts the region again if this arises during the stop: %s', async (says, arise) => {
    const region = new PretendRegion(17);
    at(region, 'stop', arise);
    const ended = region.run({});
    await expect(ended).rejects.toThrow(says);
    await expect(ended).rejects.toBeInstanceOf(UndoneError);
    expect(region.events).toEqual(['dry run db2', 'stop', 'start']);
    Object.assign(region, { prepared: '', hasAllWal: true });
    await region.run({}, 'upgrade');
    expect(region.events.at(-1)).toMatch(/^upgrade/);
  });

  it('is not stopped by the file of a prepared transaction that has long ended', async () => {
    const region = Object.assign(new PretendRegion(17), { staleFiles: '00000000000162AB\n' });
    await region.run({}, 'upgrade');
    expect(region.events).toEqual(['dry run db2', 'stop', 'upgrade db2']);
  });

  it('starts a region that an earlier release has stopped after a promotion', async () => {
    const region = new PretendRegion(17);
    await region.run({}, 'stop-region');
    region.promote('db2');
    await expect(region.run({})).rejects.toBeInstanceOf(UndoneError);
    expect(region.isDisabled).toBe(false);
  });

  it('returns to the former data, as its plan says, if pg_upgrade fails', async () => {
    const region = new PretendRegion(17);
    expect((await region.plan()).losses.join()).toContain('If pg_upgrade fails');
    at(region, 'upgrade', fail);
    await expect(region.run({})).rejects.toBeInstanceOf(UndoneError);
    expect(region).toMatchObject({ isDisabled: false, primary: 'db1', record: '' });
  });

  it.each([
    ['db1 no longer has the latest data', (region: PretendRegion) => region.promote('db2')],
    ['would keep db1 from becoming', (region: PretendRegion) => (region.constraints = banOf('db1'))],
  ])('checks again before a continued --back stops the region: %s', async (says, arise) => {
    const region = new PretendRegion(17);
    await region.run({}, 'last-check');
    region.isDisabled = false;
    at(region, 'stop', fail);
    await expect(region.run({ back: true })).rejects.toThrow('it breaks');
    arise(region);
    await expect(region.plan({ back: true })).rejects.toThrow(says);
  });
});

describe('a restore', () => {
  const [toName, toLatest] = [{ restore: restoreTo(['--to=noon']) }, { restore: restoreTo(['--to=latest']) }];

  it.each([
    ['keeps its copy', toName, undefined, []],
    ['gets the later commits for --to latest', toLatest, undefined, ['restore db1']],
    ['restores again after a restart', toName, 'db1', ['restore db1']],
    ['restores on the new primary', toName, 'db2', ['restore db2']],
  ])('that is continued %s', async (_, request, promoted, events) => {
    const region = new PretendRegion();
    await region.run(request, 'restore');
    if (promoted !== undefined) region.promote(promoted);
    await region.run(request, 'swap');
    expect(region.events.slice(1)).toEqual([...events, 'stop']);
    expect([...region.copies]).toEqual([[region.primary, region.timeline + 1]]);
  });

  it('refuses a used timeline before the stop', async () => {
    const region = new PretendRegion();
    region.copies.set = (node) => Map.prototype.set.call(region.copies, node, region.timeline) as Map<string, number>;
    await expect(region.run(toName)).rejects.toThrow('has already used the timeline');
    expect(region.events).toEqual(['restore db1']);
  });

  it.each([false, true])('that fails after the stop leaves the region as it was (disabled: %s)', async (isDisabled) => {
    const region = Object.assign(new PretendRegion(), { isDisabled });
    at(region, 'stop', () => region.promote('db2'));
    await expect(region.run(toName)).rejects.toThrow('a node was promoted');
    expect(region.isDisabled).toBe(isDisabled);
  });
});

describe('a rolling update', () => {
  const request = { command: 'install-packages' };

  it('stops no standby if the switchover would be refused', async () => {
    const region = Object.assign(new PretendRegion(), { constraints: banOf('db2') });
    await expect(region.plan(request)).rejects.toThrow(/needs a switchover.*constraints would interfere/);
  });

  it('starts over with the present roles if its first step has failed', async () => {
    const region = new PretendRegion();
    at(region, 'standby', fail);
    await expect(region.run(request)).rejects.toThrow('it breaks');
    region.promote('db2');
    await region.run(request, 'switchover:db1');
    expect(region.events.slice(1)).toEqual(['standby db1', 'command db1', 'unstandby db1', 'switchover db1']);
  });

  it('runs the command on no node that is back in service', async () => {
    const region = new PretendRegion();
    await region.run(request, 'stop-cluster:db2');
    region.out.clear();
    region.promote('db2');
    await expect(region.plan(request)).rejects.toThrow('db1 must be the primary');
    region.promote('db1');
    await region.run(request, 'command:db2');
    expect(region.events).toEqual(['standby db2', 'standby db2', 'command db2']);
  });
});
