// `cfha sites watch`, the service that runs on each site: it collects facts, decides, and takes steps, in a loop. One
// iteration is called a look.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { takeFileLock } from '../../lib/host/files/file-lock.ts';
import { notifyWatchdog } from '../../lib/host/processes/systemd.ts';
import { isRecordedOpen } from '../gate/deadline.ts';
import { permitExtensions, withdrawPermit } from '../gate/permit.ts';
import { createRepairer } from '../repair/repairs.ts';
import { createSiteTasks } from './tasks.ts';
import { takeSteps } from './steps.ts';
import { tendSummarizer } from './summarizer.ts';
import { resetClientConnections } from '../gate/clients.ts';
import { probeFromWitnesses } from '../lease/lease.ts';
import { lookAtLockedSite, lookAtOwnServer } from './site-facts.ts';
import { createLookLog, skipRepeatedLines, type LogSink, type LookLog } from '../log.ts';
import { lockFile } from '../paths.ts';
import { listPromotionCheckLines } from '../rules/job-rules.ts';
import { closingReasons, type Facts, type LogLine } from '../rules/facts.ts';
import { isFailureCountDue, calculateNextLookMs, type LookResult } from '../rules/look-schedule.ts';
import { decideSiteSteps } from '../rules/situations.ts';
import type { Site } from '../config/site.ts';
import { readState, readStateChangedMs, readWakeRequestedMs } from './saved-state.ts';

/** `checks`: the log of the job `check-promote`. */
type Watch = { readonly checks: LookLog; readonly repair: (facts: Facts) => Promise<void> };

/**
 * Collects the facts once, decides, and takes the steps. `counted`: whether a failed check of the other site counts
 * toward `failover.failures`. Returns undefined if another program holds the site's lock.
 */
async function lookAndActOnce(
  site: Site,
  counted: boolean,
  { checks, repair }: Watch,
): Promise<LookResult | undefined> {
  const lock = await takeFileLock(site.lock ?? lockFile, 'cfha sites watch');
  if ('holder' in lock) {
    site.log(['INFO', `Skipping this check: ${lock.holder} is running on this site`]);
    await keepPermit(site);
    return undefined;
  }
  try {
    const facts = await lookAtLockedSite(site);
    const { steps, log } = decideSiteSteps(facts, counted);
    if (facts.gate === 'open' && !steps.some((step) => step.do === 'renew lease'))
      withdrawPermit(closingReasons[facts.server]);
    log.forEach(site.log);
    checks.write(listPromotionCheckLines(facts, site.spec.database.passfile, log));
    await takeSteps(steps, { ...site, log: (line) => logToSiteAndJobLogs(line, site, checks) });
    await repair(facts);
    if (!steps.some((step) => step.do === 'promote')) await tendSummarizer(site, facts);
    return { facts, steps };
  } finally {
    lock.release();
  }
}

/**
 * Lets the guard extend the lease while another program holds the site's lock. That program closes the gate when it
 * needs to.
 */
async function keepPermit(site: Site): Promise<void> {
  if (!isRecordedOpen()) return;
  const { server } = await lookAtOwnServer(site);
  if (server === 'primary') permitExtensions(readState().epoch);
  else withdrawPermit(closingReasons[server]);
}

/**
 * Logs a line of a step, or an error. On the second site, the line also goes to the log of the job `check-promote`,
 * whose work this service does.
 */
function logToSiteAndJobLogs(line: LogLine, site: Site, checks: LookLog): void {
  site.log(line);
  if (site.site === 'second') checks.write([line]);
}

/**
 * How long an iteration of the service's loop may be silent, in ms: PostgreSQL may take ten minutes to stop. After that
 * time, the service stops notifying the systemd watchdog, and systemd restarts the service. A recovery or stop that
 * advances is not silent: it logs its progress.
 */
const maxSilenceMs = 700_000;
const watchdogIntervalMs = 15_000;

/**
 * Runs `cfha sites watch` until `stopping` returns true. `checkLog`: the log of the job `check-promote`, whose work
 * this service does.
 */
export async function watchSite(site: Site, stopping: () => boolean, checkLog: LogSink): Promise<number> {
  const last = { activeMs: monotonicMs() };
  const logOnce = skipRepeatedLines(site.log);
  const log = (line: LogLine): void => {
    last.activeMs = monotonicMs();
    logOnce(line);
  };
  const beat = (): void => void (monotonicMs() - last.activeMs < maxSilenceMs && notifyWatchdog(site.exec));
  beat();
  const beating = setInterval(beat, watchdogIntervalMs);
  const tasks = createSiteTasks(site);
  const onLook = (facts: Facts | undefined): void => tasks.forEach(({ advance }) => advance(facts));
  try {
    await runWatchLoop({ ...site, log }, last, { stopping, checks: createLookLog(checkLog), onLook });
  } finally {
    for (const { stop } of tasks) stop?.();
    clearInterval(beating);
  }
  return 0;
}

async function runWatchLoop(
  site: Site,
  last: { activeMs: number },
  {
    stopping,
    checks,
    onLook,
  }: { stopping: () => boolean; checks: LookLog; onLook: (facts: Facts | undefined) => void },
): Promise<void> {
  let wasOpen = false;
  let countedMs = -Infinity;
  const repair = createRepairer(site);
  const { failover, witnesses } = site.spec;
  while (!stopping()) {
    const beganMs = monotonicMs();
    last.activeMs = beganMs;
    const woken = readWakeRequestedMs();
    const counted = isFailureCountDue(failover, { beganMs, countedMs });
    const looked = await lookAndLogErrors(site, counted, { checks, repair });
    if (looked !== undefined) {
      wasOpen = await handleGateChange(looked.facts, { site, wasOpen });
      if (counted) countedMs = beganMs;
    }
    onLook(looked?.facts);
    const next = calculateNextLookMs(failover, looked, { beganMs, countedMs, hasWitnesses: witnesses !== undefined });
    // A pause of at least 50 ms lets Node.js handle timers and signals.
    await sleepUntilWoken(Math.max(50, next - monotonicMs()), createWakeCondition(woken, stopping));
  }
}

/**
 * Reacts to a change of the gate. If the gate has just closed, resets the clients' connections. If the gate has just
 * opened, asks the witnesses to test the port. Returns whether the gate is open now.
 */
async function handleGateChange(
  { gate, region }: Facts,
  { site, wasOpen }: { site: Site; wasOpen: boolean },
): Promise<boolean> {
  if (wasOpen && gate === 'closed') await resetClientConnections(site);
  // A region is not tested: the witnesses would connect to its virtual IP, which Pacemaker may not have started yet.
  if (!wasOpen && gate === 'open' && region === undefined) reportUnreachablePort(site);
  return gate === 'open';
}

/**
 * Logs a warning if no witness can connect although cfha has opened the port: another firewall may block the port. The
 * probe runs in the background.
 */
function reportUnreachablePort(site: Site): void {
  probeFromWitnesses(site).then(
    (seen) => {
      if (seen?.reached === 0)
        site.log([
          'WARNING',
          `The gate is open, but none of ${seen.tried} witnesses reaches the port: check the other firewalls`,
        ]);
    },
    (error: unknown) => site.log(['WARNING', `The witnesses could not test the port: ${String(error)}`]),
  );
}

/** Runs `lookAndActOnce`, and logs an `OperationalError` instead of throwing it. The next iteration tries again. */
async function lookAndLogErrors(site: Site, counted: boolean, watch: Watch): Promise<LookResult | undefined> {
  const { checks } = watch;
  checks.beginLook();
  try {
    return await lookAndActOnce(site, counted, watch);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    logToSiteAndJobLogs(['ERROR', error.message], site, checks);
    return undefined;
  }
}

/**
 * Returns a function that returns true when the loop must stop sleeping: the service stops, a job has finished, or the
 * saved state has changed.
 */
function createWakeCondition(woken: number, stopping: () => boolean): () => boolean {
  const known = readStateChangedMs();
  return () => stopping() || readWakeRequestedMs() !== woken || readStateChangedMs() !== known;
}

async function sleepUntilWoken(ms: number, ended: () => boolean): Promise<void> {
  for (let left = ms; left > 0 && !ended(); left -= 100) await sleep(Math.min(100, left));
}
