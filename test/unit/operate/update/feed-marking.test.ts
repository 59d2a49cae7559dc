// A procedure that returns to earlier data does not end before the feeds are marked as incomplete.
import { expect, it } from '@jest/globals';
import { addFeedMarking } from '../../../../operate/update/feeds/positions.ts';
import { createStep } from '../../../../operate/update/procedure.ts';

/** Returns what happens if the first `failures` marks fail, and an earlier run has finished `skipped` steps. */
async function play(failures: number, skipped = 0): Promise<string> {
  const events: string[] = [];
  const steps = (['start-region', 'clone:db2', 'clone:db3'] as const).map((id) =>
    createStep(id, id, () => Promise.resolve(events.push(id))),
  );
  const mark = () => {
    events.push('mark');
    const fails = events.filter((event) => event === 'mark').length <= failures;
    return fails ? Promise.reject(new Error('too many clients')) : Promise.resolve();
  };
  try {
    for (const step of addFeedMarking(steps, mark, () => void events.push('warning')).slice(skipped)) await step.run();
  } catch (error) {
    events.push(String(error));
  }
  return events.join(' ');
}

it('marks once, as soon as the region runs', async () => {
  expect(await play(0)).toBe('start-region mark clone:db2 clone:db3');
});

it('makes the standbys before it tries again', async () => {
  expect(await play(1)).toBe('start-region mark warning clone:db2 clone:db3 mark');
});

it('fails if the feeds stay unmarked', async () => {
  expect(await play(2)).toBe('start-region mark warning clone:db2 clone:db3 mark Error: too many clients');
});

it('marks in a run that continues an interrupted one', async () => {
  expect(await play(0, 2)).toBe('clone:db3 mark');
});
