import { expect, it } from '@jest/globals';
import type { StatusFacts } from '../../../../status/facts/facts.ts';
import { addPeerProblemWarnings, planProblemCodesUpdate } from '../../../../status/report/node-reports.ts';
import { findServerWarnings } from '../../../../status/judge/servers/warnings.ts';
import { primaryState } from '../serve/states.ts';
import { aView } from '../../operate/roles/pretend-view.ts';

const plain: StatusFacts = { local: undefined, fencing: [], now: new Date(0) };
const failing: StatusFacts = { ...plain, warnings: [{ code: 'ARCHIVE_FAILING', says: '', todo: undefined }] };

function reportOnFirstNode(codes: string) {
  const view = aView();
  const nodes = view.nodes.map((node, n) =>
    n === 0 ? { ...node, attributes: { ...node.attributes, 'cfha-reports': codes } } : node,
  );
  return { ...view, nodes };
}

it.each([
  ['a new problem', aView(), failing, '--update=ARCHIVE_FAILING'],
  ['a published problem', reportOnFirstNode('ARCHIVE_FAILING'), failing, undefined],
  ['a solved problem', reportOnFirstNode('ARCHIVE_FAILING'), plain, '--delete'],
  ['a problem that every node finds', aView({ stonith: false }), plain, undefined],
])('the report of a node with %s', (_, view, facts, expected) =>
  expect(planProblemCodesUpdate(view, facts, 'db1')?.at(-1)).toBe(expected),
);

it.each([
  ['another node', 'db2', plain, ['db1 reports ARCHIVE_FAILING']],
  ['the reporting node, whose problem is solved', 'db1', plain, []],
  ['a node that finds the same', 'db2', failing, ['']],
])('the warnings on %s', (_, node, facts, expected) => {
  const { warnings } = addPeerProblemWarnings(reportOnFirstNode('ARCHIVE_FAILING \u001b[2j'), facts, node);
  expect(warnings?.map(({ says }) => says)).toEqual(expected);
});

it('a region without a recorder shows the warnings that the other node’s watcher has measured', () => {
  const server = { defects: [], sorting: {}, rules: [], unloaded: false, own: [], pending: [] };
  const measurements = { db1: { server: { value: { ...server, warnings: [{ code: 'SLOT_LOST', node: 'db1' }] } } } };
  const { warnings } = addPeerProblemWarnings(aView(), { ...plain, measurements }, 'db2');
  expect(warnings?.map(({ says }) => says)).toEqual(['db1 reports SLOT_LOST']);
});

it.each([
  [35, 1024, ['db2 lacks the WAL of the last 35 s']],
  [29, 1024, []],
  [35, 0, []],
])('a standby that is %d s and %d bytes behind', (flushSeconds, missingBytes, expected) => {
  const standbys = primaryState.standbys
    .slice(0, 1)
    .map((one) => ({ ...one, name: 'db2', flushSeconds, missingBytes }));
  expect(findServerWarnings({ ...primaryState, standbys }, 'db1').map(({ says }) => says)).toEqual(expected);
});
