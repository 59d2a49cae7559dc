// After an incident, all nodes tell one story, and that story has every commit that a client has lost.
import { statusRecordFile } from '../../../lib/pacemaker/status-record.ts';
import type { Stage } from '../region/stage.ts';
import { becomesTrue } from '../waiting.ts';
import { askNode, takeStep } from './administrator.ts';
import { readField, tellsOfLoss, tellsOfLostSlots, withoutFigures, type Answer } from './answer.ts';

/**
 * `lostRows`: the acknowledged rows, each of its own commit, that are missing. `hasSlots`: clients read replication
 * slots, whose loss the caller judges.
 */
export type Incident = Readonly<{ lostRows: number; hasSlots?: boolean; statusCall?: readonly string[] }>;

/** The watchers give each other their log lines some time after an event. */
const patience = { seconds: 120, everyMs: 2000 };

const listLosses = (answer: Answer): readonly string[] => readField(answer, 'Discarded').split(/\n +/).filter(Boolean);

const countTold = (answers: readonly Answer[]): number =>
  [...new Set(answers.flatMap(listLosses))].reduce((sum, line) => sum + Number.parseInt(line), 0);

const summarize = (answer: Answer): string =>
  [
    `exit code ${answer.code}`,
    ...(['Writable', 'Failover works', 'To do'] as const).map((label) => withoutFigures(readField(answer, label))),
    ...listLosses(answer),
  ].join('\n');

function describeDifference(what: string, answers: readonly Answer[], read: (answer: Answer) => string): string[] {
  const texts = answers.map((answer) => read(answer).split('\n'));
  const own = texts.map((lines) => lines.filter((line) => texts.some((others) => !others.includes(line))));
  const lines = answers.flatMap(({ node }, n) => (own[n] ?? []).map((line) => `${node}: ${line}`));
  return lines.length === 0 ? [] : [`the nodes differ in their ${what}:\n${lines.join('\n')}`];
}

/** The events of the status page, one on each line; none without a recorder. */
function readPageEvents({ code, text }: Answer): string {
  const { events = [] } = code === 0 ? (JSON.parse(text) as { events?: readonly object[] }) : {};
  return events.map((event) => JSON.stringify(event)).join('\n');
}

/** Call this on a healthy region or pair. Returns the problems, and confirms the losses for the next incident. */
export async function judgeStory(
  stage: Stage,
  { lostRows, hasSlots = false, statusCall = ['cfha', 'status'] }: Incident,
): Promise<readonly string[]> {
  const ask = (nodes: readonly string[], call: readonly string[]) =>
    Promise.all(nodes.map((node) => askNode(stage, node, call)));
  // On a region that is a site, the history is that region's.
  const isInRegion = await ask(stage.nodes, ['systemctl', 'is-active', 'pacemaker']);
  const peers = stage.nodes.filter((_, n) => isInRegion[n]?.code === isInRegion[0]?.code);
  let [statuses, problems] = [[] as readonly Answer[], [] as readonly string[]];
  await becomesTrue(async () => {
    statuses = await ask(stage.nodes, statusCall);
    const told = countTold(statuses);
    problems = [
      ...(told < lostRows ? [`${lostRows} acknowledged rows are lost, but the status tells ${told} commits`] : []),
      ...(!hasSlots && statuses.some(tellsOfLostSlots)
        ? ['the status tells of lost slots, but no client had one']
        : []),
      ...describeDifference('status', statuses, summarize),
      ...describeDifference('history', await ask(peers, ['cfha', 'history', '--json']), ({ text }) => text),
      ...describeDifference('page', await ask(peers, ['cat', statusRecordFile]), readPageEvents),
    ];
    return problems.length === 0;
  }, patience);
  stage.say(`STORY: ${lostRows} rows are lost, and ${countTold(statuses)} commits are reported`);
  for (const { node } of statuses.filter(tellsOfLoss))
    await takeStep(stage, { kind: 'command', node, text: 'cfha confirm-loss' });
  return problems;
}
