// Takes one step of a migration on this site. Every step is safe to repeat. A step that fails throws
// `OperationalError`.
import { waitUntil } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { buildPortOpening } from '../../lib/host/network/firewall-openers.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { isStreaming } from '../commands/data-replacement.ts';
import { proposeInstallation } from '../commands/installation.ts';
import { removeInstallation } from '../commands/removal.ts';
import type { Site } from '../config/site.ts';
import { createOpenGate, readGateState } from '../gate/gate.ts';
import { watchUnitName } from '../rules/host-files.ts';
import { lookAtSite } from '../site/site-facts.ts';
import { runProgram } from '../site/programs.ts';
import { setStartAtBoot } from '../start-at-boot.ts';
import { dropRetentionSlot } from '../wal-retention/slot.ts';
import type { StepName } from './plan.ts';
import { listReferenceChanges, restoreReferenceScripts, disableReferenceScripts } from './reference-files.ts';
import { isInstalledWithCron, listRunningScripts, needsStartCheck, readCfhaState } from './survey.ts';

/** A site, and in `cfha` the path of the cfha executable there. */
export type MigratingSite = Site & { readonly cfha: string };

export const stepsByName: Readonly<Record<StepName, (site: MigratingSite) => Promise<void> | void>> = {
  retire: retireScripts,
  install: installCfha,
  remove: removeCfha,
  restore: restoreScripts,
};

/**
 * The time limit of each wait, in seconds. A new voter grants no vote for up to 30 s, and on a standby
 * `cfha sites watch` may check only once a minute.
 */
const waitSeconds = 100;

function expectNoConflict(cfha: string): void {
  const [conflict] = listReferenceChanges(cfha).conflicts;
  if (conflict !== undefined) throw new OperationalError(conflict);
}

/**
 * Sets Red Hat's `pgsql-*` scripts aside, and waits for those that run already: such a script can still promote this
 * site.
 */
async function retireScripts(site: MigratingSite): Promise<void> {
  expectNoConflict(site.cfha);
  disableReferenceScripts(site.cfha);
  if (!(await waitUntil(() => listRunningScripts().length === 0, waitSeconds)))
    throw new OperationalError(`${listRunningScripts().join(', ')} still runs after ${waitSeconds} s: end that script`);
  if (site.site === 'first') return;
  // A script's `pg_ctl promote` may return before the promotion begins. Until then the data directory has the file
  // `promote`.
  const isPromoting = asServiceUser(site.user, () => exists(`${site.spec.postgres.data}/promote`));
  if (isPromoting || !(await isStreaming(site)))
    throw new OperationalError('PostgreSQL no longer streams: a script may have promoted it. Check both sites');
}

/**
 * Keeps the first site's port open during the installation, by creating the gate open in advance. The gate's unit would
 * create a closed gate, but leaves an existing one as it is.
 */
async function keepPortOpen(site: Site): Promise<void> {
  const facts = await lookAtSite(site);
  if (facts.gate === 'absent' && (await readCfhaState(site, facts)) === 'absent') await createOpenGate(site);
}

async function installServices(site: MigratingSite): Promise<void> {
  const printed: string[] = [];
  const out = (text: string): void => void printed.push(text);
  const installation = await proposeInstallation({ ...site, isMigrating: true, cron: isInstalledWithCron(), out });
  if ('refused' in installation) throw new OperationalError(`cfha sites install: ${installation.refused}`);
  if ((await installation.run()) !== 0)
    throw new OperationalError(`cfha sites install: ${printed.at(-1)?.trim() ?? ''}`);
}

async function installCfha(site: MigratingSite): Promise<void> {
  if (site.site === 'first') await keepPortOpen(site);
  if (!needsStartCheck(site)) await setStartAtBoot(site, true);
  await installServices(site);
  if (await waitUntil(async () => (await readCfhaState(site, await lookAtSite(site))) === 'ready', waitSeconds)) return;
  const missing =
    site.site === 'first'
      ? 'has not obtained the right to accept clients (lease)'
      : 'has not recognised the first site as the primary';
  throw new OperationalError(`cfha sites watch ${missing} in ${waitSeconds} s: see /var/log/cfha-global.log`);
}

/**
 * Stops `cfha sites watch` on the second site. Throws if that service has promoted this site since the plan was made.
 * cfha must then stay on both sites, because its packet filters keep clients from the former primary.
 */
async function stopWatchOfStandby(site: Site): Promise<void> {
  if ((await readCfhaState(site, await lookAtSite(site))) === 'absent' || isInstalledWithCron()) return;
  await runProgram(site, ['systemctl', 'stop', watchUnitName], 100);
  if ((await lookAtSite(site)).server === 'standby') return;
  await runProgram(site, ['systemctl', 'start', watchUnitName], 100);
  throw new OperationalError('PostgreSQL is no longer a standby, so cfha stays installed: run cfha status');
}

async function removeCfha(site: MigratingSite): Promise<void> {
  const { spec, cfha, exec } = site;
  if (site.site === 'second') await stopWatchOfStandby(site);
  await closeFirewallPort(site);
  const dropSlot = () => dropRetentionSlot(site);
  const { left } = await removeInstallation({ service: spec.postgres.service, cfha, exec, dropSlot });
  // Red Hat's scripts leave the start of the second site to systemd.
  if (site.site === 'second') await setStartAtBoot(site, true);
  if (left.length > 0) throw new OperationalError(`not removed: ${left.join('; ')}`);
}

/**
 * Undoes `openFirewallPort` while cfha's packet filter still protects the port. Red Hat's scripts treat an open port on
 * the second site as a sign that this site is the primary. With firewalld the first site's port stays open, because
 * that rule may have existed before cfha.
 */
async function closeFirewallPort(site: Site): Promise<void> {
  const { spec, exec } = site;
  const opening = buildPortOpening(spec.gate.firewall, spec.postgres.port);
  if (opening === undefined || (site.site === 'first' && spec.gate.firewall === 'firewalld')) return;
  if ((await readGateState(exec, spec.postgres.port)) === 'absent') return;
  if ((await exec({ argv: opening.isOpen, timeoutMs: 20_000 })).code !== 0) return;
  for (const argv of opening.close) await runProgram(site, argv, 20);
}

function restoreScripts({ cfha }: MigratingSite): void {
  expectNoConflict(cfha);
  restoreReferenceScripts();
}
