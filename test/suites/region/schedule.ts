// Switchovers at a scheduled time: one takes place, one is cancelled.
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** Schedules a switchover by the clock of the node, and returns the line of `cfha status` about its result. */
async function resultOf(stage: Stage, node: string): Promise<string> {
  // 20 s: the command itself takes seconds on a busy machine.
  const at = await stage.must(node, ['date', '-u', '-d', '+20 seconds', '+%F %T UTC']);
  await stage.must(node, ['cfha', 'switchover', '--at', at.trim(), '--yes']);
  const line = async (): Promise<string> =>
    (await stage.on(node, ['cfha', 'status'])).stdout
      .split('\n')
      .find((one) => one.startsWith('Scheduled switchover:')) ?? '';
  expect((await line()) !== '', 'cfha status does not show the schedule');
  return waitUntil(
    'the result of the scheduled switchover',
    async () => {
      const found = await line();
      return /: (done|failed|cancelled): /.test(found) ? found : undefined;
    },
    240,
  );
}

const takesPlace: RegionCase = {
  name: 'a scheduled switchover takes place at its time',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const { promoted } = await untilHealthy(stage, 180);
    const [primary = ''] = promoted;
    const standby = stage.otherThan(primary);
    const result = await resultOf(stage, standby);
    expect(result.includes(`: done: ${standby} is the primary`), result);
    expect((await untilHealthy(stage, 180)).promoted[0] === standby, `${standby} is not the primary`);
  },
};

const cancelled: RegionCase = {
  name: 'a scheduled switchover is cancelled, because the standby does not stream at that time',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const { promoted } = await untilHealthy(stage, 180);
    const [primary = ''] = promoted;
    const standby = stage.otherThan(primary);
    await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
    const result = await resultOf(stage, primary);
    expect(result.includes(`: cancelled: ${standby} is in standby`), result);
    expect((await stage.look())?.promoted[0] === primary, 'the primary has changed');
    await stage.must(primary, ['cfha', 'unstandby', standby, '--yes'], { timeoutMs: 200_000 });
  },
};

export const scheduledScenarios: readonly RegionCase[] = [takesPlace, cancelled];
