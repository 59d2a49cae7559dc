// What each job of the reference architecture does on a site.
import { describe, expect, it } from '@jest/globals';
import type { Decision, Facts, LogLine, Step } from '../../../../sites/rules/facts.ts';
import {
  decideCheckAccess,
  decideCheckPromote,
  decideCheckStart,
  decidePrimaryInitialize,
  decideStandbyInitialize,
  decideStandbyRelease,
} from '../../../../sites/rules/job-rules.ts';
import { aPrimary, aStandby, silent } from '../pretend-sites.ts';

const promoted = { answers: true, inRecovery: false, timeline: 2, systemId: '7', position: 100n } as const;

describe('the jobs', () => {
  const start: Step = { do: 'start server' };
  const block: Step = { do: 'close gate', because: expect.any(String) as unknown as string };
  const stopped: Facts = { ...aPrimary, server: 'stopped', gate: 'closed' };
  const second: Facts = { ...aPrimary, site: 'second', other: silent };
  const fresh: Facts = { ...aStandby, server: 'stopped', startsAs: 'nothing' };
  const there: Facts['other'] = promoted;
  const done = (line: LogLine, ...steps: readonly Step[]): Decision => ({ exit: 0, log: [line], steps });
  const refused = (...log: readonly LogLine[]): Decision => ({ exit: 1, log, steps: [] });
  const notRunning: LogLine = ['WARNING', 'PostgreSQL is not running locally, exiting.'];
  const blocking: LogLine = ['INFO', 'Blocking incoming connections'];

  it.each<[string, () => Decision, Decision]>([
    [
      'check-start on the second site without witnesses',
      () => decideCheckStart({ ...stopped, site: 'second', reports: undefined }, '/p'),
      refused(['INFO', 'Not on db1, exiting']),
    ],
    [
      'check-start without a password file',
      () => decideCheckStart({ ...stopped, passfile: 'missing' }, '/p'),
      refused(['ERROR', 'Please create /p']),
    ],
    [
      'check-start with an open password file',
      () => decideCheckStart({ ...stopped, passfile: 'open to others' }, '/p'),
      refused(['ERROR', expect.stringMatching(/^\/p must belong .*\(chmod 600\)$/) as unknown as string]),
    ],
    [
      'check-start of a running server',
      () => decideCheckStart(aPrimary, '/p'),
      refused(['WARNING', 'PostgreSQL is already running locally, exiting']),
    ],
    [
      'check-start without data',
      () => decideCheckStart({ ...stopped, startsAs: 'nothing' }, '/p'),
      refused([
        'ERROR',
        'This site has no data directory. If the other site is the primary, run cfha rejoin db1 --clone',
      ]),
    ],
    [
      'check-start beside a primary that no witness confirms',
      () => decideCheckStart({ ...stopped, other: there }, '/p'),
      done(
        [
          'WARNING',
          'db2 is running as primary, and no majority of the witnesses confirms it: starting local database; its port stays closed to clients until the lease is renewed',
        ],
        start,
      ),
    ],
    ['check-access on the first site', () => decideCheckAccess(aPrimary, 5432), done(['INFO', 'Not on db2, exiting'])],
    [
      'check-access on a standby',
      () => decideCheckAccess(aStandby, 5432),
      done(['INFO', 'Running as standby, not opening port 5432']),
    ],
    [
      'check-access without a server',
      () => decideCheckAccess({ ...second, server: 'hung' }, 5432),
      refused(notRunning),
    ],
    [
      'check-access with an open gate',
      () => decideCheckAccess(second, 5432),
      done(['WARNING', 'Port 5432 already open']),
    ],
    [
      'check-promote on the first site',
      () => decideCheckPromote(aPrimary, '/p'),
      done(['INFO', 'Not on db2, exiting']),
    ],
    [
      'check-promote of a server that starts',
      () => decideCheckPromote({ ...aStandby, server: 'starting' }, '/p'),
      refused(notRunning),
    ],
    [
      'check-promote of a stopped server',
      () => decideCheckPromote({ ...aStandby, server: 'stopped' }, '/p'),
      refused(notRunning),
    ],
    [
      'standby-initialize on the first site',
      () => decideStandbyInitialize({ ...fresh, site: 'first' }, '/p'),
      done(['INFO', 'Not on db2, exiting']),
    ],
    [
      'standby-initialize of a running server',
      () => decideStandbyInitialize(aStandby, '/p'),
      refused(
        ['ERROR', 'The local database is still running.'],
        ['ERROR', 'Please verify that db1 is the current primary, and then stop the local database.'],
      ),
    ],
    [
      'standby-initialize without a primary',
      () => decideStandbyInitialize({ ...fresh, other: silent }, '/p'),
      refused(['ERROR', 'Cannot connect to db1: connect ETIMEDOUT']),
    ],
    [
      'standby-initialize beside a standby',
      () => decideStandbyInitialize({ ...fresh, other: aPrimary.other }, '/p'),
      refused(['ERROR', 'db1 is a standby, not the primary: there is nothing to copy']),
    ],
    [
      'standby-initialize',
      () => decideStandbyInitialize(fresh, '/p'),
      done(['INFO', 'Overwriting database files with backup from primary'], { do: 'make gate' }),
    ],
    [
      'standby-release on the first site',
      () => decideStandbyRelease(aPrimary),
      refused(['ERROR', 'Not on db2: db1 has nothing to release']),
    ],
    [
      'standby-release beside a primary',
      () => decideStandbyRelease({ ...second, other: there }),
      refused(['ERROR', 'db1 is the primary: there is nothing to release']),
    ],
    [
      'standby-release beside a standby',
      () => decideStandbyRelease({ ...second, other: aPrimary.other }),
      done(blocking, block, { do: 'end sessions' }),
    ],
    [
      'standby-release of a standby',
      () => decideStandbyRelease({ ...second, server: 'standby' }),
      refused(['ERROR', 'The local database is not running as primary (standby): there is nothing to release']),
    ],
    [
      'standby-release of a stopped standby',
      () => decideStandbyRelease({ ...second, server: 'stopped', startsAs: 'standby' }),
      refused(['ERROR', 'The local database is not running as primary (stopped): there is nothing to release']),
    ],
    [
      'standby-release after an earlier call',
      () => decideStandbyRelease({ ...second, server: 'stopped' }),
      done(blocking, block),
    ],
    [
      'primary-initialize on the second site',
      () => decidePrimaryInitialize(aStandby, undefined),
      refused(['ERROR', 'Not on db1, exiting']),
    ],
    [
      'primary-initialize without a backup',
      () => decidePrimaryInitialize(stopped, '/b'),
      refused(['ERROR', 'Cannot find database backup /b'], ['ERROR', 'Run pgsql-standby-release on db2 first']),
    ],
    [
      'primary-initialize beside a server',
      () => decidePrimaryInitialize(stopped, undefined),
      refused(['ERROR', 'db2 is still running, not starting local database']),
    ],
    [
      'primary-initialize',
      () => decidePrimaryInitialize({ ...stopped, other: silent }, undefined),
      done(['INFO', 'Overwriting database files with backup from standby'], { do: 'make gate' }),
    ],
  ])('%s', (_, decided, expected) => expect(decided()).toEqual(expected));
});
