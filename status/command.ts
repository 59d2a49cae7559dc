// cfha status, on a node.
import { OperationalError } from '../lib/host/processes/exec.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import type { Output } from '../lib/host/terminal.ts';
import { readFollowerRecord } from '../lib/node/follower/record.ts';
import { askForFenceTest } from './collect/fencing/test-files.ts';
import { describeOwnUnfinished } from './collect/work.ts';
import { formatMoveStatus, readMoveStatus } from './move.ts';
import { readRegionState } from './read.ts';
import { formatStatus } from './present/status-text.ts';
import { StoppedRegionError } from './collect/cib-query.ts';

type StatusOptions = { readonly resource: string | undefined; readonly json: boolean; readonly verbose?: boolean };

/** Returns a `StatusExitCode`, or 1 if the cluster does not answer. */
export async function statusCommand({ resource, json, verbose }: StatusOptions, { out, err }: Output): Promise<number> {
  askForFenceTest();
  try {
    const { status } = await readRegionState(resource, createSpawnExec(), 'all nodes');
    out(json ? `${JSON.stringify(status)}\n` : formatStatus(status, { verbose }));
    return status.code;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    const follower = readFollowerRecord();
    if (follower !== undefined) {
      const status = await readMoveStatus(follower, createSpawnExec());
      out(json ? `${JSON.stringify(status)}\n` : formatMoveStatus(follower.region, status));
      return status.code;
    }
    const unfinished = error instanceof StoppedRegionError ? undefined : describeOwnUnfinished();
    err(`cfha: ${[error.message, unfinished ?? []].flat().join('. ')}\n`);
    return 1;
  }
}
