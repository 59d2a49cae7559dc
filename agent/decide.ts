// Decides what the agent does for one action, from a snapshot of the server and the cluster. Pure.
import { isReplicated, type AgentCall } from './invocation.ts';
import { lookAgainAfter, type Decision } from './decision.ts';
import { addAddressSteps } from './rules/addresses.ts';
import { restoreIncludesBefore, restoresIncludes } from './rules/settings/lost-includes.ts';
import { classifyServer, type Snapshot } from './snapshot.ts';
import { replicatedTable, singleServerTable, type TableAction } from './table.ts';
import { stopMarkedServer } from './rules/election/give-up.ts';
import { handleNotification } from './rules/notify.ts';
import { followRecovery } from './rules/recovery/follow.ts';
import { addSummarizerStep } from './rules/recovery/summarizer.ts';

/** The OCF actions that a rule decides. The agent answers other actions, such as `meta-data`, without a rule. */
export type Action = TableAction | 'notify';

export function decide(action: Action, snapshot: Snapshot, call: AgentCall): Decision {
  if (action === 'notify') return handleNotification(snapshot, call);
  // An orphan may still commit, and it blocks a start and a rewind. A monitor reports the crash without waiting for
  // that end.
  if (snapshot.hasOrphans === true && action !== 'monitor') return lookAgainAfter({ do: 'kill orphans' });
  const stop = action === 'monitor' ? stopMarkedServer({ snapshot, call }) : undefined;
  if (stop !== undefined) return stop;
  const table = isReplicated(call) ? replicatedTable : singleServerTable;
  const cell: Decision | ((s: Snapshot, c: AgentCall) => Decision) = table[classifyServer(snapshot)][action];
  const followed = followRecovery(action, { snapshot, call }, () =>
    typeof cell === 'function' ? cell(snapshot, call) : cell,
  );
  const decision = addSummarizerStep(addAddressSteps(action, followed, snapshot), snapshot);
  return restoresIncludes(action, call) ? restoreIncludesBefore(decision, { snapshot, call }) : decision;
}
