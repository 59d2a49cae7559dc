// Presents the state of a region as the record that cfha-status.service writes, and that `cfha serve` reads. Pure.
import type { RegionRecord } from '../../lib/pacemaker/status-record.ts';
import { countFailures, type RegionState } from '../report/region-state.ts';

export function buildRegionRecord(state: RegionState): Required<RegionRecord> {
  const { status, own } = state;
  const { not_writable: code, write: says, write_answer: answer, todo, fencing } = status;
  return {
    name: state.name,
    node: own.node,
    port: state.parameters.pgport,
    writable: status.code !== 4,
    lossBytes: status.loss_bytes,
    problems: code === null ? status.problems : [{ code, answer, says, todo }, ...status.problems],
    conditions: status.conditions.map((one) => ({ name: one.name, state: one.state })),
    todo: status.code === 0 ? null : todo,
    quorate: status.quorate,
    maintenance: status.maintenance,
    fencing: {
      enabled: fencing.enabled,
      devices: fencing.devices.map(({ id, answers }) => ({ id, failed: !answers })),
      last: state.lastFencing,
    },
    certificateExpiry: own.certificateExpiry ? Math.floor(own.certificateExpiry.getTime() / 1000) : null,
    drift: own.drift?.length ?? null,
    fenceProof: own.fenceProof ?? null,
    disksNearlyFull: own.shortDisks,
    feedService: own.feedService,
    switchover: state.switchover,
    backups: status.backups,
    rejoins: status.rejoins,
    nodes: status.nodes.map((node) => ({ ...node, failures: countFailures(node.failures) })),
    status,
  };
}
