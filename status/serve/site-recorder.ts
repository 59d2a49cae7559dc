// Builds cfha-site-status.service, which writes the status of a pair of sites into a file. Also reads that file for
// `cfha serve`.
import { basename } from 'node:path';
import { monotonicMs } from '../../lib/host/clock.ts';
import { isMissing } from '../../lib/host/files/disk.ts';
import { buildSiteReaderSandbox } from '../../lib/host/unit-sandbox.ts';
import {
  readSiteRecord,
  siteRecordDirectory,
  siteStatusUnitName,
  type SiteRecord,
} from '../../lib/pair/site-record.ts';
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';

export const siteStatusUnitFile = `/etc/systemd/system/${siteStatusUnitName}`;

/**
 * Returns the text of the unit. The unit runs as root, because only root can read the site's packet filter. Root also
 * has the secret key for asking which site holds the lease: the right to accept clients. The unit listens on no port.
 */
export function buildSiteStatusUnit(executable: string): string {
  return formatUnit({
    comment: 'Written by cfha serve --install. Each call replaces this file.',
    Unit: {
      Description: 'cfha sites status: the status of the pair for cfha serve',
      After: 'network-online.target',
      Wants: 'network-online.target',
    },
    Service: [
      {
        ExecStart: [executable, 'sites', 'status', '--record'],
        Restart: 'always',
        RestartSec: 5,
        SyslogIdentifier: 'cfha-site-status',
        TimeoutStopSec: 20,
      },
      buildSiteReaderSandbox(basename(siteRecordDirectory)),
      { MemoryMax: '256M', TasksMax: 64 },
    ],
    Install: startAtBoot,
  });
}

/** Returns the status that cfha-site-status.service has saved; undefined on a host without that unit. */
export function readOwnSiteRecord(): SiteRecord | undefined {
  if (isMissing(siteStatusUnitFile)) return undefined;
  const problem = `${siteStatusUnitName} has written no status since the boot`;
  return readSiteRecord(monotonicMs()) ?? { at: 0, problem };
}
