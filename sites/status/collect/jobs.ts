// Reads the results of the backup jobs from this site's server.
import { statSync } from 'node:fs';
import { unitFilePath } from '../../../lib/host/processes/systemd.ts';
import { queryJobTable } from '../../../lib/jobs/server.ts';
import { parseSiteResults, resultsTable } from '../../../lib/jobs/site-results.ts';
import { openSession, type ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import { backupTimerInstallAttribute, type NodeAttributes } from '../../../meta/job-results.ts';
import { isRegion } from '../../config/site-hosts.ts';
import type { Site } from '../../config/site.ts';
import type { Facts } from '../../rules/facts.ts';

const statBackupTimer = () => statSync(unitFilePath('cfha-backup.timer'), { throwIfNoEntry: false });

export const hasScheduledBackups = ({ region }: Facts): boolean =>
  region === undefined && statBackupTimer() !== undefined;

/** Returns nothing unless bootstrap has scheduled backups on this site. A region reports its own. */
export async function readSiteJobs({ spec, site }: Site, target: ConnectionTarget): Promise<readonly NodeAttributes[]> {
  const timer = statBackupTimer();
  if (timer === undefined || isRegion(spec[site])) return [];
  const since = {
    name: spec[site].host,
    attributes: { [backupTimerInstallAttribute]: String(Math.floor(timer.mtimeMs / 1000)) },
  };
  const session = await openSession(target);
  try {
    return [since, ...parseSiteResults(await queryJobTable(session, resultsTable))];
  } finally {
    session.end();
  }
}
