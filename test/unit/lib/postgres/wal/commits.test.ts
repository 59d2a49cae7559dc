// The commits in the output of pg_waldump. The lines are those of PostgreSQL 15.
import { expect, it } from '@jest/globals';
import { parseCommitList, parseCommits } from '../../../../../lib/postgres/wal/waldump.ts';

const stdout = `rmgr: Transaction len (rec/tot):     34/    34, tx:        723, lsn: 0/01500060, prev 0/01500028, desc: COMMIT 2026-12-26 09:58:41.301210 UTC
rmgr: Transaction len (rec/tot):    377/   377, tx:          0, lsn: 0/01517378, prev 0/01517040, desc: COMMIT_PREPARED 724: 2026-12-26 09:58:41.346150 UTC; inval msgs: catcache 80 catcache 79
rmgr: Transaction len (rec/tot):     74/    74, tx:          0, lsn: 0/01518610, prev 0/015182D8, desc: ABORT_PREPARED 725: 2026-12-26 09:58:41.347008 UTC; rels: base/5/16387; dropped stats: 2/5/16387
`;

it('has plain and two-phase commits, and no rollback', () =>
  expect(parseCommits({ code: 0, stdout, stderr: '' })).toEqual([
    { xid: '723', lsn: '0/01500060', committed: '2026-12-26 09:58:41.301210 UTC' },
    { xid: '724', lsn: '0/01517378', committed: '2026-12-26 09:58:41.346150 UTC' },
  ]));

it('is incomplete if pg_waldump was killed, and has no line that was cut', () => {
  const cut = { code: undefined, stdout: stdout.slice(0, stdout.indexOf('346150')), stderr: '' };
  expect(parseCommitList({ ...cut, failure: 'wrote too much output (limit: 64 MB)' })).toEqual({
    transactions: [expect.objectContaining({ xid: '723' })],
    incomplete: 'pg_waldump: wrote too much output (limit: 64 MB)',
  });
});
