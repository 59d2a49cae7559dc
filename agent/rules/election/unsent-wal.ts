// Lets a promotion begin with the WAL that the last primary has written and not sent. No commit is then lost, and that
// node needs no rewind. docs/decisions/0072
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { defaultFetchSeconds, defaultRequiredFetchSeconds } from '../../../meta/wal/unsent.ts';
import type { RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import { isTurnedOffIn } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { listFileSources } from '../consumers/record.ts';
import { readAcceptedLoss } from './lag.ts';
import { hasAllPeerWal } from './wal-completeness.ts';

/**
 * In mode async that WAL has acknowledged commits, which a restart of the last primary would keep. Without a watcher
 * the agent promotes at once, as `pgsql` does.
 */
function isRequired(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  if (call.parameters.rep_mode !== 'async' || !listFileSources(context).includes(call.node)) return false;
  return readAcceptedLoss(snapshot, call) < 0 && !hasAllPeerWal(context);
}

/**
 * A primary that has published its `handover` has shut down cleanly, and so has sent everything. With
 * restart_on_promote, two histories can have one timeline.
 */
function findSource(context: RuleArguments): string | undefined {
  const { snapshot, call } = context;
  if (call.parameters.restart_on_promote || isTurnedOffIn(snapshot, 'fetch_unsent_wal')) return undefined;
  return listPeers(call).find(
    (node) =>
      (listFileSources(context).includes(node) || isRequired(context)) &&
      findNode(snapshot, node)?.online === true &&
      readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'LATEST' &&
      readAttribute(snapshot, call, { node, key: 'handover' }) === undefined,
  );
}

/**
 * The step must precede the records of the promotion. They end the source's `LATEST`, so the step is taken once.
 * Without `received`, the standby has restarted, and does not know the end of its own WAL yet.
 */
export function fetchUnsentWal(answer: ServerStatus, { snapshot, call }: RuleArguments): readonly Step[] {
  const from = findSource({ snapshot, call });
  if (from === undefined || answer.received === undefined) return [];
  const must = isRequired({ snapshot, call });
  const limitMs = 1000 * (snapshot.cluster?.fetchSeconds ?? (must ? defaultRequiredFetchSeconds : defaultFetchSeconds));
  const positions = { received: String(answer.received), replayed: String(answer.replayed ?? 0n) };
  return [{ do: 'fetch unsent WAL', from, ...positions, systemId: answer.systemIdentifier, limitMs, must }];
}
