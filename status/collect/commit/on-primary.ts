// Makes the test commit of `cfha status`, on whichever node the command runs.
import type { ActionContext } from '../../../agent/context.ts';
import { readOwnPidFile } from '../../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../../agent/look/local-connection.ts';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { readTextIfSmall } from '../../../lib/host/files/bounded-read.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { limits } from '../../../lib/limits.ts';
import { findNode, findPrimaryNode, isPrimary, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import type { CommitResult } from '../../facts/commit.ts';
import { findPrimaryStall } from '../../judge/cluster/storage.ts';
import type { StorageReports } from '../../judge/cluster/storage-rules.ts';
import { createRefusalMemory } from '../server/refusals.ts';
import { buildPrimaryTarget } from './primary-target.ts';
import { testCommit } from './test-commit.ts';

const commitUnlessRefused = createRefusalMemory<CommitResult>(monotonicMs, {
  isRefused: ({ outcome }) => outcome === 'refused',
  maxPauseMs: 60_000,
});

const untested = (because: string): CommitResult => ({ outcome: 'untested', because });

export async function commitOnPrimary(
  view: View,
  context: ActionContext | undefined,
  reports: StorageReports,
): Promise<CommitResult> {
  const reason = findReasonNotToCommit(view, reports);
  if (reason !== undefined) return untested(reason);
  if (context === undefined) return untested('this node has no PostgreSQL');
  if (![0, context.user.uid].includes(getOwnIdentity().uid))
    return { outcome: 'untested', because: 'only root can log in as the agent does', todo: 'run cfha status as root' };
  return commitUnlessRefused({ key: 'commit', stamp: findPrimaryNode(view)?.name }, () =>
    commitFromNode(view, context),
  );
}

/**
 * A primary that is about to be replaced gets no commit, because a record that reaches no standby would make a rewind
 * necessary.
 */
function findReasonNotToCommit(view: View, reports: StorageReports): string | undefined {
  const primary = findPrimaryNode(view);
  if (primary === undefined || !isPrimary(view, primary)) return 'the cluster has no single working primary';
  if (primary.pendingOperation === 'demote') return `${primary.name} is being demoted`;
  if (!view.quorate) return 'this node has no quorum';
  return findPrimaryStall({ view, reports }) && 'the storage of the primary hangs';
}

async function commitFromNode(view: View, context: ActionContext): Promise<CommitResult> {
  if (findNode(view, context.call.node) !== findPrimaryNode(view)) return commitOverNetwork(context);
  return testCommit(buildAgentConnectionTarget(context, readOwnPidFile(context)));
}

/** Returns the login with which this node's standby reaches the primary. */
export function readPrimaryTarget(
  { call, user }: ActionContext,
  build = buildPrimaryTarget,
): Promise<ConnectionTarget> {
  const read = (file: string) =>
    Promise.resolve(asServiceUser(user, () => readTextIfSmall(file, limits.credentialFile.max)));
  return build(call.parameters, user, read);
}

async function commitOverNetwork(context: ActionContext): Promise<CommitResult> {
  try {
    return await testCommit(await readPrimaryTarget(context));
  } catch (error) {
    if (error instanceof OperationalError) return untested(error.message);
    throw error;
  }
}
