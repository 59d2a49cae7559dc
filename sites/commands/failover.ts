// `cfha sites failover`: an administrator promotes this standby, because the primary is lost and no site is promoted automatically.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { lookAtOwnServer, findStandbyWalEnd } from '../site/site-facts.ts';
import type { Facts } from '../rules/facts.ts';
import { findFailoverObstacle, findPermanentObstacle } from '../rules/role-change.ts';
import type { Site } from '../config/site.ts';
import { acquireEpochAndPromote } from './switchover.ts';

/** How long the command tries to acquire an epoch, in seconds. A lease of the other site lasts at most 30 s. */
const epochWaitSeconds = 45;

type FailoverCommandOptions = {
  readonly acceptLoss: boolean;
  /** True when the administrator interrupts the command. */ readonly stopping: () => boolean;
};

/**
 * Promotes this standby. Returns the exit code. 0: this site is the primary; 1: the voters granted no epoch; 2: refused; 130: interrupted.
 */
export async function failOverToSite(
  site: Site,
  { acceptLoss, stopping }: FailoverCommandOptions,
): Promise<0 | 1 | 2 | 130> {
  const { says } = await lookAtOwnServer(site);
  const options = { received: says && (says.written ?? findStandbyWalEnd(says)), acceptLoss };
  let tries = 0;
  for (const end = monotonicMs() + epochWaitSeconds * 1000; monotonicMs() < end && !stopping(); await sleep(250)) {
    tries += 1;
    const last: { refused?: string | undefined } = {};
    // Each attempt checks again whether a failover is allowed, because the other site may come back while this site waits for that site's
    // lease to expire.
    const permits = (facts: Facts) => {
      const because = findFailoverObstacle(facts, options);
      last.refused = tries === 1 ? because : findPermanentObstacle(facts, options);
      return because === undefined;
    };
    if (await acquireEpochAndPromote(site, permits)) {
      site.log(['INFO', `${site.spec[site.site].host} is the primary by an administrator's command`]);
      return 0;
    }
    if (last.refused !== undefined) return logErrorAndReturnCode(site, last.refused, 2);
  }
  return stopping()
    ? logErrorAndReturnCode(site, 'Interrupted: no site was promoted', 130)
    : logErrorAndReturnCode(
        site,
        `The next epoch was not granted to this site within ${epochWaitSeconds} s: cfha sites status shows which witnesses answer. Then run the same command again`,
        1,
      );
}

function logErrorAndReturnCode<T>(site: Site, text: string, code: T): T {
  site.log(['ERROR', text]);
  return code;
}
