// The primary loses its power while the service of maintenance rebuilds an index.
import { bloatSql, invalidSql } from '../../harness/postgres/bloat.ts';
import { applyRegionFile, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { untilHealthy } from '../../harness/region/stage.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import type { Outcome } from '../../harness/testbed/testbed.ts';
import { untilFits, waitUntil } from '../../harness/waiting.ts';

export const plugCase: RegionCase = {
  level: 'full',
  from: 'bootstrapped',
  name: 'plug: the new primary drops the invalid index of a rebuild, and repeats the rebuild',
  play: async (plain) => {
    const stage = await applyRegionFile(
      plain,
      `${plain.region.text}maintenance: { tables: [queue], interval: 10, max_commit_ms: 5000 }\n`,
    );
    const primary = await untilPrimary(stage);
    const standby = stage.otherThan(primary);
    const until = (state: string, sql: string) =>
      waitUntil(state, async () => (await sqlOn(stage, standby, `select ${sql}`)) === 't', 300);
    await sqlOn(
      stage,
      primary,
      `begin; ${bloatSql}; commit; select pg_sleep(1.5); begin; analyze queue; select setval('brake', 2); commit`,
    );
    await until('a rebuild runs', `(${invalidSql}) is not null`);
    const beganMs = performance.now();
    await stage.testbed.power('off', primary);
    await waitForPrimary(stage, standby);
    await sqlOn(stage, standby, "select setval('brake', 1)");
    await until('no index is invalid', `(${invalidSql}) is null`);
    stage.say(
      `     no invalid index ${((performance.now() - beganMs) / 1000).toFixed(0)} s after the plug (goal 60 s)`,
    );
    await untilHealthy(stage, 180);
    // The task may have caused the crash, so only an administrator repeats it.
    const readStatus = () => stage.on(standby, ['cfha', 'status']);
    const findAdvice = ({ stdout }: Outcome) => /; then (.*cfha maintain-tables[^,\n]*)/.exec(stdout)?.[1];
    const status = await untilFits('the status advises a retry', readStatus, (one) => findAdvice(one) !== undefined);
    await shell(stage, standby, findAdvice(status) ?? '');
    await until('the index is rebuilt', "pg_indexes_size('queue') < 100000");
  },
};
