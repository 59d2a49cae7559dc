// The answer to /status, from which `cfha status --host` builds its report. Pure.
import { selectRegion } from '../../lib/pacemaker/status-record.ts';
import { listRecordedProblems, selectSite } from '../../lib/pair/site-record.ts';
import { findCurrentMissingBytes, type HealthState } from '../../lib/postgres/server/health-state.ts';
import type { Warning } from '../judge/finding.ts';
import { findServerWarnings } from '../judge/servers/warnings.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { wordFinding, type Worded } from '../report/wording.ts';
import { isWritable, type HealthCheckResult } from './answer.ts';

/**
 * Returns the body of /status. `host` is used as the node's name if cfha-status.service has saved no status of the
 * region.
 */
export function buildNodeStatusBody(checkResult: HealthCheckResult, host: string) {
  const { record } = checkResult;
  const { node = host, status = null } = selectRegion(record) ?? {};
  return {
    node,
    server: buildServerFields(checkResult, node),
    region: status,
    site: selectSite(checkResult.siteRecord) ?? null,
    cluster_problem: record !== undefined && 'problem' in record ? record.problem : null,
  };
}

function buildServerFields(checkResult: HealthCheckResult, node: string) {
  const { state, failure, gateOpen, siteRecord } = checkResult;
  const own =
    state === undefined
      ? { role: null, timeline: null, lag_bytes: null, replay_lag_bytes: null, warnings: [] }
      : buildRoleLagAndWarnings(state, node);
  return {
    ...own,
    warnings: [
      ...own.warnings.filter((one) => !isIntendedLag(one, checkResult)),
      ...listRecordedProblems(siteRecord, node),
    ],
    failure: failure?.says ?? null,
    writable: gateOpen && isWritable(checkResult),
  };
}

/** The primary cannot tell a reader's delay from a lag, but the region's status can. */
function isIntendedLag({ code, node = '' }: Worded<Warning>, { record }: HealthCheckResult): boolean {
  const nodes = selectRegion(record)?.nodes ?? [];
  return code === 'STANDBY_LAGGING' && nodes.some((one) => one.replay_on_time === true && isSameNode(one.name, node));
}

function buildRoleLagAndWarnings(state: HealthState, node: string) {
  const role = state.inRecovery ? 'standby' : 'primary';
  return {
    role,
    timeline: state.server.timeline,
    lag_bytes: findCurrentMissingBytes(state) ?? null,
    replay_lag_bytes: state.lagBytes ?? null,
    warnings: findServerWarnings(state, node).map(wordFinding),
  };
}
