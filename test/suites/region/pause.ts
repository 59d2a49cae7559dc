// A pause of a region: nothing reacts while it lasts, and it ends without an administrator.
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { killPostmaster } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

async function primaryOf(stage: Stage): Promise<string> {
  return (await stage.look())?.promoted[0] ?? '';
}

const pause = (length: string): readonly string[] => ['cfha', 'pause', '--for', length, '--why', 'new switch', '--yes'];
const status = async (stage: Stage, node: string): Promise<string> => (await stage.on(node, ['cfha', 'status'])).stdout;

const rebooted: RegionCase = {
  name: 'a pause ends by itself, although the node that began it was restarted meanwhile',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const primary = await primaryOf(stage);
    const standby = stage.otherThan(primary);
    await stage.must(standby, pause('5m'));
    await stage.testbed.power('cycle', standby);
    await waitUntil(
      `${standby} is a member again`,
      async () => (await status(stage, standby)).includes(`root on ${standby}: new switch`),
      120,
    );
    const during = await status(stage, primary);
    expect(
      during.includes('Paused: ') && during.includes(`PostgreSQL does not run on ${standby}`),
      `the pause does not last:\n${during}`,
    );
    // A new end replaces the former one, so that the test does not wait for the rest.
    await stage.must(primary, pause('10s'));
    await untilHealthy(stage, 180);
    expect(!(await status(stage, primary)).includes('Paused: '), 'the region is still paused');
    expect((await primaryOf(stage)) === primary, 'another node is the primary');
  },
};

const killed: RegionCase = {
  name: 'the primary is killed in a pause: nothing reacts, cfha resume shows the failover beforehand',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const primary = await primaryOf(stage);
    const standby = stage.otherThan(primary);
    await stage.must(primary, pause('1h'));
    await killPostmaster(stage, primary);
    const told = await status(stage, standby);
    expect(
      told.includes(`no: ${primary} was the primary, and the server there does not answer`),
      `the status has stale records:\n${told}`,
    );
    const asked = await stage.on(standby, ['cfha', 'resume']);
    expect(
      asked.code === 2 && asked.stdout.includes(`promotes ${standby}`),
      `no failover is shown:\n${asked.stdout}${asked.stderr}`,
    );
    expect((await primaryOf(stage)) === primary, 'the cluster has reacted in the pause');
    await stage.must(standby, ['cfha', 'resume', '--yes'], { timeoutMs: 200_000 });
    expect((await primaryOf(stage)) === standby, `${standby} is not the primary`);
    await untilHealthy(stage, 180);
  },
};

export const pausedScenarios: readonly RegionCase[] = [rebooted, killed];
