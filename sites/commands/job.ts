// Runs a job: takes the site's lock, decides, takes the steps, and returns the exit code. A job is a subcommand that replaces one of Red
// Hat's `pgsql-*` failover scripts, such as `cfha sites check-start`.
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { becomeUser, getOwnIdentity } from '../../lib/host/identity.ts';
import { takeFileLock, type LockResult } from '../../lib/host/files/file-lock.ts';
import { takeSteps } from '../site/steps.ts';
import { archiveWalFile } from './wal-archive.ts';
import { createJobLog } from '../log.ts';
import { lookAtSite } from '../site/site-facts.ts';
import { lockFile, findScriptName, type Job } from '../paths.ts';
import { runPrimaryInitialize, runStandbyInitialize, runStandbyRelease } from './data-replacement.ts';
import type { Decision, Facts } from '../rules/facts.ts';
import { decideCheckAccess, decideCheckPromote, decideCheckStart } from '../rules/job-rules.ts';
import { findServiceUser, type PairHost, type Site } from '../config/site.ts';
import { wakeWatch } from '../site/saved-state.ts';

export type JobExecAndOutput = { readonly exec: Exec; readonly out: (text: string) => void };

/** How long a job waits for the site's lock, in ms. */
const lockWaitMs = 15_000;

export async function runJob(job: Job, rest: readonly string[], found: PairHost & JobExecAndOutput): Promise<0 | 1> {
  const say = createJobLog(job, found.out);
  if (job === 'archive-wal') {
    // If root calls the job, the job drops its privileges and continues as the service user.
    if (getOwnIdentity().uid === 0) becomeUser(await findServiceUser(found.spec, found.exec));
    return archiveWalFile({ ...found, say }, rest);
  }
  const { site } = found;
  if (site === undefined) {
    say(['ERROR', `This host is neither ${found.spec.first.host} nor ${found.spec.second.host}`]);
    return 1;
  }
  const here: Site = { ...found, site, log: say, user: await findServiceUser(found.spec, found.exec) };
  const lock = await waitForSiteLock(findScriptName(job));
  if ('holder' in lock) {
    say([
      'WARNING',
      `${findScriptName(job)}: ${lock.holder} is running on this site, exiting; run this job again when that program has finished`,
    ]);
    return 1;
  }
  try {
    return await dispatchJob(job, here);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    say(['ERROR', error.message]);
    return 1;
  } finally {
    lock.release();
    wakeWatch();
  }
}

/**
 * Takes the site's lock for a command, and waits up to `ms` milliseconds for the lock. After a timeout, returns the name of the program
 * that holds the lock.
 */
export async function waitForSiteLock(command: string, ms = lockWaitMs): Promise<LockResult> {
  for (const end = monotonicMs() + ms; ;) {
    const lock = await takeFileLock(lockFile, command);
    if (!('holder' in lock) || monotonicMs() > end) return lock;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

function dispatchJob(job: Exclude<Job, 'archive-wal'>, site: Site): Promise<0 | 1> {
  const { passfile } = site.spec.database;
  switch (job) {
    case 'check-start':
      return decideAndTakeSteps((facts) => decideCheckStart(facts, passfile), site);
    case 'check-access':
      return decideAndTakeSteps((facts) => decideCheckAccess(facts, site.spec.postgres.port), site);
    case 'check-promote':
      return decideAndTakeSteps((facts) => decideCheckPromote(facts, passfile), site);
    case 'standby-initialize':
      return runStandbyInitialize(site);
    case 'standby-release':
      return runStandbyRelease(site);
    case 'primary-initialize':
      return runPrimaryInitialize(site);
  }
}

async function decideAndTakeSteps(decide: (facts: Facts) => Decision, site: Site): Promise<0 | 1> {
  const facts = await lookAtSite(site);
  const { exit, steps, log: says } = decide(facts);
  says.forEach(site.log);
  // The gate (the packet filter) must exist before PostgreSQL starts, or clients could reach a server that must not accept them.
  if (facts.gate === 'absent') await takeSteps([{ do: 'make gate' }], site);
  await takeSteps(steps, site);
  return exit;
}
