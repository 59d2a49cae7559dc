// cfha status when there is no primary, and no standby streams.
import { judgeRegion } from '../../../../../status/report/region-status.ts';
import { expect } from '../../../../harness/waiting.ts';
import { aNodeView, aView } from '../../../../unit/operate/roles/pretend-view.ts';
import type { FunctionCase } from '../case.ts';

const out = (name: string) => aNodeView(name, { attributes: { 'pg-data-status': 'DISCONNECT' } });

export const cases: readonly FunctionCase[] = [
  {
    number: 51,
    kind: 10,
    setup: 'function',
    title: 'cfha status without a primary names no standby that there is none, and tells the choice',
    play: () => {
      const view = aView({ nodes: [out('db1'), out('db2')] });
      const { code, failover, todo } = judgeRegion(view, { local: undefined, fencing: undefined, now: new Date(0) });
      const answer = failover.join('; ');
      expect(code === 4 && answer.startsWith('no: there is no primary'), `it says: ${answer}`);
      expect(answer.includes('(db1: DISCONNECT, db2: DISCONNECT)'), `the records are not named: ${answer}`);
      expect(todo.endsWith('cfha failover --to db1 --accept-loss all'), `the advice is ${todo}`);
      return Promise.resolve(todo);
    },
  },
];
