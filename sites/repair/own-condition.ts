// Collects the facts from which the watch decides to restart, rejoin or give up this site's server.
import { exists } from '../../lib/host/files/disk.ts';
import { isRegion } from '../config/site-hosts.ts';
import { isTurnedOffAt, type Site } from '../config/site.ts';
import { handoverMarkFile, rejoinMarkFile } from '../paths.ts';
import { readSitePause } from '../pause/record.ts';
import type { Facts, ServerState } from '../rules/facts.ts';
import { defaultStorageTimeoutSeconds } from '../rules/serving/own-storage.ts';
import { isRewindInterrupted } from './rewind-mark.ts';
import { readStorageCondition } from './storage.ts';

export async function lookAtOwnCondition(site: Site, server: ServerState): Promise<Partial<Facts>> {
  const { rejoin, storage_timeout: limitSeconds = defaultStorageTimeoutSeconds } = site.spec.failover;
  const storage = readStorageCondition();
  const isStoppedServer = server === 'stopped' && !isRegion(site.spec[site.site]);
  return {
    rejoins: rejoin === true,
    isPaused: readSitePause() !== undefined,
    storage: storage && { ...storage, limitSeconds },
    hasCrashed: isStoppedServer && (await hasServerUnitFailed(site)),
    ...(isTurnedOffAt(site, 'restart_server') && { staysStopped: true }),
    isRewindInterrupted: isRewindInterrupted(site),
    isRejoinUnfinished: exists(rejoinMarkFile),
    ...(exists(handoverMarkFile) && { isHandingOver: true }),
  };
}

export async function hasServerUnitFailed({ spec, exec }: Site): Promise<boolean> {
  const { code } = await exec({
    argv: ['systemctl', 'is-failed', `${spec.postgres.service}.service`],
    timeoutMs: 5000,
  });
  return code === 0;
}
