import { expect, it } from '@jest/globals';
import type { StatusFacts } from '../../../../status/facts/facts.ts';
import { addPeerProblemWarnings, planProblemCodesUpdate } from '../../../../status/report/node-reports.ts';
import { aView } from '../../operate/pretend-view.ts';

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
])('the report of a node with %s', (...[, view, facts, expected]) =>
  expect(planProblemCodesUpdate(view, facts, 'db1')?.at(-1)).toBe(expected),
);

it.each([
  ['another node', 'db2', plain, ['db1 reports ARCHIVE_FAILING']],
  ['the reporting node, whose problem is solved', 'db1', plain, []],
  ['a node that finds the same', 'db2', failing, ['']],
])('the warnings on %s', (...[, node, facts, expected]) => {
  const { warnings } = addPeerProblemWarnings(reportOnFirstNode('ARCHIVE_FAILING \u001b[2j'), facts, node);
  expect(warnings?.map(({ says }) => says)).toEqual(expected);
});
