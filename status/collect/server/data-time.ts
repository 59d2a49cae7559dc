// Measures the time of the data on the delayed reader of this node.
import { requireRow } from '../../../lib/postgres/client/row.ts';
import { readReplayDelay, replayDelayColumn } from '../../../lib/postgres/recovery/replay-delay.ts';
import type { DataTime } from '../../facts/topics/data-time.ts';
import { queryRows, type LocalTarget } from './service-access.ts';

/** Until the first commit is replayed, the data are those of the checkpoint from which the server has started. */
const dataTimeSql = `select extract(epoch from at)::float8 as at, extract(epoch from clock_timestamp() - at)::float8 as age,
 pg_is_wal_replay_paused() as paused, ${replayDelayColumn}
 from coalesce(pg_last_xact_replay_timestamp(), (pg_control_checkpoint()).checkpoint_time) at`;

export async function measureDataTime(target: LocalTarget): Promise<DataTime> {
  const row = requireRow((await queryRows(target, [dataTimeSql]))[0]?.[0]);
  const { replayDelay } = readReplayDelay(row);
  // After a clone, or with a longer delay than before, the data are newer than the delay says.
  const keepsDelay =
    replayDelay?.state === 'waiting' && row['paused'] === false && Number(row['age']) + 1 >= replayDelay.seconds;
  return keepsDelay ? { behindSeconds: replayDelay.seconds } : { atSeconds: Math.floor(Number(row['at'])) };
}
