// What `cfha check` reads of a region, or of a pair of sites. Pure.
import type { RegionState } from '../../report/region-state.ts';
import type { ReportedCondition, ReportedNode, StatusObject } from '../../report/status-object.ts';

type Status = RegionState['status'];
type CheckedNode = ReportedNode & Pick<Status['nodes'][number], 'failures' | 'lag_seconds'>;

export type CheckedState = Readonly<{
  /** A pair has no `fencing`. */
  status: Pick<StatusObject, 'writable' | 'not_writable' | 'primary' | 'problems' | 'warnings' | 'discarded'> &
    Pick<Status, 'write' | 'failover'> &
    Partial<Pick<Status, 'fencing'>> &
    Readonly<{ conditions: readonly ReportedCondition[]; nodes: readonly CheckedNode[] }>;
  parameters: Pick<RegionState['parameters'], 'rep_mode' | 'synchronous_standbys'>;
  own: Pick<RegionState['own'], 'server' | 'certificateExpiry'>;
  now: Date;
}>;
