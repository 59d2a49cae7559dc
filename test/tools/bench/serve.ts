// The cost of cfha serve on a primary, at 1000 requests a second, and its time for an answer while the server hangs.
import type { Figure, Report } from '../../harness/figures.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { data, shell, sql } from '../../harness/region/words.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { waitUntil } from '../../harness/waiting.ts';

const atMost = (name: string, [ours, unit]: readonly [number, string], limit: number): Figure => ({
  name,
  unit,
  ours: Number(ours.toFixed(2)),
  n: 1,
  goal: `at most ${limit}`,
  met: ours <= limit,
});

/** `seconds`: the duration of the load on each path. */
export async function benchServe(stage: Stage, seconds: number): Promise<Report> {
  installPackages({ hey: '/usr/bin/hey' });
  const node = primaryOf(await untilHealthy(stage, 60)) ?? '';
  const readNumber = async (script: string): Promise<number> => Number(await shell(stage, node, script));
  const readTicks = () =>
    readNumber(`awk '{ print $14 + $15 }' /proc/"$(systemctl show -p MainPID --value cfha-serve)"/stat`);
  const countLogLines = () => readNumber(`cat ${data}/log/* | grep -vc checkpoint`);
  // Ten connections that stay open, each with 100 requests a second.
  const load = (path: string, time: number) =>
    stage.must('admin', ['hey', '-z', `${time}s`, '-c', '10', '-q', '100', `http://${addressOf(node)}:8008${path}`]);
  await shell(stage, node, 'systemctl -q is-active cfha-serve || cfha serve --install --allow 10.0.0.0/8');
  await waitUntil('the endpoint answers', async () => (await load('/primary', 5)).includes('[200]'), 120);
  const logged = await countLogLines();
  const figures: Figure[] = [];
  for (const path of ['/primary', '/metrics']) {
    const ticks = await readTicks();
    const answers = Number(/\[200\]\s+(\d+)/.exec(await load(path, seconds))?.[1]);
    // A tick is 10 ms, so ticks for 1000 answers are percent of a core at 1000 answers a second.
    figures.push({
      ...atMost(
        `${path}: CPU at 1000 requests a second`,
        [(((await readTicks()) - ticks) * 1000) / answers, '% of a core'],
        20,
      ),
      n: answers,
    });
  }
  const sessions = Number(
    await sql(stage, node, "select count(*) from pg_stat_activity where application_name = 'cfha serve'"),
  );
  figures.push(
    atMost('sessions at PostgreSQL', [sessions, ''], 2),
    atMost('new lines in its log', [(await countLogLines()) - logged, ''], 0),
  );
  await shell(stage, node, 'pkill -STOP -x postgres');
  const frozen = await load('/metrics', 3).finally(() => shell(stage, node, 'pkill -CONT -x postgres'));
  figures.push(
    atMost('slowest answer while the server hangs', [Number(/Slowest:\s+([\d.]+)/.exec(frozen)?.[1]), 's'], 1),
  );
  return { bench: 'serve', figures };
}
