// sbd fences without a power switch. A node writes a reset message for its peer to a shared disk, and then waits
// `msgwait` seconds. Within that time the peer has read the message and reset itself, or its watchdog has reset it. See
// sbd(8).
import type { Argv } from '../../../lib/host/processes/exec.ts';
import type { NodeLayout } from '../../../region/inventory/node-layout.ts';
import type { WatchdogLevel } from '../../../region/inventory/watchdog-level.ts';
import type { SbdSpec } from '../../../region/file/schema/fencing.ts';

export const sbdUnit = 'sbd.service';

export const sbdSettingsPath = ({ serviceSettings }: NodeLayout): string => `${serviceSettings}/sbd`;

/**
 * Returns the content of sbd's settings file for a node. Each node has a slot for reset messages on the shared disk.
 * Pacemaker addresses the slot by the node's name in the cluster, whereas sbd uses the host name by default. The option
 * `-n` therefore sets the slot's name. SBD_DELAY_START keeps a node that boots quickly out of the cluster until its
 * fencing has ended.
 */
export function formatSbdSettings({ disks, watchdog, watchdog_timeout: timeout }: SbdSpec, node: string): string {
  return `# Written by cfha bootstrap from fencing.sbd in the region file.
SBD_DEVICE="${disks.join(';')}"
SBD_OPTS="-n ${node}"
SBD_WATCHDOG_DEV=${watchdog}
SBD_WATCHDOG_TIMEOUT=${String(timeout)}
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_DELAY_START=yes
SBD_TIMEOUT_ACTION=flush,reboot
SBD_SYNC_RESOURCE_STARTUP=yes
`;
}

export const watchdogLevelHeader = '# Written by cfha bootstrap from fencing.watchdog in the region file.';

/**
 * Returns sbd's settings for `fencing.watchdog`. The reset flushes nothing, because a disk that hangs would delay it.
 */
export function formatDisklessSbdSettings(
  { device, resetSeconds, startDelaySeconds }: WatchdogLevel,
  node: string,
): string {
  return `${watchdogLevelHeader}
SBD_OPTS="-n ${node}"
SBD_WATCHDOG_DEV=${device}
SBD_WATCHDOG_TIMEOUT=${String(resetSeconds)}
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_DELAY_START=${String(startDelaySeconds)}
SBD_TIMEOUT_ACTION=noflush,reboot
SBD_SYNC_RESOURCE_STARTUP=yes
`;
}

const keepSettingsProgram = `[ ! -f "$1" ] || grep -q '^# Written by cfha bootstrap' "$1" || cp -p --backup=numbered -- "$1" "$1.before-cfha"
shift; exec "$@"`;

/**
 * Returns a command that saves settings which cfha has not written as FILE.before-cfha, and then runs `argv`, which
 * replaces them.
 */
export function withSbdSettingsCopy(file: string, argv: Argv): Argv {
  return ['sh', '-euc', keepSettingsProgram, 'keep-sbd', file, ...argv];
}
