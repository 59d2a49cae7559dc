// Builds the region's status record: the JSON that cfha-status.service writes into a file, and that `cfha serve` reads. Pure.
import type { CorosyncConf } from '../../lib/pacemaker/corosync-conf.ts';
import type { NodeRecord, RegionRecord } from '../../lib/pacemaker/status-record.ts';
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import {
  isStreaming,
  findNode,
  findPrimaryNode,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { readAgentParameters } from '../status/agent-parameters.ts';
import type { StandbyLag } from '../status/local-server.ts';
import { judgeRegion, selectExitCode, type FactsOutsideCib } from '../status/region-status.ts';
import { formatStatusJson } from '../observation/status-json.ts';
import { parseJson } from '../../lib/json.ts';
import { listBackupResults } from '../observation/job-findings.ts';
import { isConfirmation } from '../../lib/pacemaker/fencing/history.ts';
import { doesDeviceAnswer } from '../status/fencing/problems.ts';
import { countShortDisks } from '../readiness/disks/problems.ts';

/**
 * The inputs of the status record that come from this host. `node`: the name of this node. `corosync`: undefined if corosync.conf cannot be
 * read.
 */
type RecordSource = { readonly node: string; readonly corosync: CorosyncConf | undefined };

export function buildRegionRecord(view: View, facts: FactsOutsideCib, { node, corosync }: RecordSource): RegionRecord {
  const status = judgeRegion(view, facts);
  const { code, todo, problems, notWritable, write, rejoins } = status;
  const addresses = Object.fromEntries((corosync?.nodes ?? []).map(({ name, address }) => [name, address]));
  return {
    name: corosync?.name ?? '',
    node,
    port: readAgentParameters(view).pgport,
    writable: code !== 4,
    lossBytes: measurePossibleLoss(view, facts.lags),
    problems: notWritable === undefined ? problems : [{ code: notWritable, says: write, todo }, ...problems],
    todo: selectExitCode(status) === 0 ? null : todo,
    rejoins,
    status: parseJson(formatStatusJson(view, facts, status)),
    ...buildOwnNodeFields(facts),
    quorate: view.quorate,
    maintenance: view.maintenance,
    fencing: {
      enabled: view.stonith,
      devices: view.devices.map(({ id }) => ({ id, failed: !doesDeviceAnswer(view, id, facts) })),
      last: buildFencingRecord(facts),
    },
    disksNearlyFull: countShortDisks(findNode(view, node), facts),
    switchover: buildSwitchoverRecord(view),
    backups: listBackupResults(view, facts.now),
    nodes: view.nodes.map((one) => buildNodeRecord(view, one, findValueForNode(addresses, one.name))),
  };
}

function buildOwnNodeFields({ local, drift, fenceProof }: FactsOutsideCib) {
  return {
    certificateExpiry: convertToEpochSeconds(local?.certificateExpiry),
    drift: drift?.length ?? null,
    fenceProof: fenceProof ?? null,
  };
}

function buildSwitchoverRecord({ schedule }: View): RegionRecord['switchover'] {
  if (schedule === undefined || schedule.result !== undefined) return null;
  return { at: new Date(schedule.at).toISOString(), to: schedule.to ?? null };
}

function convertToEpochSeconds(date: Date | undefined): number | null {
  return date === undefined ? null : Math.floor(date.getTime() / 1000);
}

function buildFencingRecord({ fencing }: FactsOutsideCib): RegionRecord['fencing']['last'] {
  const last = fencing?.findLast((event) => event.endedMs !== undefined && !isConfirmation(event));
  return last?.endedMs === undefined ? null : { at: last.endedMs / 1000, failed: last.status === 'failed' };
}

function buildNodeRecord(view: View, node: NodeView, address: string | undefined): NodeRecord {
  return {
    name: node.name,
    address: address ?? null,
    online: node.online,
    role: node.role === undefined ? null : node.role === 'Promoted' ? 'primary' : 'standby',
    sync: readSyncState(view, node),
    failures: Math.min(node.failures, 1_000_000),
    rejoining: getAttribute(view, node, 'rejoin') !== undefined,
  };
}

function readSyncState(view: View, node: NodeView): NodeRecord['sync'] {
  if (!isStreaming(view, node)) return null;
  const dataStatus = getAttribute(view, node, 'dataStatus');
  if (!isSynchronousStatus(dataStatus)) return 'async';
  return dataStatus === 'STREAMING|QUORUM' ? 'quorum' : 'sync';
}

/** Returns the WAL that a failure of the primary would lose now, in bytes; null if the loss is unknown or unlimited. */
function measurePossibleLoss(view: View, lags: readonly StandbyLag[] = []): number | null {
  const streaming = view.nodes.map((node) => readSyncState(view, node)).filter((sync) => sync !== null);
  if (findPrimaryNode(view) === undefined || streaming.length === 0) return null;
  if (streaming.some((sync) => sync !== 'async')) return 0;
  const missing = lags.map(({ bytes }) => bytes).filter((bytes) => !Number.isNaN(bytes));
  return missing.length === 0 ? null : Math.min(...missing);
}
