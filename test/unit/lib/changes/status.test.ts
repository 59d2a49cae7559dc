import { expect, it } from '@jest/globals';
import { combineWork, type WorkFacts } from '../../../../status/facts/topics/changes.ts';
import { judgeRegion } from '../../../../status/report/region-status.ts';
import { aView, primary, standby } from '../../operate/roles/pretend-view.ts';
import { aChange } from './entries.ts';

const update = aChange(1, { step: { says: 'run the command on db2', node: 'db2' } });

it.each<[string, Partial<WorkFacts>, RegExp]>([
  ['no change', {}, /pcs cluster start db2/],
  ['an update', { running: [update] }, /^wait: cfha update by anna on ws1 is under way$/],
  ['an open question', { running: [{ ...update, summary: undefined }] }, /pcs cluster start db2/],
  ['a dead update', { unfinished: update }, /^continue with the same command \(cfha update region.yaml\)/],
  [
    'a dead update of another node',
    { unfinished: { ...update, step: { says: '', node: 'db3' } } },
    /pcs cluster start/,
  ],
])('advises on an absent node with %s', (_, work, advice) => {
  const nodes = [primary('db1'), { ...standby('db2'), online: false, role: undefined }];
  const facts = {
    local: undefined,
    fencing: [],
    now: new Date(),
    work: { running: [], unfinished: undefined, ...work },
  };
  const { todo, problems } = judgeRegion(aView({ nodes }), facts);
  expect(todo).toMatch(advice);
  expect(problems[0]?.todo).toMatch(advice);
});

it('takes a change for dead only if no node has its holder or its end', () => {
  const node = { digest: '', sequence: 1, running: [] };
  const others = [{ ...node, running: [update] }, node, { ...node, sequence: 0 }];
  expect(others.map((other) => combineWork([{ ...node, unfinished: update }, other], []).unfinished)).toEqual([
    undefined,
    undefined,
    update,
  ]);
});
