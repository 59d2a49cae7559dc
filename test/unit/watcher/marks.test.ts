import { expect, it } from '@jest/globals';
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import { listUndoArgvs, recordMarkArgv } from '../../../lib/pacemaker/marks.ts';
import { promoteWithoutPrimary } from '../../../operate/roles/failover.ts';
import { listAbandonedMarks } from '../../../watcher/act/leftovers/marks-task.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

const mark = { kind: 'cfha-standby', nodes: ['db1'], on: 'db2', owner: '7:99' } as const;

function withMark(changes: Partial<NodeView>, more: Partial<View> = {}): View {
  const [, name = '', value = ''] = /--name=(\S+) .*--update=(.*)/.exec(recordMarkArgv(mark).join(' ')) ?? [];
  return aView({ nodes: [primary('db1'), standby('db2', { ...changes, attributes: { [name]: value } })], ...more });
}

it.each<[string, View, string, boolean, boolean]>([
  ['its process lives', withMark({}), 'db2', true, false],
  ['its process has ended', withMark({}), 'db2', false, true],
  ['only its own node can see its process', withMark({}), 'db1', false, false],
  ['its node is lost', withMark({ online: false, lost: true }), 'db1', false, false],
  [
    'its node is lost, and nothing fences',
    withMark({ online: false, lost: true }, { stonith: false }),
    'db1',
    false,
    true,
  ],
  ['its node is down', withMark({ online: false }), 'db1', false, true],
  ['there is no quorum', withMark({ online: false }, { quorate: false }), 'db1', false, false],
])('a mark is judged when %s', (_, ...[view, node, lives, isAbandoned]) => {
  expect(listAbandonedMarks({ view, node }, () => lives)).toEqual(isAbandoned ? [mark] : []);
});

it('the undoing concerns the marked node, not that of the command', () => {
  expect(listUndoArgvs(aView(), mark)).toEqual([
    ['crm_attribute', '--node=db1', '--name=standby', '--lifetime=forever', '--delete'],
  ]);
});

it.each([
  [{ node: 'db1' }, true],
  [{ node: 'db2' }, false],
  [{ node: 'db2', sparesNode: true }, true],
  [{ node: 'db1', sparesNode: true }, false],
] as const)('cfha failover to db1 names a ban with %j: %s', (place, isNamed) => {
  const bans = [{ id: 'cfha-switchover', avoids: true, bans: false, ...place }];
  const view = aView({ nodes: [standby('db1'), standby('db2', { online: false, role: undefined })], bans });
  const plan = promoteWithoutPrimary('db1', 'all').plan(view);
  expect('todo' in plan && plan.todo).toBe(isNamed && 'pcs constraint delete cfha-switchover');
});
