// Disks that hang or fail.
import { dataDiskOf } from '../../testbed/disks/data-disk.ts';
import type { Fault } from '../fault.ts';

export const storage: readonly Fault[] = [
  {
    name: 'disk-frozen',
    places: ['primary', 'standby', 'all'],
    cause: async (stage, node) => {
      await stage.must(node, ['touch', '/run/disk-frozen']);
      await dataDiskOf(stage.testbed, node).freeze();
    },
    lasts: 'test -e /run/disk-frozen',
    repair: ({ testbed }, node) => dataDiskOf(testbed, node).thaw(),
    named: /(storage|disk).*(stall|hang|no progress|no write|not complete)/i,
    survived: 'without help',
  },
  {
    name: 'disk-read-only',
    places: ['primary', 'standby'],
    cause: ({ testbed }, node) => dataDiskOf(testbed, node).makeReadOnly(),
    lasts: '! touch "$home"',
    repair: ({ testbed }, node) => testbed.power('cycle', node, { wait: false }),
    named: /read-only|I\/O error|EROFS|EIO/i,
    survived: 'without help',
  },
  {
    name: 'wal-directory-of-root',
    places: ['standby'],
    cause: 'chown root "$data/pg_wal"',
    repair: 'chown postgres "$data/pg_wal"',
    named: /permission|EACCES|owner|belongs to/i,
  },
  {
    name: 'data-directory-open',
    places: ['standby'],
    cause: 'chmod 777 "$data"; kill -QUIT "$(postmaster)"',
    repair: 'chmod 700 "$data"',
    named: /permissions|chmod/i,
  },
];
