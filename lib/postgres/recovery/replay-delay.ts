// The settings of a reader with a replay delay, and the query for their effect. Pure.
// A standby starts a WAL receiver only when it has replayed all WAL of pg_wal and of the archive
// (WaitForWALToBecomeAvailable). So a healthy delayed reader often does not stream.
import { readList, type Row } from '../client/row.ts';

/**
 * A custom setting with the seconds of the intended delay, to tell that delay from one that was configured by mistake.
 */
const intendedSetting = 'cfha.replay_delay';

/**
 * Returns no settings without a delay. With hot_standby_feedback, the primary would keep its dead rows for the whole
 * delay.
 */
export function listReplayDelaySettings(seconds: number): readonly (readonly [name: string, value: string])[] {
  if (seconds === 0) return [];
  return [
    [intendedSetting, `${seconds}`],
    ['recovery_min_apply_delay', `${seconds}s`],
    ['hot_standby_feedback', 'off'],
  ];
}

export type ReplayDelay = {
  readonly seconds: number;
  /**
   * `waiting`: the replay is on time, and waits until the next commit is due. `free`: the delay holds nothing back,
   * because the server has no further commit or is late. `overridden`: recovery_min_apply_delay has another value.
   */
  readonly state: 'waiting' | 'free' | 'overridden';
};

/**
 * How long after a commit was due the replay still counts as on time. That covers the work between two waits, and a new
 * connection.
 */
const graceSeconds = 30;

/** The column that `readReplayDelay` reads. */
export const replayDelayColumn = `case when pg_is_in_recovery() and current_setting('${intendedSetting}', true) ~ '^[0-9]{1,6}$' then
 (select json_build_array(seconds::int, case when current_setting('recovery_min_apply_delay')::interval <> seconds::interval then 'overridden'
 when clock_timestamp() - pg_last_xact_replay_timestamp() < seconds::interval + interval '${graceSeconds} s'
 or exists (select from pg_stat_get_activity(null) where wait_event = 'RecoveryApplyDelay') then 'waiting' else 'free' end)::text
 from current_setting('${intendedSetting}', true) seconds) end as replay_delay`;

export function readReplayDelay(row: Row): { readonly replayDelay?: ReplayDelay } {
  if ((row['replay_delay'] ?? null) === null) return {};
  const [seconds, state] = readList(row, 'replay_delay');
  return {
    replayDelay: { seconds: Number(seconds), state: state === 'waiting' || state === 'free' ? state : 'overridden' },
  };
}
