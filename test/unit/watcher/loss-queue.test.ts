import { expect, it } from '@jest/globals';
import { createLossQueue } from '../../../watcher/act/fencing/loss-queue.ts';

it.each([
  ['Cannot complete login due to an incorrect user name or password.', ['1', 600_000, '2', 600_000]],
  ['Unable to connect/login to fencing device', ['1', '2', 60_000]],
  ['Connection refused', ['1', '2']],
  [new Error('no CIB'), ['1', 'reported', '2', 'reported']],
])('examines each lost node once, and pauses as needed after: %s', async (problem, expected) => {
  const events: unknown[] = [];
  const enqueue = createLossQueue({
    examine: (id) => {
      events.push(id);
      return typeof problem === 'string' ? Promise.resolve([{ problem }]) : Promise.reject(problem);
    },
    pause: (ms) => Promise.resolve(void events.push(ms)),
    report: () => events.push('reported'),
  });
  await Promise.all(['1', '2', '2'].map(enqueue));
  expect(events).toEqual(expected);
});
