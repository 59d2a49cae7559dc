// Decides what each job does. A job replaces one of Red Hat's `pgsql-*` scripts, and has that script's exit codes and
// log lines. Unlike the scripts, the jobs also apply cfha's rules against two sites that accept clients at the same
// time.
import {
  answersAsPrimary,
  createDecision,
  createRefusal,
  getOtherHostName,
  planClientCutOff,
  refusesCheck,
  type Decision,
  type Facts,
  type LogLine,
} from './facts.ts';
import { startsThroughCheck } from './host-files.ts';
import { decideSiteSteps } from './situations.ts';
import { isEpochSuperseded } from '../lease/majority.ts';
import { nameOwnCommands } from './advised-commands.ts';

const getOwnHostName = ({ hosts, site }: Facts): string => hosts[site];

/**
 * Refuses a job if the password file is missing or readable by other users. libpq ignores a password file that other
 * users can read, so every check of the other site would fail.
 */
function guardWithPassfileCheck(facts: Facts, passfile: string, rule: (facts: Facts) => Decision): Decision {
  if (facts.passfile === 'missing') return createRefusal(['ERROR', `Please create ${passfile}`]);
  if (facts.passfile === 'open to others')
    return createRefusal([
      'ERROR',
      `${passfile} must belong to PostgreSQL's user, and no other user may read it (chmod 600)`,
    ]);
  return rule(facts);
}

/** Decides `check-start`, which runs at boot: whether PostgreSQL starts, and in which role. */
export function decideCheckStart(facts: Facts, passfile: string): Decision {
  if (!startsThroughCheck(facts.site, facts.reports !== undefined))
    return createRefusal(['INFO', `Not on ${facts.hosts.first}, exiting`]);
  return guardWithPassfileCheck(facts, passfile, () => {
    if (facts.server !== 'stopped') return createRefusal(['WARNING', 'PostgreSQL is already running locally, exiting']);
    if (facts.startsAs === 'nothing')
      return createRefusal([
        'ERROR',
        `This site has no data directory. If the other site is the primary, run ${nameOwnCommands(facts).rejoin} --clone`,
      ]);
    // A standby is always allowed to start, because it accepts no writes.
    return facts.startsAs === 'standby'
      ? createDecision(['INFO', 'Starting local database as a standby'], startServerStep)
      : decidePrimaryStart(facts);
  });
}

function decidePrimaryStart(facts: Facts): Decision {
  const { other, reports, site, state } = facts;
  const runs = answersAsPrimary(other);
  // With witnesses, PostgreSQL may start even if the other site claims to be the primary, because that claim could be
  // forged. The start is safe: the port stays closed to clients until the other site or a majority of the witnesses
  // renews this site's lease.
  const isSuperseded = reports !== undefined && isEpochSuperseded(reports, site, state.epoch);
  if (isSuperseded || (reports === undefined && runs)) {
    const reason = runs ? 'is running as primary,' : 'has been promoted, according to the witnesses:';
    return createDecision(['INFO', `${getOtherHostName(facts)} ${reason} not starting local database`]);
  }
  return createPrimaryStartDecision(facts, runs);
}

/**
 * Returns the decision to start this site's primary, with the reason as the log line. `isOtherPrimary`: whether the
 * other site answers as a primary.
 */
function createPrimaryStartDecision(facts: Facts, isOtherPrimary: boolean): Decision {
  if (isOtherPrimary)
    return createDecision(
      [
        'WARNING',
        `${getOtherHostName(facts)} is running as primary, and no majority of the witnesses confirms it: starting local database; its port stays closed to clients until the lease is renewed`,
      ],
      startServerStep,
    );
  const why = facts.other.answers
    ? `${getOtherHostName(facts)} is a standby`
    : `Cannot connect to ${getOtherHostName(facts)}`;
  return createDecision(['INFO', `${why}, starting local database`], startServerStep);
}

const startServerStep = { do: 'start server' } as const;

/** Decides `check-access`, which runs at boot of the second site: whether PostgreSQL's port opens to clients. */
export function decideCheckAccess(facts: Facts, port: number): Decision {
  if (facts.site !== 'second') return createDecision(['INFO', `Not on ${facts.hosts.second}, exiting`]);
  if (facts.server === 'standby') return createDecision(['INFO', `Running as standby, not opening port ${port}`]);
  if (facts.server !== 'primary') return createRefusal(['WARNING', 'PostgreSQL is not running locally, exiting.']);
  if (facts.gate === 'open') return createDecision(['WARNING', `Port ${port} already open`]);
  const decision = decideSiteSteps(facts);
  if (!decision.steps.some((step) => step.do === 'open gate' || step.do === 'renew lease')) return decision;
  return {
    ...decision,
    log: [
      ...decision.log.filter(([level]) => level === 'WARNING' || level === 'ERROR'),
      ['INFO', `Opening port ${port}`],
    ],
  };
}

/**
 * Decides `check-promote`: whether the second site is promoted. After `cfha sites install --cron`, cron runs this job
 * every minute.
 */
export function decideCheckPromote(facts: Facts, passfile: string): Decision {
  if (facts.site !== 'second') return createDecision(['INFO', `Not on ${facts.hosts.second}, exiting`]);
  return guardWithPassfileCheck(facts, passfile, () =>
    facts.server === 'stopped' || facts.server === 'starting'
      ? createRefusal(['WARNING', 'PostgreSQL is not running locally, exiting.'])
      : decideSiteSteps(facts),
  );
}

/**
 * Returns the lines that `cfha sites watch` adds to the log of the job `check-promote` in one check. The service
 * replaces that job, but monitoring may still read the job's log. `decided`: the lines of the service's own decision.
 * Without a usable password file the job would log an error and exit, but the service continues. The log then gets both
 * that error and `decided`.
 */
export function listPromotionCheckLines(
  facts: Facts,
  passfile: string,
  decided: readonly LogLine[],
): readonly LogLine[] {
  const { exit, log } = decideCheckPromote(facts, passfile);
  if (facts.site !== 'second') return log;
  return exit === 0 ? decided : [...log, ...decided.filter(([level]) => level !== 'DEBUG')];
}

/** Decides `standby-initialize`: whether a base backup of the first site may replace the second site's data. */
export function decideStandbyInitialize(facts: Facts, passfile: string): Decision {
  if (facts.site !== 'second') return createDecision(['INFO', `Not on ${facts.hosts.second}, exiting`]);
  return guardWithPassfileCheck(facts, passfile, () => {
    if (facts.server !== 'stopped')
      return createRefusal(
        ['ERROR', 'The local database is still running.'],
        [
          'ERROR',
          `Please verify that ${getOtherHostName(facts)} is the current primary, and then stop the local database.`,
        ],
      );
    if (!facts.other.answers)
      return createRefusal(['ERROR', `Cannot connect to ${getOtherHostName(facts)}: ${facts.other.because}`]);
    if (facts.other.inRecovery)
      return createRefusal([
        'ERROR',
        `${getOtherHostName(facts)} is a standby, not the primary: there is nothing to copy`,
      ]);
    const overwriting = 'Overwriting database files with backup from primary';
    return createDecision(['INFO', overwriting], { do: 'make gate' });
  });
}

const failbackReason = 'a failback sends the data to the first site';

/**
 * Decides `standby-release`, the first part of a failback: whether the second site stops and sends its data to the
 * first site.
 */
export function decideStandbyRelease(facts: Facts): Decision {
  if (facts.site !== 'second')
    return createRefusal(['ERROR', `Not on ${facts.hosts.second}: ${getOwnHostName(facts)} has nothing to release`]);
  const { other, startsAs } = facts;
  if (answersAsPrimary(other))
    return createRefusal(['ERROR', `${getOtherHostName(facts)} is the primary: there is nothing to release`]);
  // An earlier, interrupted run of this job may have stopped PostgreSQL already.
  if (facts.server === 'stopped' && startsAs === 'primary')
    return createDecision(['INFO', 'Blocking incoming connections'], { do: 'close gate', because: failbackReason });
  if (facts.server !== 'primary')
    return createRefusal([
      'ERROR',
      `The local database is not running as primary (${facts.server}): there is nothing to release`,
    ]);
  return createDecision(['INFO', 'Blocking incoming connections'], ...planClientCutOff(failbackReason));
}

/**
 * Decides `primary-initialize`, the second part of a failback: whether the first site replaces its data with the
 * received backup.
 */
export function decidePrimaryInitialize(facts: Facts, missingBackupPath: string | undefined): Decision {
  if (facts.site !== 'first') return createRefusal(['ERROR', `Not on ${facts.hosts.first}, exiting`]);
  if (missingBackupPath !== undefined)
    return createRefusal(
      ['ERROR', `Cannot find database backup ${missingBackupPath}`],
      ['ERROR', `Run pgsql-standby-release on ${facts.hosts.second} first`],
    );
  return facts.other.answers || refusesCheck(facts.other)
    ? createRefusal(['ERROR', `${facts.hosts.second} is still running, not starting local database`])
    : createDecision(['INFO', 'Overwriting database files with backup from standby'], { do: 'make gate' });
}
