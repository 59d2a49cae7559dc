// The same partition with ClusterLabs' agent in sync mode, for comparison: it loses acknowledged rows.
import type { Pair, Row } from '../../harness/endings/ending.ts';
import { beginByHand, shell } from '../../harness/migration/by-hand.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { partitionWithLateFencing, countRowsMeanwhile } from './apart.ts';

/** The value of cfha bootstrap. PostgreSQL's default is one minute. */
const timeout = `printf "wal_sender_timeout = '15s'\\n" >>/var/lib/postgresql/15/main/postgresql.conf
  runuser -u postgres -- env -C / psql -XAtqc 'select pg_reload_conf()' >/dev/null`;

export const upstreamName = 'ocf:heartbeat:pgsql: the servers are partitioned, and the standby fences the primary late';

/** Fails if no row is lost: then the comparison shows no difference. */
export async function playUpstream(stage: Stage): Promise<Row> {
  await beginByHand(stage, 'sync');
  const primary = primaryOf(await untilHealthy(stage, 90)) ?? '';
  const pair: Pair = { primary, standby: stage.otherThan(primary) };
  for (const node of stage.nodes) await shell(stage, node, timeout);
  const client = stage.client(900);
  try {
    await untilMoreRows(stage, primary, 50);
    await partitionWithLateFencing(stage, pair, async () => {
      stage.say(`${await countRowsMeanwhile(stage, primary)} rows without the standby`);
    });
    await untilMoreRows(stage, pair.standby, 50);
    const report = await client.stop();
    const wrong = report.missing > 0 ? [] : ['ClusterLabs’ agent has lost nothing'];
    return { name: upstreamName, client: report, streamingAfter: undefined, byItself: false, needed: '', wrong };
  } finally {
    await client.stop().catch(() => undefined);
  }
}
