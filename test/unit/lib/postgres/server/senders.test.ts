// Which of several WAL senders with one name stands for the standby.
import { describe, expect, it } from '@jest/globals';
import { selectOneSenderPerName } from '../../../../../lib/postgres/server/senders.ts';

/** Each row is `NAME STATE`; a row without a state is one that the role may not read. */
function select(...rows: readonly string[]): readonly number[] {
  const senders = rows.map((row, place) => ({ place, name: row.split(' ')[0] ?? '', state: row.split(' ')[1] }));
  return selectOneSenderPerName(senders, (sender) => sender).map(({ place }) => place);
}

describe('one sender for each name', () => {
  it.each([
    ['an abandoned sender before one that streams', ['db2 startup', 'db2 streaming'], [1]],
    ['an abandoned sender after one that streams', ['db2 STREAMING', 'db2 STARTUP'], [0]],
    ['a base backup before a sender that catches up', ['db2 backup', 'db2 catchup'], [1]],
    ['a sender that catches up before one that streams', ['db2 catchup', 'DB2 streaming'], [1]],
    ['two senders that stream', ['db2 streaming', 'db2 streaming'], [0]],
    ['hidden states', ['db2', 'db2'], [0]],
    ['several names keep their order', ['db2 startup', 'db3 streaming', 'db2 streaming', 'db4 startup'], [1, 2, 3]],
  ])('%s', (_, rows, selected) => {
    expect(select(...rows)).toEqual(selected);
  });
});
