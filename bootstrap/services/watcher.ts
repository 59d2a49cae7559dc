// The systemd unit of the watcher, which the region-file key `cluster.watcher` enables. The watcher is the service that
// starts a failover without waiting for Pacemaker's next monitor.
import { buildWatcherSandbox } from '../../lib/host/unit-sandbox.ts';
import { defaultStorageLimitSeconds, watcherName } from '../../meta/watcher.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { withdrawalDirective } from '../../lib/pacemaker/measurement-attribute.ts';
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';

type WatcherSettings = Pick<RegionSpec['cluster'], 'failover'> & {
  readonly resource: string;
  readonly powerOn?: boolean;
  readonly warmStandby?: boolean | undefined;
  readonly keepConnections?: boolean;
  readonly storageLimit?: number | undefined;
};

/**
 * Returns the watcher's systemd unit. The unit contains the hash of the cfha executable. A new executable therefore
 * changes the unit file, which makes bootstrap restart the watcher.
 */
export function formatWatcherService(
  {
    failover,
    resource,
    powerOn,
    warmStandby,
    keepConnections,
    storageLimit = defaultStorageLimitSeconds,
  }: WatcherSettings,
  executableHash: string,
): string {
  const options = [
    `--resource=${resource}`,
    `--storage-limit=${storageLimit}`,
    ...(failover === 'safe' ? ['--report-only'] : []),
    ...(powerOn === true ? ['--power-on'] : []),
    ...(warmStandby === true ? ['--warm-standby'] : []),
    ...(keepConnections === true ? ['--keep-connections'] : []),
  ];
  return formatUnit({
    comment: `cfha ${executableHash}`,
    Unit: {
      Description: 'cfha watcher, which starts a failover without waiting for a monitor',
      After: 'pacemaker.service',
      StartLimitIntervalSec: 0,
    },
    Service: [
      { ExecStart: [executablePath, 'watcher', ...options] },
      withdrawalDirective,
      { Restart: 'always', RestartSec: 3, TimeoutStopSec: 5, SuccessExitStatus: 130 },
      buildWatcherSandbox(watcherName),
    ],
    Install: startAtBoot,
  });
}
