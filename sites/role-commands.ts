// The commands that change the role of a site: `cfha rejoin`, `failover`, `confirm-off` and `switchover`.
// This file also has the internal commands that the other site calls over ssh.
import { parseBackupDescription, receiveBackup, prepareBackupFolder } from './commands/failback-folder.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { getStandardInput } from '../lib/host/files/open-file.ts';
import { isAutomaticRejoinRunning, rejoinUnitName } from './repair/repairs.ts';
import { wakeWatch } from './site/saved-state.ts';
import { failOverToSite, planFailover, type FailoverRequest } from './commands/failover.ts';
import { rejoinSite, planSiteRejoin } from './commands/rejoin.ts';
import { waitForSiteLock } from './commands/job.ts';
import type { Site } from './config/site.ts';
import {
  awaitOtherSiteTransactions,
  handOverPrimary,
  planSwitchover,
  rejoinOtherSite,
  resumeAsPrimary,
  switchOverToSite,
  type SiteSwitchoverOptions,
} from './commands/switchover.ts';
import {
  runAtSite,
  runLoggingErrors,
  type ConfigOption,
  type SiteChangeOptions,
  type SiteTerminal,
} from './site-command.ts';
import { performChange, type Proposal } from '../lib/command/change.ts';
import type { Plan } from '../lib/command/plan.ts';
import { formatNoSteps } from './role-plans.ts';

const logName = 'cfha-global';

/** Changes a site and returns an exit code: 0 done or nothing to do, 1 failed, 2 refused. */
type SiteWork = (site: Site) => Promise<number>;

/** Wraps `work` so that it runs with the site's lock. The watch neither takes over nor repairs meanwhile. */
export function wrapWithSiteLock(name: string, work: SiteWork): SiteWork {
  return async (site) => {
    let lock = await waitForSiteLock(`cfha ${name}`);
    while ('holder' in lock && name === 'rejoin' && (await isAutomaticRejoinRunning(site))) {
      site.log(['INFO', `Waiting for the automatic rejoin: journalctl -u ${rejoinUnitName}`]);
      lock = await waitForSiteLock(`cfha ${name}`);
    }
    if ('holder' in lock) {
      site.log([
        'ERROR',
        `${lock.holder} is running on this site: wait until that program has finished (its log is in /var/log), then run this command again`,
      ]);
      return 2;
    }
    return work(site).finally(lock.release).finally(wakeWatch);
  };
}

/** `work` checks the refusals of `plan` again, with the site's lock. */
type RoleChange = Readonly<{ plan: (site: Site) => Promise<Plan & { readonly identity?: unknown }>; work: SiteWork }>;

/** The plan and the question take no lock, so that a takeover stays possible. */
function changeRole({ plan, work }: RoleChange, options: SiteChangeOptions, terminal: SiteTerminal): Promise<number> {
  const propose = async (site: Site): Promise<Proposal> => {
    const planned = await plan(site);
    if ('plan' in planned) return { ...planned, run: () => runLoggingErrors(site, work) };
    return options.json ? planned : { ...planned, print: () => site.log(formatNoSteps(planned)) };
  };
  return runAtSite(options, terminal, {
    log: options.plan ? undefined : logName,
    work: (site) => performChange({ plan: () => propose(site) }, options, terminal),
  });
}

export function rejoinCommand(
  options: SiteChangeOptions & { clone: boolean },
  terminal: SiteTerminal,
): Promise<number> {
  const work = wrapWithSiteLock('rejoin', (site) => rejoinSite(site, { clone: options.clone }));
  return changeRole({ plan: (site) => planSiteRejoin(site, options.clone), work }, options, terminal);
}

/** Runs `cfha failover`, or with `offHost` `cfha confirm-off`. */
export function failoverCommand(options: SiteChangeOptions & FailoverRequest, terminal: SiteTerminal): Promise<number> {
  const name = options.offHost === undefined ? 'failover' : 'confirm-off';
  const promote = wrapWithSiteLock(name, (site) => failOverToSite(site, options, terminal.stopping));
  const notice = 'The failover is cancelled, unless this site has been promoted already.';
  const work: SiteWork = (site) => terminal.runUninterrupted(notice, () => promote(site));
  return changeRole({ plan: (site) => planFailover(site, options), work }, options, terminal);
}

export function switchoverCommand(
  options: SiteChangeOptions & SiteSwitchoverOptions,
  terminal: SiteTerminal,
): Promise<number> {
  const notice = 'The switchover continues: an interruption now would leave no site as the primary.';
  // This site releases its lock before the other site rejoins. That rejoin may need a base backup.
  const work: SiteWork = async (site) =>
    (await awaitOtherSiteTransactions(site, options)) ||
    (await terminal.runUninterrupted(notice, () =>
      wrapWithSiteLock('switchover', (locked) => switchOverToSite(locked, options))(site),
    )) ||
    rejoinOtherSite(site);
  return changeRole({ plan: (site) => planSwitchover(site, options), work }, options, terminal);
}

/**
 * Receives the second site's data on the first site, for a failback (the return of the primary's role to the first
 * site). The second site calls this command twice: to test the free space, then to send the backup.
 */
export function receiveBackupCommand(
  { bytes, about, ...options }: ConfigOption & { bytes: number | undefined; about: string | undefined },
  terminal: SiteTerminal,
): Promise<number> {
  return runAtSite(options, terminal, {
    log: logName,
    work: async ({ spec, site }) => {
      if (site !== 'first')
        throw new OperationalError(`this host is not the first site: only ${spec.first.host} can receive the backup`);
      const described = about === undefined ? undefined : parseBackupDescription(about);
      if (described === undefined && bytes === undefined)
        throw new OperationalError('receive-backup needs the option --bytes or --about');
      if (described === undefined) prepareBackupFolder(spec, bytes ?? 0);
      else await receiveBackup(spec, described, getStandardInput());
      return 0;
    },
  });
}

/**
 * Runs the primary's part of a switchover, which the standby site requests over ssh: `hand-over` stops this primary,
 * and `take-back` starts this primary again.
 */
export function switchoverStepCommand(name: string, options: ConfigOption, terminal: SiteTerminal): Promise<number> {
  const work = wrapWithSiteLock(name, (site) =>
    name === 'hand-over' ? handOverPrimary(site, terminal.out) : resumeAsPrimary(site),
  );
  return runAtSite(options, terminal, { log: logName, work });
}
