// The discarded commits that no administrator has confirmed, as `cfha status --json` has them. Pure.
import { describeDiscardedWal } from '../../lib/loss/rules.ts';
import type { WorkFacts } from '../facts/topics/changes.ts';
import { readApplication } from '../judge/servers/application.ts';
import type { Servers } from '../judge/servers/members.ts';
import type { ReportedLoss } from './status-object.ts';

export function listLossesJson(facts: Servers & { readonly work?: WorkFacts | undefined }): ReportedLoss[] {
  const isLax = readApplication(facts)?.lax.some(({ name }) => name === 'synchronous_commit') === true;
  return (facts.work?.losses ?? [])
    .filter(({ isAcknowledged }) => isAcknowledged || isLax)
    .map((loss) => ({
      node: loss.node,
      commits: loss.commits,
      complete: loss.isComplete,
      first_commit: loss.first ?? null,
      last_commit: loss.last ?? null,
      folder: loss.folder,
      says: describeDiscardedWal(loss),
    }));
}

/** `node`: where to confirm, if not every node has the loss in its record. */
export function adviseOnLoss(node?: string): string {
  return `check what the discarded commits have changed, then${node === undefined ? '' : ` on ${node}`}: cfha confirm-loss`;
}
