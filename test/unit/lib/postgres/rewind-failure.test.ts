// A failure of pg_rewind that counts as permanent leads to a clone, which replaces all data of the node.
import { expect, it } from '@jest/globals';
import { describePermanentFailure } from '../../../../agent/act/rewind/dry-run.ts';

const fail = (message: string) => ({ code: 1, stdout: '', stderr: `pg_rewind: ${message}\n` });

it.each([
  // PostgreSQL 13 does not say that these concern the connection.
  'fatal: FATAL:  sorry, too many clients already',
  'fatal: timeout expired',
  'error: connection to server at "10.77.0.100", port 5432 failed: FATAL:  the database system is starting up',
  'error: could not fetch file list: could not receive data from server: Connection timed out',
  'error: could not send query: could not send data to server: Broken pipe',
  'error: could not send query: no connection to the server',
  'error: could not fetch file list: server closed the connection unexpectedly',
  'error: could not write file "base/5/16384": No space left on device',
])('another attempt follows "%s"', (message) => {
  expect(() => describePermanentFailure(fail(message))).toThrow('pg_rewind');
});

it('another attempt follows a pg_rewind that was killed', () => {
  expect(() => describePermanentFailure({ code: undefined, stdout: '', stderr: '', failure: 'killed' })).toThrow(
    'pg_rewind',
  );
});

it.each([
  'error: could not find previous WAL record at 0/3000060',
  'fatal: could not find common ancestor of the source and target cluster',
  'error: source and target clusters are from different systems',
])('no other attempt follows "%s"', (message) => {
  expect(describePermanentFailure(fail(message))).toContain(message.replace(/^\w+: /, ''));
});
