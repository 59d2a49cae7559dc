// Opens, closes and restores the gate, which is the nftables table that admits clients to PostgreSQL's port. The gate's
// record has the state that is wanted; the table and the barrier each enforce it.
import { monotonicMs, waitUntil } from '../../lib/host/clock.ts';
import { takeFileLock, waitForFileLock } from '../../lib/host/files/file-lock.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import {
  buildGateRuleset,
  listGateArgv,
  nftArgv,
  buildOpenGateInput,
  parseGateState,
  type GateState,
} from '../../lib/host/network/nftables.ts';
import type { Site } from '../config/site.ts';
import { calculateLeaseMs } from '../lease/majority.ts';
import { isBarrierRaised, raiseBarrier } from './barrier.ts';
import { buildGateRules } from './clients.ts';
import { ensureGuard, takeNoticeOfGuardEnd } from './guard-unit.ts';
import { explainEndOfLease } from './permit.ts';
import { gateRecordFile } from './record.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { isRecordedOpen, readOpenUntilMs, recordOpenUntil } from './deadline.ts';

type TableSite = Pick<Site, 'exec' | 'spec' | 'site'>;

const nftTimeoutMs = 5000;
const shortestOpeningMs = 50;

export async function readGateState(exec: Exec, port: number): Promise<GateState> {
  return parseGateState(await exec({ argv: listGateArgv, timeoutMs: nftTimeoutMs }), port);
}

/** Replaces the table in one transaction. The new table is closed, unless `opening` opens it. */
async function replaceTable(site: TableSite, opening = ''): Promise<void> {
  const input = buildGateRuleset(buildGateRules(site)) + opening;
  const { code, stderr, failure } = await site.exec({ argv: nftArgv(input), timeoutMs: nftTimeoutMs });
  if (code !== 0) throw new OperationalError(`nft: ${failure ?? stderr.trim().slice(0, 200)}`);
}

/**
 * Lets the table admit clients until a deadline, and creates it if it was flushed. The kernel's timeout starts only
 * when nft runs, so a slow call is repeated with a timeout that allows for the delay. Returns false, with a closed
 * table, if no time is left.
 */
export async function openTable(site: TableSite, readUntilMs: () => number, now = monotonicMs): Promise<boolean> {
  for (let delayMs = 0; ;) {
    const beganMs = now();
    const untilMs = readUntilMs();
    const forMs = untilMs - beganMs - delayMs;
    if (forMs < shortestOpeningMs) break;
    const input = buildOpenGateInput(site.spec.postgres.port, untilMs === Infinity ? undefined : forMs);
    const { code } = await site.exec({ argv: nftArgv(input), timeoutMs: nftTimeoutMs });
    if (code !== 0) await replaceTable(site, input);
    const tookMs = now() - beganMs;
    if (tookMs <= delayMs + forMs / 6) return true;
    delayMs = Math.min(tookMs, (readUntilMs() - now()) / 2);
    if (delayMs < 0) break;
  }
  await replaceTable(site);
  return false;
}

/**
 * A failure of the barrier stops no step, because the table still works. `cfha status` reports a guard that does
 * not work.
 */
async function logBarrierFailure(site: Site, change: Promise<unknown>): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    site.log(['ERROR', `The barrier has failed: ${error.message}`]);
  }
}

/**
 * Creates the gate open and without a time limit, so that no client is cut off. `cfha sites migrate` needs this on a
 * running primary. The time limit is set when this site first renews its lease. The caller must ensure that nothing can
 * promote the other site until then.
 */
export async function createOpenGate(site: Site): Promise<void> {
  await openTable(site, () => Infinity);
  recordOpenUntil(Infinity);
}

/** Keeps an extension by the guard from undoing a closing. */
const extensionLockFile = '/run/cfha-global/extension.lock';

/** Changes the gate's record after any extension that is under way, but waits only for `waitMs`. */
export async function recordWithoutExtension(untilMs: number, waitMs: number): Promise<void> {
  // The first write keeps the guard from beginning further extensions.
  recordOpenUntil(untilMs);
  const lock = await waitForFileLock(extensionLockFile, 'a change of the gate', waitMs);
  try {
    recordOpenUntil(untilMs);
  } finally {
    if ('release' in lock) lock.release();
  }
}

export async function closeGate(site: Site, because: string): Promise<void> {
  const wasOpen = isRecordedOpen();
  // An extension that is held up for a whole lease has expired by then.
  await recordWithoutExtension(0, calculateLeaseMs(site.spec.failover));
  await replaceTable(site).finally(() => logBarrierFailure(site, raiseBarrier(site)));
  if (wasOpen) site.log(['WARNING', `The gate is closed: ${because}`]);
}

/** Keeps a gate that is still open so until the latest grant ends. Needs no lock of the site. */
export async function extendOpenGate(site: Site, readGrantedMs: () => number): Promise<void> {
  const lock = await takeFileLock(extensionLockFile, 'cfha sites guard');
  if ('holder' in lock) return;
  try {
    const presentMs = readOpenUntilMs();
    const untilMs = readGrantedMs();
    if (presentMs <= monotonicMs() || presentMs >= untilMs) return;
    recordOpenUntil(untilMs);
    await openTable(site, readOpenUntilMs);
  } finally {
    lock.release();
  }
}

/**
 * Opens PostgreSQL's port to clients until `untilMs` (monotonic clock, ms). Returns false if that time has come before
 * the port is open.
 */
export async function openGate(site: Site, untilMs = Infinity): Promise<boolean> {
  const wasOpen = isRecordedOpen();
  if (!(await (wasOpen ? prolongTable(site, untilMs) : openTable(site, () => untilMs)))) {
    recordOpenUntil(0);
    site.log(['WARNING', 'The gate is closed: the lease has ended before nft could apply it']);
    return false;
  }
  if (wasOpen) return true;
  recordOpenUntil(untilMs);
  await logBarrierFailure(site, waitForLifting(site, untilMs));
  return true;
}

/** The guard must learn of a renewal at once, even if nft is slow. The guard may also have had a later one. */
function prolongTable(site: Site, untilMs: number): Promise<boolean> {
  const presentMs = readOpenUntilMs();
  if (presentMs < untilMs || presentMs === Infinity) recordOpenUntil(untilMs);
  return openTable(site, readOpenUntilMs);
}

/** The wait leaves the time for the next renewal. */
async function waitForLifting(site: Site, untilMs: number): Promise<void> {
  const seconds = Math.min(10_000, (untilMs - monotonicMs()) / 6) / 1000;
  if (!(await waitUntil(async () => !(await isBarrierRaised(site)), seconds)))
    site.log(['WARNING', 'Clients wait until the service cfha-global-guard has lifted the barrier']);
}

/**
 * Makes the table and the barrier agree with the gate's record, as after a reboot or a reload of the firewall. Returns
 * the gate's state.
 */
export async function restoreGate(site: Site): Promise<GateState> {
  const found = await readGateState(site.exec, site.spec.postgres.port);
  if (isRecordedOpen()) {
    if (found === 'open') return found;
    site.log(['WARNING', `The gate (packet filter) is ${found}, although this site may accept clients: opening it`]);
    return (await openTable(site, readOpenUntilMs)) ? 'open' : 'closed';
  }
  await restoreClosedGate(site, found);
  return 'closed';
}

async function restoreClosedGate(site: Site, found: GateState): Promise<void> {
  // After a boot there is neither a table nor a record.
  const isRecorded = exists(gateRecordFile);
  if (found === 'absent' && isRecorded)
    site.log(['WARNING', 'The gate (packet filter) is missing: creating it, closed']);
  await (found === 'closed' && isRecorded
    ? logBarrierFailure(site, raiseBarrier(site))
    : closeGate(site, explainEndOfLease()));
}

/** Restores the gate, and starts its guard. The caller must hold the site's lock. */
export async function maintainGate(site: Site): Promise<GateState> {
  if (takeNoticeOfGuardEnd() && readOpenUntilMs() > 0)
    site.log([
      'WARNING',
      'The gate is closed: the service cfha-global-guard was stopped or has died, so the barrier shuts clients out until it runs again',
    ]);
  const state = await restoreGate(site);
  await logBarrierFailure(site, ensureGuard(site));
  return state;
}
