// The JSON object of `cfha status --json`: numbers and codes for programs, and messages for an administrator.
import { getOwn } from '../../lib/own-property.ts';
import { findPrimaryNode, getAttribute, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { selectExitCode, type FactsOutsideCib, type RegionStatus } from '../status/region-status.ts';
import { listBackupResults } from './job-findings.ts';
import { isConfirmation } from '../../lib/pacemaker/fencing/history.ts';
import { doesDeviceAnswer } from '../status/fencing/problems.ts';
import { listReadyStandbys } from '../readiness/candidates.ts';

/** Returns the status as JSON text. The keys are documented in docs/day-two.md, and must stay stable. A missing value is `null`. */
export function formatStatusJson(view: View, facts: FactsOutsideCib, status: RegionStatus): string {
  const { change, problems, warnings, notWritable, rejoins, todo } = status;
  const object = {
    code: selectExitCode(status),
    writable: notWritable === undefined,
    not_writable: notWritable,
    failover_ready: problems.length === 0,
    ready_standbys: listReadyStandbys(view, problems),
    primary: findPrimaryNode(view)?.name,
    address: view.vip?.address,
    loss_bytes: findLeastLag(facts),
    change: change && { phase: change.phase, node: change.node },
    problems: problems.map(({ code: problem, node, says, todo: remedy }) => ({
      code: problem,
      node,
      says,
      todo: remedy,
    })),
    warnings,
    backups: listBackupResults(view, facts.now),
    feeds: facts.state?.slots.flatMap(({ name, active, backlogBytes }) =>
      backlogBytes === null ? [] : { slot: name, connected: active, backlog_bytes: backlogBytes },
    ),
    nodes: view.nodes.map((node) => buildNodeJson(view, node, facts)),
    quorate: view.quorate,
    maintenance: view.maintenance,
    paused_until: formatTime(view.pause?.until),
    fencing: {
      enabled: view.stonith,
      devices: view.devices.map(({ id }) => ({ id, answers: doesDeviceAnswer(view, id, facts) })),
      last: buildLastFencingJson(facts),
      tested: formatTime(facts.fenceProof?.atMs),
    },
    write: status.write,
    loss: status.loss,
    failover: status.failover,
    rejoins,
    todo,
  };
  return JSON.stringify(object, (_, value: unknown) => value ?? null);
}

function findLeastLag({ lags = [] }: FactsOutsideCib): number | undefined {
  return lags.length === 0 ? undefined : Math.min(...lags.map(({ bytes }) => bytes));
}

function buildLastFencingJson({ fencing }: FactsOutsideCib) {
  const last = fencing?.at(-1);
  return (
    last && {
      target: last.target,
      action: last.action,
      status: last.status,
      ended: formatTime(last.endedMs),
      by_administrator: isConfirmation(last),
    }
  );
}

function formatTime(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : new Date(ms).toISOString();
}

const jsonRoleNames = { Promoted: 'primary', Unpromoted: 'standby' } as const;

function buildNodeJson(view: View, node: NodeView, { lags, silent }: FactsOutsideCib) {
  const lag = lags?.find((one) => isSameNode(one.node, node.name));
  return {
    name: node.name,
    online: node.online,
    answers: node.online && getOwn(silent, node.name) === undefined,
    role: node.role && jsonRoleNames[node.role],
    in_standby: node.standby,
    status: getAttribute(view, node, 'status'),
    data_status: getAttribute(view, node, 'dataStatus'),
    lag_bytes: lag?.bytes,
    lag_seconds: lag?.seconds,
    failures: Number.isFinite(node.failures) ? node.failures : 'INFINITY',
  };
}
