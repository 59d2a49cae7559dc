// Findings about sbd: the watchdog, the shared disks, and changes that cfha does not make to an existing cluster.
import { getOwn } from '../../../../lib/own-property.ts';
import type { RegionContext } from '../../../context.ts';
import { isFileUpToDate } from '../../../engine/requirements.ts';
import type { SbdDiskFacts } from '../../../fencing/sbd/disk.ts';
import { sbdUnit } from '../../../fencing/sbd/settings.ts';
import type { HostFacts } from '../../../look/facts.ts';
import type { Message } from '../../../../region/messages.ts';
import { isRegionCluster } from '../../../cluster/goals.ts';
import { buildSbdSettingsFile } from '../../../fencing/sbd/goals.ts';
import { calculateMessageWait, type SbdSpec } from '../../../../region/file/schema/fencing.ts';

export function listSbdFindings(context: RegionContext, host: string, found: HostFacts): Message[] {
  const { sbd } = context.spec.fencing;
  if (sbd === undefined) return listWatchdogLevelFindings(context, host, found);
  if (found.sbdUse === 'level')
    return [{ code: 'SBD_LATE', host, change: 'fencing.watchdog must be removed in a run of its own' }];
  const change =
    context.replaced === host
      ? 'this machine would replace a node'
      : describeClusterChange(context, { sbd, host }, found);
  return [
    ...(found.sbd?.hasWatchdog === true ? [] : [{ code: 'SBD_WATCHDOG', host, watchdog: sbd.watchdog } as const]),
    ...sbd.disks.flatMap((disk): Message[] => {
      const problem = describeDiskProblem(sbd, getOwn(found.sbd?.disks, disk) ?? { state: 'absent' });
      return problem === undefined ? [] : [{ code: 'SBD_DISK', host, disk, problem }];
    }),
    ...(change === undefined ? [] : [{ code: 'SBD_LATE', host, change } as const]),
  ];
}

function listWatchdogLevelFindings({ spec }: RegionContext, host: string, found: HostFacts): Message[] {
  const { watchdog } = spec.fencing;
  if (watchdog === undefined) return [];
  if (found.sbdUse === 'disks') return [{ code: 'SBD_LATE', host, change: 'sbd is set up with shared disks' }];
  return found.sbd?.hasWatchdog === true ? [] : [{ code: 'SBD_WATCHDOG', host, watchdog: watchdog.device }];
}

/**
 * Returns why sbd cannot use a disk; undefined if it can. An existing header must have the timeouts of the region file,
 * because the header overrides sbd's settings file.
 */
function describeDiskProblem(sbd: SbdSpec, disk: SbdDiskFacts): string | undefined {
  if (disk.state === 'absent') return 'is not a block device';
  if (disk.state === 'foreign') return 'is not blank, or is smaller than 8 MB';
  if (disk.state !== 'made') return undefined;
  const [found, wanted] = [disk.timeouts, [sbd.watchdog_timeout, calculateMessageWait(sbd)]].map((all) =>
    all.join(' and '),
  );
  return found === wanted ? undefined : `has an sbd header with the timeouts ${found ?? ''} s, not ${wanted ?? ''} s`;
}

const getUnitState = ({ units }: HostFacts, unit: string) => getOwn(units, unit) ?? { active: false, enabled: false };

/**
 * Returns how the sbd setup of an existing cluster differs from the region file; undefined if bootstrap may continue.
 * Bootstrap refuses such a change, because sbd reads its settings only at its start. After a change of the disks, the
 * running sbd daemons would still read the old disks. Pacemaker would write its reset message to the new disks, which
 * no node reads. Pacemaker would then report a running node as fenced.
 */
function describeClusterChange(
  context: RegionContext,
  { sbd, host }: { readonly sbd: SbdSpec; readonly host: string },
  found: HostFacts,
): string | undefined {
  if (!isRegionCluster(context, found.corosync)) return undefined;
  const corosync = getUnitState(found, 'corosync.service');
  // A change is allowed while Corosync is stopped and disabled. A run that was interrupted before the cluster's first
  // start also leaves this state, because bootstrap enables Corosync only after that start.
  if (!corosync.active && !corosync.enabled) return undefined;
  if (corosync.active && !getUnitState(found, sbdUnit).active) return 'Corosync runs without sbd';
  const file = buildSbdSettingsFile(context, sbd, host);
  return isFileUpToDate(file, found) ? undefined : `${file.path} differs from fencing.sbd`;
}
