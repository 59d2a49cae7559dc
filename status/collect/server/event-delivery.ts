// Reports that the recorder of this host cannot deliver its events.
import { exists } from '../../../lib/host/files/disk.ts';
import { regionOutbox } from '../../../lib/pacemaker/status-record.ts';
import { act, type Warning } from '../../judge/finding.ts';

export function findEventDeliveryWarning(node: string, { failureFile, journal } = regionOutbox): readonly Warning[] {
  const says = `${node} cannot deliver its events to the receiver (monitoring.events)`;
  return exists(failureFile) ? [{ code: 'EVENTS_WAIT', node, says, todo: act(`journalctl -t ${journal}`, node) }] : [];
}
