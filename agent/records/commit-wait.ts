// Remembers whether this node's commits waited for a standby when it last served as the primary. Only then were the
// commits that a rejoin discards never acknowledged. rep_mode.conf cannot tell, because each stop and start resets it.
import { join } from 'node:path';
import { deleteFile, exists, makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import type { StepOutcome } from '../act/outcome.ts';
import type { AgentCall } from '../invocation.ts';

type RecordLocation = Pick<AgentCall, 'resource' | 'stateFolder'>;

const rootOwner = { uid: 0, gid: 0 };

const buildPath = ({ stateFolder, resource }: RecordLocation): string =>
  join(stateFolder, `${encodeURIComponent(resource)}.commits-wait`);

/** The record outlasts a switchover, and so a later change of the region's mode. */
export const haveCommitsWaited = (call: RecordLocation & Pick<AgentCall, 'parameters'>): boolean =>
  call.parameters.rep_mode === 'sync' && exists(buildPath(call));

/** Only reports depend on this record, so a failure stops no action. */
export function recordCommitWait(location: RecordLocation, waits: boolean): StepOutcome {
  try {
    if (!waits) deleteFile(buildPath(location));
    else if (!exists(buildPath(location))) {
      makeDirectory(location.stateFolder, { ...rootOwner, mode: 0o700 });
      replaceFile(buildPath(location), '', { ...rootOwner, mode: 0o600 });
    }
    return {};
  } catch (error) {
    return {
      remark: { code: 'STEP_FAILED', step: `update ${buildPath(location)}`, message: formatErrorMessage(error) },
    };
  }
}
