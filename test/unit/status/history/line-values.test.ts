import { expect, it } from '@jest/globals';
import { formatActionResult } from '../../../../agent/stderr-summary.ts';
import { readLineValues } from '../../../../status/history/line-values.ts';
import { parseLastFailure } from '../../../../lib/pacemaker/failure-log.ts';
import { appendValues, type LoggedValues } from '../../../../meta/logged-values.ts';

const only = '256 bytes of WAL exist only on this node (timeline 1, 0/3000100 to 0/3000200)';
const unlocked = 'the lock of a former primary is removed, because';
const preserved = 'commits in the WAL that only this node had';
const file = '/var/lib/pgsql/tmp/kept/1-0_3000100/record.json';

// The sentences are those of cfha 1.3.0, and must not follow a rewording.
it.each<[string | undefined, string, LoggedValues]>([
  [undefined, 'db2 is promoted when it has all WAL of db1; otherwise db1 is the primary again', { promotes: 'db2' }],
  [undefined, 'db2 is promoted', { promotes: 'db2' }],
  [undefined, 'db2 becomes the primary with all WAL of db1', { promotes: 'db2' }],
  [undefined, 'a standby becomes the primary with all WAL of db1', { promotes: true }],
  [undefined, 'Pacemaker ignores failures, and no standby is promoted', { promotes: false }],
  [
    'PROMOTING',
    'this node is being promoted at 1: with everything that its primary wrote before it shut down',
    { holds: 'all' },
  ],
  ['PROMOTING', 'this node is being promoted at 1: with every commit that was acknowledged', { holds: 'synchronous' }],
  ['PROMOTING', 'this node is being promoted at 1: 8 bytes behind the last recorded position', { holds: 'unknown' }],
  ['UNLOCKED', `${unlocked} the WAL here ends at 0/3000100 on timeline 1`, { lostBytes: 0 }],
  ['UNLOCKED', `${unlocked} there is no primary: no answer`, {}],
  ['REWINDING', `${only}: preserved in kept/a, then rewound to the primary on 2`, { lostBytes: 256 }],
  ['DIVERGED', `rewind or clone this node: ${only}; the primary is on 2`, { lostBytes: 256 }],
  ['CLONING', `a new base backup of the primary is taken, because ${only}`, { lostBytes: 256 }],
  ['CLONING', 'a new base backup of the primary is taken, because an administrator requested it', {}],
  [
    'WAL_PRESERVED',
    `${preserved}, and that waited for no standby: 0 or more, listed in ${file}`,
    { commits: 0, mayLackCommits: true, file, wasAlone: true, cancelled: 0 },
  ],
  [
    'WAL_PRESERVED',
    `${preserved}, up to 2 of them cancelled by their clients: 6, listed in ${file}`,
    { commits: 6, mayLackCommits: false, file, wasAlone: false, cancelled: 2 },
  ],
])('reads the stored line %s "%s"', (code, text, values) => {
  expect(readLineValues(text, code)).toEqual({ text, values });
  expect(readLineValues(appendValues('other words', { lostBytes: null, ...values }), code)).toEqual({
    text: 'other words',
    values: { lostBytes: null, ...values },
  });
});

it('ignores the words of a line that has values', () => {
  expect(readLineValues(appendValues('db2 is promoted', { promotes: false })).values).toEqual({ promotes: false });
});

it('finds the values beside a sentence and a path that look like JSON', () => {
  const values = { commits: 1, file: '/a {"b":1}/record.json' };
  expect(readLineValues(appendValues(values.file, values), 'WAL_PRESERVED')).toEqual({ text: values.file, values });
});

it('logs the values of a refusal, but keeps them out of the messages for administrators', () => {
  const because = {
    code: 'DIVERGED',
    only: 'x',
    bytes: '',
    fork: '',
    end: '',
    primary: '2',
    values: { lostBytes: 8 },
  } as const;
  const says = '[DIVERGED] rewind or clone this node: x; the primary is on 2';
  const [logged = '', exitReason] = formatActionResult({ exit: 'generic', because }).split('\n');
  expect([logged, exitReason]).toEqual([`ERROR: ${says} {"lostBytes":8}`, `ocf-exit-reason:${says}`]);
  expect(parseLastFailure(`x pg_start_0[7] error output [ ${logged} ]`, 'pg')).toBe(`start: ${says}`);
});
