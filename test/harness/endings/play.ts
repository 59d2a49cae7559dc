// Endings as tests, and the table of their results.
import { alignColumns } from '../figures.ts';
import type { Stage } from '../region/stage.ts';
import type { Entry } from '../suite/entry.ts';
import type { RegionCase } from '../suite/on-testbed.ts';
import { playEnding, type Ending, type Row } from './ending.ts';

const rows: Row[] = [];

/** Returns the test that plays an ending. */
export function caseOf(ending: Ending): RegionCase {
  const { name, level, covers } = ending;
  return rowCase({ name, level, covers, labels: ['data-safety'] }, (stage) => playEnding(stage, ending));
}

/** Returns the test that a row of the table judges. */
export const rowCase = (about: Entry, play: (stage: Stage) => Promise<Row>): RegionCase => ({
  ...about,
  ends: 'as it began',
  play: async (stage) => noteRow(stage, await play(stage)).wrong,
});

export function noteRow(stage: Stage, row: Row): Row {
  rows.push(row);
  stage.say(tableText([row]));
  return row;
}

/** Returns the table of all endings that were played. */
export const summary = (): string => tableText(rows);

const heads = ['ending', 'gap', 'acknowledged', 'lost', 'streaming after', 'by itself', 'needed'] as const;

function tableText(rows: readonly Row[]): string {
  return alignColumns([heads, ...rows.map(cells)]);
}

function cells({ name, client, streamingAfter, byItself, needed, wrong }: Row): readonly string[] {
  return [
    name,
    client === undefined ? '?' : `${client.longestGap.toFixed(1)} s`,
    client === undefined ? '?' : String(client.acknowledged),
    client === undefined ? '?' : String(client.missing),
    streamingAfter === undefined ? 'never' : `${streamingAfter.toFixed(0)} s`,
    byItself ? 'yes' : 'no',
    [needed, ...wrong.map((line) => `FAIL: ${line.split('\n')[0] ?? ''}`)].filter(Boolean).join('; '),
  ];
}
