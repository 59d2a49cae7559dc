// The answer to /status, from which `cfha status --host` builds its report. Pure.
import { selectRegion } from '../lib/pacemaker/status-record.ts';
import type { HealthState } from '../lib/postgres/server/health-state.ts';
import { findServerWarnings } from '../lib/postgres/server/warnings.ts';
import { isWritable, type HealthFinding } from './answer.ts';

/** `host`: the name of this host, for a node without a record of the cluster. */
export function describeNodeStatus(finding: HealthFinding, host: string) {
  const { record } = finding;
  const { node = host, status = null } = selectRegion(record) ?? {};
  return {
    node,
    server: describeServer(finding, node),
    region: status,
    cluster_problem: record !== undefined && 'problem' in record ? record.problem : null,
  };
}

function describeServer(finding: HealthFinding, node: string) {
  const { state, failure, gateOpen } = finding;
  return {
    ...(state === undefined ? { role: null, lag_bytes: null, warnings: [] } : describeState(state, node)),
    failure: failure?.says ?? null,
    writable: gateOpen && isWritable(finding),
  };
}

function describeState(state: HealthState, node: string) {
  const role = state.inRecovery ? 'standby' : 'primary';
  return { role, lag_bytes: state.lagBytes ?? null, warnings: findServerWarnings(state, node) };
}
