// Starts and removes the guard's systemd unit. The unit is in /run, and the watch and the jobs write it.
import { monotonicMs } from '../../lib/host/clock.ts';
import { deleteFile, exists, readText } from '../../lib/host/files/disk.ts';
import { buildBlockingRule, changeRuleArgv } from '../../lib/host/network/routing-rules.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import { formatUnit, type Directives } from '../../lib/host/system-files/unit-text.ts';
import { buildSiteManagerSandbox, buildWatchdogDirectives } from '../../lib/host/unit-sandbox.ts';
import { programCommit, programVersion } from '../../meta/program-version.ts';
import type { Site } from '../config/site.ts';
import { calculateLeaseMs } from '../lease/majority.ts';
import { runProgram, stopUnitIfKnown } from '../site/programs.ts';
import { writePublicFile } from '../site/public-file.ts';
import { buildBarrierRules, listAddressFamilies, removeBarrier } from './barrier.ts';

export const guardUnitName = 'cfha-global-guard.service';
const unitFile = `/run/systemd/system/${guardUnitName}`;
/** Has the time of the guard's last successful round (monotonic clock, ms). */
const roundFile = '/run/cfha-global/guard';

/**
 * Exists from before a planned restart until the former guard has ended. The table and the watch enforce the lease
 * meanwhile.
 */
const restartFile = '/run/cfha-global/guard-restart';
const unlessRestarting = ['-/bin/sh', '-c', 'test -e "$0" || exec "$@"', restartFile] as const;

export const announceGuardRestart = (): void => writePublicFile(restartFile, '');
export const forgetGuardRestart = (): void => deleteFile(restartFile);

/**
 * systemd creates this file when it raises the barrier for a guard that has ended. A guard that was killed cannot log
 * that.
 */
const endFile = '/run/cfha-global/guard-ended';

/** Returns true once after each time that systemd has raised the barrier. */
export function takeNoticeOfGuardEnd(): boolean {
  if (!exists(endFile)) return false;
  deleteFile(endFile);
  return true;
}

/** The guard compares the routing rules with the gate's record this often, and whenever the gate opens or closes. */
export const guardRoundMs = 2000;

export const recordGuardRound = (): void => writePublicFile(roundFile, `${monotonicMs()}\n`);

export const isGuardWorking = (): boolean => monotonicMs() - Number(readText(roundFile)) < 5 * guardRoundMs;

const describeLease = ({ witnesses, failover }: Site['spec']): string =>
  witnesses === undefined
    ? 'No lease.'
    : `A lease of ${calculateLeaseMs(failover)} ms from ${witnesses.hosts.join(', ')}.`;

function listStopCommands(site: Omit<Site, 'log'>): Directives[] {
  const rule = buildBlockingRule(buildBarrierRules(site));
  const raisings =
    site.spec.witnesses === undefined
      ? []
      : [...listAddressFamilies().map((family) => changeRuleArgv(family, 'add', rule)), ['/bin/touch', endFile]];
  return [
    '# Without a guard, nothing would raise the barrier at the end of a lease.',
    ...raisings.map((argv) => ({ ExecStopPost: [...unlessRestarting, ...argv] })),
    { ExecStopPost: ['/bin/rm', '-f', roundFile, restartFile] },
  ];
}

function formatGuardUnit(site: Omit<Site, 'log'>): string {
  const rules = buildBarrierRules(site);
  return formatUnit({
    comment: `Written by cfha ${programVersion} (commit ${programCommit}). The barrier on port ${rules.port} exempts ${rules.always.join(', ')}. ${describeLease(site.spec)}`,
    Unit: [
      { Description: 'The pair of sites: keeps clients from a site without a lease', StartLimitIntervalSec: 0 },
      '# In a shutdown, the guard outlives PostgreSQL.',
      { DefaultDependencies: 'no' },
    ],
    Service: [
      { ExecStart: [findOwnExecutable() ?? 'cfha', 'sites', 'guard'], Restart: 'always', RestartSec: '200ms' },
      ...listStopCommands(site),
      { TimeoutStopSec: 10, Nice: -15, OOMScoreAdjust: -1000 },
      buildSiteManagerSandbox(),
      buildWatchdogDirectives(20),
    ],
  });
}

/**
 * Once this process has seen its own unit, any other text comes from a later installation, which is about to restart
 * this process.
 */
let hasSeenOwnUnit = false;

/** Starts the guard, unless one works with this build and this file. Does not wait for its first round. */
export async function ensureGuard(site: Omit<Site, 'log'>): Promise<void> {
  const isCurrent = hasSeenOwnUnit ? exists(unitFile) : readText(unitFile) === formatGuardUnit(site);
  if (!isCurrent) await restartGuard(site, ['--no-block']);
  else if (!isGuardWorking()) await runProgram(site, ['systemctl', 'start', '--no-block', guardUnitName], 20);
  hasSeenOwnUnit = true;
}

/** Replaces the guard without raising the barrier. */
export async function restartGuard(site: Omit<Site, 'log'>, options: readonly string[] = []): Promise<void> {
  writePublicFile(unitFile, formatGuardUnit(site));
  await runProgram(site, ['systemctl', 'daemon-reload'], 60);
  // A guard that hangs cannot announce its restart by itself.
  announceGuardRestart();
  await runProgram(site, ['systemctl', 'restart', ...options, guardUnitName], 20);
}

/**
 * systemd must forget the unit's `ExecStopPost` before the stop, or it would raise the barrier against the clients of a
 * healthy primary.
 */
export async function removeGuardAndBarrier(exec: Exec, remove = deleteFile): Promise<void> {
  remove(unitFile);
  await runProgram({ exec }, ['systemctl', 'daemon-reload'], 60);
  await stopUnitIfKnown(exec, guardUnitName);
  remove(roundFile);
  remove(endFile);
  await removeBarrier(exec);
}
