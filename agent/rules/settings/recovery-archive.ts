// Restarts a server whose restore_command waits for a WAL archive that does not answer, so that neither a promotion nor
// a start is delayed. docs/decisions/0015.
import type { AgentCall } from '../../invocation.ts';
import { lookAgainAfter, waitOrFail, type Decision, type Rule } from '../../decision.ts';
import { describeServerFailure, type Snapshot } from '../../snapshot.ts';
import { buildSettingOverrides } from './overrides.ts';

type RestoreWait = Pick<Snapshot, 'restoringMs' | 'remainingMs' | 'recovery'>;

/**
 * How long restore_command may take for one file; usually it takes a second or two. A promotion has the lower limit,
 * because clients cannot write until it ends. A start waits longer, because it may need WAL that only the archive has.
 */
const maxRestoreMs = { promote: 5000, start: 10_000 } as const;

/**
 * Returns true if restore_command has been running for too long with one file. A start waits for the archive for at
 * least half of the action's time-out; the other half remains for a start without the archive.
 */
export function isArchiveUnresponsive(
  action: 'promote' | 'start',
  { restoringMs, remainingMs, recovery }: RestoreWait,
  call: AgentCall,
): boolean {
  const limit = Math.min(maxRestoreMs[action], call.timeoutMs / 4);
  // A slow archive that still delivers is not given up.
  if ((recovery?.idleMs ?? Infinity) < { promote: limit, start: call.timeoutMs / 2 }[action]) return false;
  return (
    restoringMs !== undefined && restoringMs >= limit && (action === 'promote' || remainingMs <= call.timeoutMs / 2)
  );
}

/**
 * Returns the decision to restart the server without restore_command; undefined if the archive answers. The server then
 * has only the WAL in pg_wal and the WAL that a primary sends. Recovery cannot cancel a running restore_command, but
 * the command ends when the server stops.
 */
export function restartWithoutArchive(
  action: 'promote' | 'start',
  snapshot: Snapshot,
  call: AgentCall,
): Decision | undefined {
  // Without standby.signal the command that the server waits for is recovery_end_command, not restore_command.
  const { restoringMs, standbySignal } = snapshot;
  if (restoringMs === undefined || !standbySignal || !isArchiveUnresponsive(action, snapshot, call)) return undefined;
  const fastSeconds = Math.min(call.parameters.stop_escalate_in_slave, call.timeoutMs / 4000);
  const seconds = Math.round(restoringMs / 1000);
  return {
    ...lookAgainAfter(
      { do: 'stop server', fastSeconds },
      { do: 'start server', withoutArchive: true, ...buildSettingOverrides({ snapshot, call }) },
    ),
    because: { code: 'ARCHIVE_SILENT', seconds },
  };
}

const awaitServerReady = waitOrFail((s) => ({
  code: 'SERVER_SILENT',
  state: s.postmaster?.status ?? 'not ready',
  message: describeServerFailure(s),
}));

/**
 * The rule for a start while the server is starting: waits for recovery, but not for an archive that does not answer.
 */
export const awaitStart: Rule = function awaitStart(snapshot, call) {
  return restartWithoutArchive('start', snapshot, call) ?? awaitServerReady(snapshot, call);
};
