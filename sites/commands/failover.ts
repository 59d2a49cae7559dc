// `cfha failover`: an administrator makes this standby or former primary the primary, because the other site is
// lost. `cfha confirm-off` does the same, but refuses if it finds a sign that the other site still runs.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { canConnect } from '../../lib/host/network/port-probe.ts';
import { parseJson } from '../../lib/json.ts';
import { lookAtOwnServer, lookAtSite, findStandbyWalEnd } from '../site/site-facts.ts';
import type { Facts } from '../rules/facts.ts';
import type { SiteView } from '../status/judge/site-view.ts';
import {
  findConfirmationObstacle,
  findFailoverObstacle,
  findPermanentObstacle,
  type SignsOfLife,
  type FailoverOptions,
} from '../rules/role-change.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { acquireEpochAndPromote, runOnOtherSite } from './switchover.ts';
import { describeFailover } from '../role-plans.ts';
import { readGateState } from '../gate/gate.ts';
import type { Plan } from '../../lib/command/plan.ts';
import { needsAcceptedLoss } from '../rules/loss/bound.ts';
import { nameSiteCommands } from '../rules/advised-commands.ts';

/**
 * How long the command tries to get the votes for a promotion, in seconds. The voters refuse until the other site's
 * lease expires, which takes at most 30 s.
 */
const epochWaitSeconds = 45;

/** `offHost`: the host that the administrator confirms to be off. */
export type FailoverRequest = Readonly<{ acceptLoss: boolean; offHost?: string }>;

async function readFailoverOptions(site: Site, { acceptLoss, offHost }: FailoverRequest): Promise<FailoverOptions> {
  const { says } = await lookAtOwnServer(site);
  return {
    received: says && (says.written ?? findStandbyWalEnd(says)),
    acceptLoss,
    isConfirmedOff: offHost !== undefined,
  };
}

export async function planFailover(site: Site, request: FailoverRequest): Promise<Plan> {
  if (request.offHost !== undefined) {
    if ((await readGateState(site.exec, site.spec.postgres.port)) === 'open')
      return { nothing: 'This site accepts clients already' };
    const refused = await findContradiction(site, request.offHost);
    if (refused !== undefined) return { refused };
  }
  const options = await readFailoverOptions(site, request);
  return describeFailover(await lookAtSite(site), options);
}

/**
 * Makes this site the primary. Returns the exit code. 0: this site is the primary; 1: too few voters agreed; 2:
 * refused; 130: interrupted.
 */
export async function failOverToSite(site: Site, request: FailoverRequest, stopping: () => boolean): Promise<number> {
  if (request.offHost !== undefined) {
    const refused = await findContradiction(site, request.offHost);
    if (refused !== undefined) return logErrorAndReturnCode(site, refused, 2);
    site.log(['INFO', `An administrator confirms that ${request.offHost} is off`]);
  }
  return promoteWhenGranted(site, await readFailoverOptions(site, request), stopping);
}

async function promoteWhenGranted(site: Site, options: FailoverOptions, stopping: () => boolean): Promise<number> {
  let tries = 0;
  for (const end = monotonicMs() + epochWaitSeconds * 1000; monotonicMs() < end && !stopping(); await sleep(250)) {
    tries += 1;
    const last: { refused?: string | undefined } = {};
    // Each attempt checks again whether a failover is allowed. The other site may come back while this site waits for
    // that site's lease to expire.
    const approve = (facts: Facts) => {
      const because = findFailoverObstacle(facts, options);
      last.refused =
        tries === 1 || (needsAcceptedLoss(facts) && !options.acceptLoss)
          ? because
          : findPermanentObstacle(facts, options);
      return because === undefined && !stopping() ? facts.loss : undefined;
    };
    if (await acquireEpochAndPromote(site, approve)) {
      site.log(['INFO', `${site.spec[site.site].host} is the primary by an administrator's command`]);
      return 0;
    }
    if (last.refused !== undefined) return logErrorAndReturnCode(site, last.refused, 2);
  }
  return stopping()
    ? logErrorAndReturnCode(site, 'Interrupted: no site was promoted', 130)
    : logErrorAndReturnCode(
        site,
        `The next epoch (turn as the primary) was not granted to this site within ${epochWaitSeconds} s: ${nameSiteCommands(site.spec[site.site]).status} --verbose shows which witnesses answer. Then run the same command again`,
        1,
      );
}

/** Returns what contradicts the confirmation that `host` is the other site, and is off. */
async function findContradiction(site: Site, host: string): Promise<string | undefined> {
  const there = getOtherSiteSpec(site).host;
  if (host !== there) return `${host} is not the other site: on this site, only ${there} can be confirmed off`;
  const signs = await lookForSignsOfLife(site);
  return findConfirmationObstacle(await lookAtSite(site), signs);
}

const probeTimeoutMs = 3000;

/**
 * Tests whether the other site's PostgreSQL and ssh ports are open. If only ssh is open, asks that site for its status.
 */
async function lookForSignsOfLife(site: Site): Promise<SignsOfLife> {
  const { postgres, ssh } = site.spec;
  const isOpen = (port: number) => canConnect({ host: getOtherSiteSpec(site).address, port }, probeTimeoutMs);
  const [isPostgresPortOpen, isSshPortOpen] = await Promise.all([isOpen(postgres.port), isOpen(ssh.port)]);
  const answer =
    isSshPortOpen && !isPostgresPortOpen ? await runOnOtherSite(site, ['status', '--json'], 30) : undefined;
  return { isPostgresPortOpen, isSshPortOpen, reportsStopped: isReportedStopped(answer?.stdout) };
}

/** Whether the other site's report shows a stopped PostgreSQL and a port that is closed to clients. */
function isReportedStopped(status: string | undefined): boolean {
  const { here } = (parseJson(status) ?? {}) as Partial<SiteView>;
  return here?.server === 'stopped' && here.gate === 'closed';
}

function logErrorAndReturnCode<T>(site: Site, text: string, code: T): T {
  site.log(['ERROR', text]);
  return code;
}
