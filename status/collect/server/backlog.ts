// Measures the replay backlog of the standby on this node, and the rate of its replay.
import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionContext } from '../../../agent/context.ts';
import { readOwnPidFile } from '../../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../../agent/look/local-connection.ts';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findProcess, readProcessState } from '../../../lib/host/processes/processes.ts';
import { readOptionalLsn, requireRow } from '../../../lib/postgres/client/row.ts';
import type { Row } from '../../../lib/postgres/client/session.ts';
import type { HealthState } from '../../../lib/postgres/server/health-state.ts';
import { waitsForSessionSql } from '../../../lib/postgres/server/replay-conflicts.ts';
import { walPageBytes } from '../../../lib/postgres/wal/lsn.ts';
import { queryRows, type LocalTarget } from './service-access.ts';
import {
  addReplaySample,
  judgeBacklog,
  smallBacklog,
  type Backlog,
  type BacklogFacts,
  type ReplaySample,
} from '../../judge/nodes/backlog.ts';

/**
 * PostgreSQL names the blocking session only for a lock. For a snapshot or a buffer, the oldest transaction is taken.
 */
const replaySql = `select pg_last_wal_receive_lsn()::text as received, pg_last_wal_replay_lsn()::text as replayed, pid,
 wait_event = 'RecoveryWalStream' as idle, ${waitsForSessionSql} as blocked,
 case when ${waitsForSessionSql} then coalesce((pg_blocking_pids(pid))[1], (select pid from pg_stat_get_activity(null)
  where backend_type = 'client backend' and pid <> pg_backend_pid() and xact_start is not null order by xact_start limit 1)) end as blocker
 from (select) one left join pg_stat_get_activity(null) on backend_type = 'startup'`;

async function takeSample(target: LocalTarget): Promise<ReplaySample> {
  const row = requireRow((await queryRows(target, [replaySql]))[0]?.[0]);
  const received = readOptionalLsn(row, 'received');
  const replayed = readOptionalLsn(row, 'replayed');
  if (received === undefined || replayed === undefined)
    throw new OperationalError('it has not streamed since its start');
  // WAL that ends at a page boundary may end with half a record, which is no backlog.
  const awaitsRest = row['idle'] === true && received % walPageBytes === 0n;
  const blocker = typeof row['blocker'] === 'number' ? row['blocker'] : undefined;
  return {
    atMs: monotonicMs(),
    received: awaitsRest ? replayed : received,
    replayed,
    hindrance: findHindrance(row),
    blocker,
  };
}

function findHindrance({ pid, blocked }: Row): ReplaySample['hindrance'] {
  const startup = findProcess(Number(pid));
  if (startup !== undefined && readProcessState(startup) === 'T') return 'stopped';
  return blocked === true ? 'blocked' : undefined;
}

const secondSampleMs = 500;

/** Returns a function that measures the backlog. A new large backlog gets a second sample at once. */
export function createBacklogMeter(): (target: LocalTarget) => Promise<Backlog> {
  let samples: readonly ReplaySample[] = [];
  return async (target) => {
    const now = await takeSample(target);
    const isStillBlocked = now.blocker !== undefined && samples.at(-1)?.replayed === now.replayed;
    samples = addReplaySample(samples, now);
    const backlog = judgeBacklog(samples[0] ?? now, now);
    if (isStillBlocked && (backlog.replay === 'in time' || backlog.replay === 'blocked'))
      return { ...backlog, blocker: now.blocker };
    if (backlog.replay !== 'unmeasured') return backlog;
    await sleep(secondSampleMs);
    return judgeBacklog(now, await takeSample(target));
  };
}

/** Measures for `cfha status`, if it has found a large backlog on its own node. */
export async function measureOwnBacklog(
  context: ActionContext,
  state: HealthState | undefined,
): Promise<BacklogFacts['backlogs']> {
  const bytes = state?.inRecovery === true ? (state.lagBytes ?? 0) : 0;
  if (bytes < smallBacklog.bytes) return undefined;
  const target = buildAgentConnectionTarget(context, readOwnPidFile(context));
  try {
    return { [context.call.node]: await createBacklogMeter()(target) };
  } catch (error) {
    if (error instanceof OperationalError) return { [context.call.node]: { replay: 'unmeasured', bytes } };
    throw error;
  }
}
