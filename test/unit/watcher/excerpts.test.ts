import { expect, it } from '@jest/globals';
import type { RecordItem } from '../../../lib/changes/entry.ts';
import type { OwnCopy } from '../../../lib/changes/own-copy.ts';
import { listRecordedLines } from '../../../status/history/node-records.ts';
import { createExcerptTask } from '../../../watcher/act/record/excerpts.ts';
import type { MeasureContext } from '../../../watcher/measurer.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

it('each line enters the record once: after the start, and after the first and the last change of an event', async () => {
  const items: RecordItem[] = [];
  const add: OwnCopy['add'] = (more) => Promise.resolve(void items.push(...more));
  const log: { atMs: number; program: string; text: string }[] = [];
  const write = (text: string) => log.push({ atMs: Date.now() - 60_000 + log.length, program: 'cfha', text });
  const readings: number[] = [];
  let seconds = 0;
  const { act } = createExcerptTask(
    { listItems: () => items, add } as unknown as OwnCopy,
    (_, sinceMs) => (readings.push(seconds), Promise.resolve(log.filter(({ atMs }) => atMs >= sinceMs))),
    () => seconds * 1000,
  );
  const passUntil = async (end: number, view = aView()) => {
    for (; seconds < end; seconds += 5) await act({ view, node: 'db2' } as MeasureContext);
  };
  write('before the boot');
  await passUntil(100);
  write('lost');
  await passUntil(110, aView({ nodes: [standby('db1'), standby('db2')] }));
  write('promoted');
  await passUntil(400, aView({ nodes: [standby('db1'), primary('db2')] }));
  expect(readings).toEqual([15, 115, 125]);
  const texts = listRecordedLines(items).map(({ lines }) => lines.map(({ text }) => text));
  expect(texts).toEqual([['before the boot'], ['lost', 'promoted']]);
});
