// The commands that change the role of a site: `cfha sites rejoin`, `failover`, `confirm-off` and `switchover`.
// This file also has the internal commands that the other site calls over ssh.
import { parseBackupDescription, receiveBackup, prepareBackupFolder } from './commands/failback-folder.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { getStandardInput } from '../lib/host/files/open-file.ts';
import { wakeWatch } from './site/saved-state.ts';
import { confirmOtherSiteOff, failOverToSite } from './commands/failover.ts';
import { rejoinSite } from './commands/rejoin.ts';
import { waitForSiteLock } from './commands/job.ts';
import type { Site } from './config/site.ts';
import { readGateState } from './gate/gate.ts';
import { handOverPrimary, rejoinOtherSite, switchOverToSite, resumeAsPrimary } from './commands/switchover.ts';
import { runAtSite, type ConfigOption } from './site-command.ts';
import { askToContinue, type Terminal } from '../lib/host/terminal.ts';
import { findUnloggedLossOnHost } from '../lib/postgres/server/unlogged.ts';

type RoleCommandTerminal = Terminal & { readonly root: boolean };

const logName = 'cfha-global';

/** Changes a site and returns an exit code: 0 done or nothing to do, 1 failed, 2 refused. */
type SiteWork = (site: Site) => Promise<number>;

/**
 * Wraps `work` so that it runs with the site's lock. `cfha sites watch` needs the same lock to renew the lease, this site's time-limited
 * right to accept clients. So if the lease expires during `work`, PostgreSQL's port closes to clients.
 */
function wrapWithSiteLock(name: string, work: SiteWork): SiteWork {
  return async (site) => {
    const lock = await waitForSiteLock(`cfha sites ${name}`);
    if ('holder' in lock) {
      site.log([
        'ERROR',
        `${lock.holder} is running on this site: wait until that program has finished (its log is in /var/log), then run this command again`,
      ]);
      return 2;
    }
    try {
      return await work(site);
    } finally {
      lock.release();
      wakeWatch();
    }
  };
}

export async function rejoinCommand(
  { clone, yes, ...options }: ConfigOption & { clone: boolean; yes: boolean },
  terminal: RoleCommandTerminal,
): Promise<number> {
  const what =
    'This site becomes a standby of the other site. Changes that only this site has are lost from the database. A rewind preserves their WAL next to the data directory. A base backup (with --clone, or if a rewind is impossible) deletes that WAL.';
  return (await askToContinue(yes, terminal, what))
    ? runAtSite(options, terminal, {
        log: logName,
        work: wrapWithSiteLock('rejoin', (site) => rejoinSite(site, clone)),
      })
    : 2;
}

export async function failoverCommand(
  { acceptLoss, yes, ...options }: ConfigOption & { acceptLoss: boolean; yes: boolean },
  terminal: RoleCommandTerminal,
): Promise<number> {
  const choice = { acceptLoss, stopping: terminal.stopping };
  const what = `This site becomes the primary. Changes that the other site has not sent are lost.
Without witnesses, first make sure that the other site is off. If the other site still runs, both sites will be primaries.`;
  return (await askToContinue(yes, terminal, what))
    ? runAtSite(options, terminal, {
        log: logName,
        work: (site) =>
          terminal.runUninterrupted('The failover is cancelled, unless this site has been promoted already.', () =>
            wrapWithSiteLock('failover', (here) => failOverToSite(here, choice))(site),
          ),
      })
    : 2;
}

export async function confirmOffCommand(
  { host, acceptLoss, yes, ...options }: ConfigOption & { host: string; acceptLoss: boolean; yes: boolean },
  terminal: RoleCommandTerminal,
): Promise<number> {
  const choice = { acceptLoss, stopping: terminal.stopping };
  const what = `You confirm that ${host} is switched off, and stays off until this command ends. A paused or unreachable host is not off.
This site then accepts clients as the primary. Changes that only ${host} has are lost.`;
  const confirm = wrapWithSiteLock('confirm-off', (site) => confirmOtherSiteOff(site, host, choice));
  const work: SiteWork = async (site) => {
    // Whether the port is open to clients is read without the lock, because a primary cannot renew its lease while a command holds the
    // lock.
    if ((await readGateState(site.exec, site.spec.postgres.port)) !== 'open')
      return terminal.runUninterrupted('The command is cancelled, unless this site is the primary already.', () =>
        confirm(site),
      );
    site.log(['INFO', 'This site accepts clients already: nothing to do']);
    return 0;
  };
  return (await askToContinue(yes, terminal, what)) ? runAtSite(options, terminal, { log: logName, work }) : 2;
}

export function switchoverCommand(
  { yes, ...options }: ConfigOption & { yes: boolean },
  terminal: RoleCommandTerminal,
): Promise<number> {
  const what =
    'The primary closes its port and stops, then this site is promoted. Clients wait a few seconds. No WAL is lost.';
  // This site releases its lock before the other site rejoins. The rejoin may need a base backup, and meanwhile `cfha sites watch` needs
  // the lock here to keep the port open to clients.
  const handsOver = 'The switchover continues: an interruption now would leave no site as the primary.';
  const work: SiteWork = async (site) => {
    const server = { data: site.spec.postgres.data, bindir: site.spec.postgres.programs, user: site.user.name };
    for (const loss of await findUnloggedLossOnHost(site.exec, server)) terminal.err(`cfha: warning: ${loss}\n`);
    if (!(await askToContinue(yes, terminal, what))) return 2;
    return (
      (await terminal.runUninterrupted(handsOver, () => wrapWithSiteLock('switchover', switchOverToSite)(site))) ||
      rejoinOtherSite(site)
    );
  };
  return runAtSite(options, terminal, { log: logName, work });
}

/**
 * Receives the second site's data on the first site, for a failback (the return of the primary's role to the first site). The second site
 * calls this command twice: to test the free space, then to send the backup.
 */
export function receiveBackupCommand(
  { bytes, about, ...options }: ConfigOption & { bytes: number | undefined; about: string | undefined },
  terminal: RoleCommandTerminal,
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
 * Runs the primary's part of a switchover, which the standby site requests over ssh: `hand-over` stops this primary, and `take-back` starts
 * this primary again.
 */
export function switchoverStepCommand(
  name: string,
  options: ConfigOption,
  terminal: RoleCommandTerminal,
): Promise<number> {
  const work = wrapWithSiteLock(name, (site) =>
    name === 'hand-over' ? handOverPrimary(site, terminal.out) : resumeAsPrimary(site),
  );
  return runAtSite(options, terminal, { log: logName, work });
}
