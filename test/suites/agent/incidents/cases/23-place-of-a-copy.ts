// A data directory that no copy can take the place of: found before one is wanted.
import { parseRegionView } from '../../../../../lib/pacemaker/cib/region-view.ts';
import { judgeRegion } from '../../../../../status/report/region-status.ts';
import { expect } from '../../../../harness/waiting.ts';
import { facts, findCode, recorded } from '../../../../unit/verify/pretend-nodes.ts';
import type { FunctionCase } from '../case.ts';

const allowed = recorded.replace('name="rejoin" value="rewind"', 'name="rejoin" value="rewind,clone"');
const why = '/var/lib/postgresql/15/main/pg_wal is a mount point';

export const cases: readonly FunctionCase[] = [
  {
    number: 23,
    kind: 6,
    setup: 'function',
    title: 'verify and status report a mount point in the data directory as soon as rejoin allows a clone',
    play: () => {
      const view = parseRegionView({ code: 0, stdout: allowed, stderr: '' }, 'postgresql');
      const status = judgeRegion(view, {
        local: undefined,
        fencing: undefined,
        now: new Date(),
        copyObstacle: why,
      });
      expect(
        status.failover.some((line) => line.includes(why)),
        `status: ${status.failover.join('; ')}`,
      );
      const found = findCode('CLONE_IMPOSSIBLE', facts({ statuses: [status.judgement.verdicts] }, allowed));
      expect(found[0]?.severity === 'warning', 'verify does not find it');
      return Promise.resolve('verify fails with CLONE_IMPOSSIBLE, and status ends with a warning.');
    },
  },
];
