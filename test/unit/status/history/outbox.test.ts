import { expect, it } from '@jest/globals';
import { findEvents } from '../../../../status/history/recorder/events.ts';
import { migrateOutbox } from '../../../../status/history/recorder/outbox.ts';

it('reports the end of a problem that cfha 1.3.0 has saved without its answer', () => {
  const problem = {
    code: 'COMMITS_WAIT',
    says: 'reads only: commits wait',
    todo: '',
    sinceMs: 0,
    isSent: true,
    goneMs: 1,
  };
  const { memory } = migrateOutbox({
    memory: { sinceMs: 0, sent: [], problems: { 'COMMITS_WAIT ': problem } },
    waiting: [],
  });
  const { events } = findEvents(memory, { node: 'db1', reporter: 'db1', nowMs: 60_000, entries: [], problems: [] });
  expect(events.map(({ text }) => text)).toEqual(['solved: commits wait']);
});
