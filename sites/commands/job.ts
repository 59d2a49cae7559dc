// Runs a job: takes the site's lock, decides, takes the steps, and returns the exit code. A job is a subcommand that
// replaces one of Red Hat's `pgsql-*` failover scripts, such as `cfha sites check-start`.
import { waitForFileLock, type LockResult } from '../../lib/host/files/file-lock.ts';
import { takeSteps } from '../site/steps.ts';
import { createJobLog, type LogSink } from '../log.ts';
import { lookAtLockedSite, lookAtSite } from '../site/site-facts.ts';
import { lockFile, findScriptName, type Job } from '../paths.ts';
import { runPrimaryInitialize, runStandbyInitialize, runStandbyRelease } from './data-replacement.ts';
import type { Decision, Facts } from '../rules/facts.ts';
import {
  decideCheckAccess,
  decideCheckPromote,
  decideCheckStart,
  decidePrimaryInitialize,
  decideStandbyInitialize,
  decideStandbyRelease,
} from '../rules/job-rules.ts';
import { findServiceUser, type PairHost, type Site } from '../config/site.ts';
import { wakeWatch } from '../site/saved-state.ts';
import { createProgressOutput, hideUnrequestedPlan, runLoggingErrors } from '../site-command.ts';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import { createReporter } from '../../lib/command/plan.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { requireBackupSpace } from './failback-backup.ts';
import { getBackupPath, readBackupDescription } from './failback-folder.ts';

/** How long a job waits for the site's lock, in ms. */
const lockWaitMs = 15_000;

export const waitForSiteLock = (command: string): Promise<LockResult> => waitForFileLock(lockFile, command, lockWaitMs);

type JobOptions = ChangeOptions & { readonly job: Exclude<Job, 'archive-wal'> };

/**
 * A job asks no question, so the plan is made once, with the lock. A job has a log of its own, and writes no journal
 * line.
 */
export async function runJob(found: PairHost, options: JobOptions, { out, err }: Output): Promise<number> {
  const { job } = options;
  const print = createProgressOutput(createReporter(options.json, { out }));
  const log: LogSink = options.plan ? ([, text]) => print(text) : createJobLog(job, print);
  if (found.site === undefined) {
    log(['ERROR', `This host is neither ${found.spec.first.host} nor ${found.spec.second.host}`]);
    return 1;
  }
  const exec = createSpawnExec();
  const site: Site = { ...found, site: found.site, exec, log, user: await findServiceUser(found.spec, exec) };
  const perform = async (): Promise<number> => {
    const proposal = await proposeJob(site, options);
    return performChange({ plan: () => proposal, consent: 'implied' }, options, { out, err });
  };
  if (options.plan) return runLoggingErrors(site, perform);
  const lock = await waitForSiteLock(findScriptName(job));
  if (!('holder' in lock)) return runLoggingErrors(site, perform).finally(lock.release).finally(wakeWatch);
  log([
    'WARNING',
    `${findScriptName(job)}: ${lock.holder} is running on this site, exiting; run this job again when that program has finished`,
  ]);
  return 1;
}

/** `transfer` moves the data after the steps, unless the decision has none. */
type JobPlan = Decision & Readonly<{ transfer?: Readonly<{ says: string; run: () => Promise<number> }> }>;

async function proposeJob(site: Site, options: JobOptions): Promise<Proposal> {
  const facts = await (options.plan || !options.job.startsWith('check-') ? lookAtSite(site) : lookAtLockedSite(site));
  const { exit, steps, log, transfer } = planJob(options.job, site, facts);
  const reason = log.map(([, text]) => text).join('; ');
  if (steps.length === 0) {
    log.forEach(site.log);
    const ending = exit === 0 ? { nothing: reason } : { refused: reason, code: exit };
    return options.json ? ending : { ...ending, print: () => undefined };
  }
  const work = async (): Promise<number> => {
    // Free space and the ssh connection to the first site are tested before clients are blocked, so that a failed test
    // causes no outage.
    if (options.job === 'standby-release') await requireBackupSpace(site);
    log.forEach(site.log);
    return (await takeSteps(steps, site)) && transfer !== undefined ? transfer.run() : exit;
  };
  const plan = [...steps.map((step) => step.do), ...(transfer === undefined ? [] : [transfer.says])];
  return hideUnrequestedPlan(
    { plan, warnings: transfer === undefined ? [reason] : [], run: () => runLoggingErrors(site, work) },
    options,
  );
}

function planJob(job: JobOptions['job'], site: Site, facts: Facts): JobPlan {
  const { database, postgres, first, second } = site.spec;
  switch (job) {
    case 'check-start':
      return addMissingGate(decideCheckStart(facts, database.passfile), facts);
    case 'check-access':
      return addMissingGate(decideCheckAccess(facts, postgres.port), facts);
    case 'check-promote':
      return addMissingGate(decideCheckPromote(facts, database.passfile), facts);
    case 'standby-initialize': {
      const says = `replace ${postgres.data} by a base backup of ${first.host}, and start the standby; commits that only this site has are lost`;
      const run = () => runStandbyInitialize(site);
      return { ...decideStandbyInitialize(facts, database.passfile), transfer: { says, run } };
    }
    case 'standby-release': {
      const says = `stop and disable the database, and send its data to ${first.host}`;
      return { ...decideStandbyRelease(facts), transfer: { says, run: () => runStandbyRelease(site, facts) } };
    }
    case 'primary-initialize': {
      const backup = readBackupDescription(site.spec);
      if (backup === undefined) return decidePrimaryInitialize(facts, getBackupPath(site.spec));
      const says = `replace ${postgres.data} by the data that ${second.host} has sent, and start the primary; commits that only this site has are lost`;
      const run = () => runPrimaryInitialize(site, facts, backup);
      return { ...decidePrimaryInitialize(facts, undefined), transfer: { says, run } };
    }
  }
}

/** The gate must exist before PostgreSQL starts, or clients could reach a server that must not accept them. */
function addMissingGate(decision: Decision, { gate }: Facts): Decision {
  return gate === 'absent' ? { ...decision, steps: [{ do: 'make gate' }, ...decision.steps] } : decision;
}
