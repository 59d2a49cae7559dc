// How long a client cannot write while it moves into a region by cfha cutover, with a small and a large database.
import { rounded, type Report } from '../../harness/figures.ts';
import { expectCfha, limitSlots, moveWhileWriting, withOldServer } from '../../harness/move/old-server.ts';
import { begin, type Stage } from '../../harness/region/stage.ts';

const mostSeconds = 10;
/** The size of one unit of pgbench's scale. */
const gigabytesPerScale = 0.0146;

async function measureDowntime(plain: Stage, gigabytes: number): Promise<number> {
  await begin(plain, 'bare');
  return withOldServer(plain, async (old) => {
    await limitSlots(old);
    await old.run(
      'pgbench',
      '--initialize',
      '--init-steps=dtGp',
      `--scale=${Math.ceil(gigabytes / gigabytesPerScale)}`,
    );
    await expectCfha(old.stage, 0, 'bootstrap');
    return moveWhileWriting(old, () => expectCfha(old.stage, 0, 'cutover', '--yes'));
  });
}

export async function benchMove(stage: Stage, sizes: readonly number[]): Promise<Report> {
  const seconds: number[] = [];
  for (const gigabytes of sizes) seconds.push(await measureDowntime(stage, gigabytes));
  const spread = Math.max(...seconds) / Math.min(...seconds);
  const downtimes = seconds.map((ours, at) => ({
    name: `downtime with ${sizes[at] ?? NaN} GB`,
    unit: 's',
    ours: rounded(ours, 1),
    n: 1,
    goal: `at most ${mostSeconds} s`,
    met: ours <= mostSeconds,
  }));
  const ratio = { name: 'longest / shortest', unit: '', ours: rounded(spread, 2), n: 1 };
  return { bench: 'move', figures: [...downtimes, { ...ratio, goal: 'at most 4/3', met: spread <= 4 / 3 }] };
}
