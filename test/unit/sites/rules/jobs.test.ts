import { describe, expect, it } from '@jest/globals';
import type { Decision, Facts } from '../../../../sites/rules/facts.ts';
import {
  decideCheckAccess,
  decideCheckPromote,
  decideCheckStart,
  decidePrimaryInitialize,
  decideStandbyInitialize,
  decideStandbyRelease,
} from '../../../../sites/rules/job-rules.ts';
import { findJobByScriptName, findScriptName } from '../../../../sites/paths.ts';
import { formatLogLine } from '../../../../sites/rules/log-line.ts';
import { allSay, aPrimary, aStandby, silent } from '../pretend-sites.ts';

const pgpass = '/var/lib/pgsql/.pgpass';
const stopped: Facts = { ...aPrimary, server: 'stopped', gate: 'closed' };
const told = ({ exit, log: says, steps }: Decision) => [exit, says[0]?.[1], ...steps.map((step) => step.do)];
const promoted = allSay({ epoch: 2, holder: 'second', waitMs: 0 });
const primaryThere: Facts['other'] = { answers: true, inRecovery: false, timeline: 2, systemId: '7', position: 1n };

describe('check-start', () => {
  it.each<[Partial<Facts>, readonly unknown[]]>([
    [{ site: 'second', reports: undefined }, [1, 'Not on db1, exiting']],
    [{ passfile: 'missing' }, [1, `Please create ${pgpass}`]],
    [{ server: 'primary' }, [1, 'PostgreSQL is already running locally, exiting']],
    [
      { startsAs: 'nothing' },
      [1, 'This site has no data directory. If the other site is the primary, run cfha rejoin db1 --clone'],
    ],
    [{ other: primaryThere, reports: undefined }, [0, 'db2 is running as primary, not starting local database']],
    [{ other: primaryThere, reports: promoted }, [0, 'db2 is running as primary, not starting local database']],
    [
      { other: silent, reports: promoted },
      [0, 'db2 has been promoted, according to the witnesses: not starting local database'],
    ],
    [{ other: silent }, [0, 'Cannot connect to db2, starting local database', 'start server']],
    [{}, [0, 'db2 is a standby, starting local database', 'start server']],
    [{ startsAs: 'standby', other: primaryThere }, [0, 'Starting local database as a standby', 'start server']],
  ])('%j', (facts, expected) => expect(told(decideCheckStart({ ...stopped, ...facts }, pgpass))).toEqual(expected));
});

describe('check-access', () => {
  const primary: Facts = {
    ...aPrimary,
    site: 'second',
    state: { ...aPrimary.state, epoch: 2 },
    other: silent,
    reports: undefined,
  };
  it.each<[Partial<Facts>, readonly unknown[]]>([
    [{ site: 'first' }, [0, 'Not on db2, exiting']],
    [{ server: 'standby' }, [0, 'Running as standby, not opening port 5432']],
    [{ server: 'stopped' }, [1, 'PostgreSQL is not running locally, exiting.']],
    [{}, [0, 'Port 5432 already open']],
    [{ gate: 'closed' }, [0, 'Opening port 5432', 'open gate']],
    [{ gate: 'closed', reports: promoted }, [0, 'Opening port 5432', 'renew lease']],
    [
      { gate: 'closed', reports: promoted, state: { ...aPrimary.state, epoch: 0, requested: 2 } },
      [0, 'Opening port 5432', 'save state', 'renew lease'],
    ],
  ])('%j', (facts, expected) => expect(told(decideCheckAccess({ ...primary, ...facts }, 5432))).toEqual(expected));
});

describe('check-promote', () => {
  it.each<[Partial<Facts>, readonly unknown[]]>([
    [{ site: 'first' }, [0, 'Not on db2, exiting']],
    [{ passfile: 'missing' }, [1, `Please create ${pgpass}`]],
    [
      { passfile: 'open to others' },
      [1, `${pgpass} must belong to PostgreSQL's user, and no other user may read it (chmod 600)`],
    ],
    [{ server: 'stopped' }, [1, 'PostgreSQL is not running locally, exiting.']],
    [{}, [0, 'Primary db1 is up, nothing to do.']],
  ])('%j', (facts, expected) => expect(told(decideCheckPromote({ ...aStandby, ...facts }, pgpass))).toEqual(expected));
});

describe('what replaces data is refused', () => {
  const fresh: Facts = { ...aStandby, server: 'stopped', startsAs: 'nothing' };
  it.each<[Partial<Facts>, readonly unknown[]]>([
    [{ site: 'first' }, [0, 'Not on db2, exiting']],
    [{ server: 'standby' }, [1, 'The local database is still running.']],
    [{ other: silent }, [1, 'Cannot connect to db1: connect ETIMEDOUT']],
    [{ other: aPrimary.other }, [1, 'db1 is a standby, not the primary: there is nothing to copy']],
    [{}, [0, 'Overwriting database files with backup from primary', 'make gate']],
  ])('standby-initialize %j', (facts, expected) =>
    expect(told(decideStandbyInitialize({ ...fresh, ...facts }, pgpass))).toEqual(expected),
  );
  it.each<[Partial<Facts>, number]>([
    [{ site: 'first' }, 1],
    [{ server: 'standby' }, 1],
    [{ other: primaryThere }, 1],
    [{ server: 'stopped', startsAs: 'primary' }, 0],
    [{}, 0],
  ])('standby-release %j', (facts, exit) => {
    const primary: Facts = { ...aPrimary, site: 'second', other: silent };
    expect(decideStandbyRelease({ ...primary, ...facts }).exit).toBe(exit);
  });
  it.each<[Partial<Facts>, string | undefined, string]>([
    [{ site: 'second' }, undefined, 'Not on db1, exiting'],
    [{}, '/tmp/pgbackup.tar.gz', 'Cannot find database backup /tmp/pgbackup.tar.gz'],
    [{ other: primaryThere }, undefined, 'db2 is still running, not starting local database'],
    [{ other: silent }, undefined, 'Overwriting database files with backup from standby'],
  ])('primary-initialize %j', (facts, missing, words) =>
    expect(decidePrimaryInitialize({ ...stopped, ...facts }, missing).log[0]?.[1]).toBe(words),
  );
});

it('the reference’s names are links to the jobs', () => {
  expect(findJobByScriptName('pgsql-standby-check-promote')).toBe('check-promote');
  expect(findJobByScriptName('cfha')).toBeUndefined();
  expect(findScriptName('archive-wal')).toBe('pgsql-primary-archive-wal');
});

it('a line of the log has the reference’s form', () => {
  expect(formatLogLine(['INFO', 'db1 is down'], new Date(2026, 6, 24, 11, 11, 1))).toBe(
    'Jul 24 11:11:01 INFO: db1 is down\n',
  );
});
