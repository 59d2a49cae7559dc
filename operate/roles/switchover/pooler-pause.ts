// Pauses the connection poolers (PgBouncer) during a planned stop of the primary, so that their clients wait and see no
// error. If a pooler stayed paused, its clients could not reach the database. So the systemd unit
// cfha-resume-poolers.service (`guardUnit`) starts before the pause. That unit waits for a file lock that this process
// holds, and then resumes the poolers. The kernel releases the lock when this process ends, so the poolers are resumed
// even if this process is killed. If its node is lost, the watcher of another node resumes them.
import { performChange, type ChangeOptions, type ChangeTerminal } from '../../../lib/command/change.ts';
import type { Report } from '../../../lib/command/plan.ts';
import { takeFileLock } from '../../../lib/host/files/file-lock.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { getInvokedPath } from '../../../lib/host/processes/own-executable.ts';
import { readPoolers, type Poolers } from '../../../lib/postgres/client/pooler.ts';
import {
  callEachPoolerDatabase,
  expectNotPaused,
  pauseDatabase,
  resumeDatabase,
  testPause,
} from '../../../lib/postgres/client/pooler-databases.ts';
import { regionFileAdvice } from '../../../lib/region-variable.ts';
import { executablePath } from '../../../meta/executable-path.ts';
import { isUnitActive, isUnitActiveArgv, transientUnitArgv } from '../../../lib/host/processes/systemd.ts';
import { listOwnWork } from '../../../lib/changes/own-node.ts';
import { forgetMark, recordMark } from '../../../lib/pacemaker/own-marks.ts';

const lockFile = '/run/cfha-poolers/pause.lock';
const guardUnit = 'cfha-resume-poolers.service';
/** After this time `guardUnit` resumes the poolers, even if cfha still holds the lock. */
export const maxPauseSeconds = 100;

/**
 * For the plan: returns what the poolers' clients will notice. Throws `OperationalError` if a pooler cannot be paused.
 */
export async function describePause(poolers: Poolers): Promise<readonly string[]> {
  const { problems, held } = await testPause(poolers);
  throwOnPoolerProblems(problems, 'cannot be paused');
  return [
    held.length === 0
      ? `Clients of the poolers at ${poolers.addresses.join(', ')} only wait, and stay connected.`
      : `A pool with pool_mode = session cannot pause while its clients are connected (${held.join('; ')}). Unless they disconnect within ${poolers.wait} s, the command is cancelled. To disconnect them instead, add --no-pause.`,
  ];
}

/**
 * Returns a function that pauses or resumes the poolers. The function throws `OperationalError` if a pause fails; the
 * caller must then resume the poolers.
 */
export function createPoolerPauseToggle(
  poolers: Poolers,
  exec: Exec,
  report: (line: string) => void,
): (paused: boolean) => Promise<void> {
  let lock: { readonly release: () => void } | undefined;
  return async (paused) => {
    if (paused && lock === undefined) {
      throwOnPoolerProblems(await callEachPoolerDatabase(poolers, expectNotPaused), 'cannot be paused');
      lock = await startResumeGuard(exec);
      await recordMark({ kind: 'cfha-pooler-pause' }, exec);
      await pauseAll(poolers, report);
    } else if (!paused && lock !== undefined) {
      await resumeAll(poolers, exec, report);
      lock.release();
      lock = undefined;
    }
  };
}

async function pauseAll(poolers: Poolers, report: (line: string) => void): Promise<void> {
  report(`pause the poolers: open transactions have ${poolers.wait} s to end`);
  throwOnPoolerProblems(await callEachPoolerDatabase(poolers, pauseDatabase), 'has open transactions or sessions');
}

async function resumeAll(poolers: Poolers, exec: Exec, report: (line: string) => void): Promise<void> {
  const problems = await callEachPoolerDatabase(poolers, resumeDatabase);
  report(
    problems.length === 0
      ? 'resume the poolers'
      : `a pooler is still paused (${problems.join('; ')}); ${guardUnit} repeats the attempt`,
  );
  if (problems.length > 0) return;
  await exec({ argv: ['systemctl', 'stop', guardUnit], timeoutMs: 10_000 });
  await forgetMark('cfha-pooler-pause', exec);
}

/**
 * Pauses the poolers beyond the end of this process, until `endTimedPause` on this node or for `maxPauseSeconds`. Throws
 * `OperationalError` if a pause fails; the caller must then end it.
 */
export async function beginTimedPause(poolers: Poolers, exec: Exec, report: (line: string) => void): Promise<void> {
  await endTimedPause(poolers, exec, report);
  throwOnPoolerProblems(await callEachPoolerDatabase(poolers, expectNotPaused), 'cannot be paused');
  const script = `sleep ${maxPauseSeconds}; until "$0" switchover --resume-poolers; do sleep 3; done`;
  await startGuardUnit(exec, script, executablePath);
  const change = listOwnWork().find(({ isExclusive }) => isExclusive);
  if (change !== undefined) await recordMark({ kind: 'cfha-pooler-pause' }, exec, change.id);
  await pauseAll(poolers, report);
}

/** Does nothing unless cfha has paused the poolers from this node: an administrator's own pause stays. */
export async function endTimedPause(poolers: Poolers, exec: Exec, report: (line: string) => void): Promise<void> {
  if (await isGuarded(exec)) await resumeAll(poolers, exec, report);
}

export async function isGuarded(exec: Exec): Promise<boolean> {
  return isUnitActive(await exec({ argv: isUnitActiveArgv(guardUnit), timeoutMs: 10_000 }));
}

function throwOnPoolerProblems(problems: readonly string[], says: string): void {
  if (problems.length > 0)
    throw new OperationalError(
      `a pooler ${says} (${problems.join('; ')}), so the primary was not stopped. To disconnect its clients instead, run cfha switchover, restart, standby or update with --no-pause`,
    );
}

/**
 * Takes the file lock, and starts the systemd unit that resumes the poolers when the lock is released. Returns the
 * lock.
 */
async function startResumeGuard(exec: Exec): Promise<{ readonly release: () => void }> {
  const lock = await takeFileLock(lockFile, 'cfha');
  if ('holder' in lock)
    throw new OperationalError(`${lock.holder} has paused the poolers. Wait until that command has finished`);
  const script = `flock --wait ${maxPauseSeconds} ${lockFile} true; exec "$0" switchover --resume-poolers`;
  await startGuardUnit(exec, script, getInvokedPath());
  return lock;
}

/** `script` gets the path of cfha as $0. */
async function startGuardUnit(exec: Exec, script: string, cfha: string): Promise<void> {
  const unit = [`--unit=${guardUnit}`, '--property=Restart=on-failure', '--property=RestartSec=3'];
  const { code, stderr } = await exec({
    argv: transientUnitArgv(unit, ['sh', '-c', script, cfha]),
    timeoutMs: 10_000,
  });
  if (code !== 0)
    throw new OperationalError(`${guardUnit} does not start, so the primary was not stopped: ${stderr.trim()}`);
}

/**
 * Runs `cfha switchover --resume-poolers`, which `guardUnit` calls too. Returns exit code 1 if a pooler might still be
 * paused.
 */
export function resumePoolersCommand(options: ChangeOptions, terminal: ChangeTerminal): Promise<number> {
  const work = {
    plan: ['each paused pooler of this node’s list is resumed'],
    wait: 'not at all',
    run: resumeListedPoolers,
  };
  return performChange({ plan: () => work, consent: 'implied' }, options, terminal);
}

async function resumeListedPoolers(report: Report): Promise<0> {
  const poolers = readPoolers();
  if (poolers === undefined)
    throw new OperationalError(
      `this host has no list of poolers. Run the command on a node, as root. ${regionFileAdvice}`,
    );
  const problems = await callEachPoolerDatabase(poolers, resumeDatabase);
  if (problems.length > 0) throw new OperationalError(problems.join('; '));
  const says = 'no pooler is paused';
  report('end', { code: 0, says: [says] }, says);
  return 0;
}
