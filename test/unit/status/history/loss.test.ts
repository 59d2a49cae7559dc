import { expect, it } from '@jest/globals';
import { formatLoggedReason, type Reason } from '../../../../agent/reasons.ts';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { loggedEventPatterns, parseLoggedEvents } from '../../../../status/history/signs.ts';

type Line = readonly [seconds: number, node: string, text: string];

const ofAgent = (reason: Reason) => `pg_start_0[7] error output [ INFO: ${formatLoggedReason(reason)} ]`;
const off = (at: number): Line => [
  at,
  'db2',
  'cfha watcher: [COMMITS_UNPROTECTED] synchronous_commit is off for the server',
];
const on = (at: number): Line => [at, 'db2', 'cfha watcher: commits are protected: synchronous_commit is on'];
// The sentences say nothing, so only the values can tell the loss.
const promoting = (holds: 'all' | 'synchronous'): Line => [
  999,
  'db2',
  ofAgent({ code: 'PROMOTING', position: '1', loss: '', values: { holds } }),
];
const sync = promoting('synchronous');
const unlocked: Line = [1100, 'db1', ofAgent({ code: 'UNLOCKED', evidence: '', values: { lostBytes: 0 } })];
const rewound = (commits: number, more: Reason['values'] = {}): Line[] => [
  [1100, 'db1', ofAgent({ code: 'REWINDING', only: '', folder: 'a', primary: 'db2', values: { lostBytes: 496 } })],
  [
    1101,
    'db1',
    `INFO: ${formatLoggedReason({ code: 'WAL_PRESERVED', commits: '', file: '', values: { commits, file: '/a/record.json', ...more } })}`,
  ],
];
const failover: readonly Line[] = [
  [10, 'db1', 'Result of promote operation for pg on db1: ok'],
  [990, 'db2', 'Node db1 state is now lost'],
  [1000, 'db2', 'Result of promote operation for pg on db2: ok'],
];
const unknown = /^unknown: acknowledged commits may be lost, because synchronous_commit is off for the server$/;

it.each<[string, readonly Line[], number | undefined, RegExp]>([
  ['off since before the last promotion', [off(1), sync], undefined, unknown],
  ['off, and on for the new primary', [off(20), on(995), sync], undefined, unknown],
  ['measured as off only afterwards', [on(20), sync, off(1010)], undefined, unknown],
  ['off, and the commits reached no disk', [off(20), sync, unlocked], undefined, unknown],
  ['off, with saved commits', [off(20), sync, ...rewound(2)], 496, /^acknowledged commits may be lost.*with 2 commits/],
  ['off before a clean shutdown', [off(20), promoting('all')], 0, /^none: /],
  ['off at other times', [off(20), on(500), sync, off(2000)], 0, /^none: /],
  ['not measured', [sync], 0, /^none, unless/],
  ['on, with a saved commit', [on(20), sync, ...rewound(1)], 496, /^496 .*with 1 commit .*record.json.*unless/],
  [
    'on, but the primary was alone',
    [on(20), sync, ...rewound(200, { wasAlone: true })],
    496,
    /^496 .*with 200 commits \S+$/,
  ],
  [
    'on, and the new primary restarted before the rejoin',
    [
      on(20),
      sync,
      [1040, 'db2', 'Result of demote operation for pg on db2: ok'],
      [1050, 'db2', 'Result of promote operation for pg on db2: ok'],
      ...rewound(3),
    ],
    496,
    /^496 .*with 3 commits/,
  ],
  ['on, with unreadable WAL', [on(20), sync, ...rewound(0, { mayLackCommits: true })], 496, /^496 .*unless/],
  ['on, without a saved commit', [on(20), sync, ...rewound(0)], 496, /^no acknowledged commit; 496/],
])('the loss if synchronous_commit was %s', (_, more, bytes, says) => {
  const lines = [...failover, ...more]
    .map(([seconds, node, text]) => ({ atMs: seconds * 1000, node, text, program: 'cfha' }))
    .filter(({ text }) => new RegExp(loggedEventPatterns.join('|')).test(text));
  const entries = findHistoryEntries(parseLoggedEvents(lines, { resource: 'pg', vip: undefined }));
  expect(entries.find(({ kind }) => kind === 'failover')?.loss).toEqual({ bytes, says: expect.stringMatching(says) });
});
