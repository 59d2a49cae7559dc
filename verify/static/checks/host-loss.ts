// Checks whether a failover needs an administrator if a hypervisor or a server's power fails, and takes the fence
// device with it.
import { isSbdDevice } from '../../../lib/pacemaker/fencing/device.ts';
import { failIfProblems, passIf } from '../../../status/judge/configuration/check.ts';
import { listFenceDevices } from '../../../status/facts/cib-queries.ts';
import type { NodeFacts, RegionCheck } from '../facts.ts';

const findStoppedSbd = ({ node, runsSbd }: NodeFacts): string[] =>
  runsSbd === true ? [] : [`no: sbd does not run on ${node}`];

const findMissingVote = ({ node, corosync }: NodeFacts): string[] =>
  corosync['quorum.device.model'] === undefined ? [`no: ${node} has no quorum device`] : [];

export const hostLossCheck: RegionCheck = {
  code: 'HOST_LOSS',
  severity: 'advice',
  asks: 'nodes',
  says: 'the region fails over by itself if a host is lost together with its fence devices',
  source: 'Pacemaker promotes no standby until the lost node is fenced',
  judge: ({ cib, nodes }) => {
    const stopped = nodes.flatMap(findStoppedSbd);
    if (listFenceDevices(cib).some(isSbdDevice)) return failIfProblems(stopped, 'sbd fences through shared disks');
    if (cib.view.watchdogFencing !== true)
      return passIf(false, 'no: the region waits until an administrator runs cfha confirm-off');
    const votes = cib.view.nodes.length > 2 ? [] : nodes.flatMap(findMissingVote);
    return failIfProblems([...stopped, ...votes], 'a watchdog is the last fencing level; the drill host tests it');
  },
  remedy:
    'add fencing.watchdog to the region file, and with two nodes also quorum; then cfha apply REGION.yaml --restart',
};
