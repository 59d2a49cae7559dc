import { describe, expect, it } from '@jest/globals';
import type { HistoryEntry } from '../../../../../status/history/entry.ts';
import { findEvents, type EventFacts, type EventMemory } from '../../../../../status/history/recorder/events.ts';
import { selectHistoryLines } from '../../../../../status/history/recorder/saved-history.ts';

/**
 * Plays a turn every ten seconds, and returns `TURN EVENT` for each event. The memory passes through JSON, as it does
 * at a restart.
 */
function play(turns: readonly Partial<EventFacts>[]): readonly string[] {
  let memory: EventMemory = { sinceMs: 0, sent: [], problems: {} };
  return turns.flatMap((turn, n) => {
    const found = findEvents(memory, {
      node: 'db1',
      reporter: 'db1',
      nowMs: n * 10_000,
      entries: [],
      problems: [],
      ...turn,
    });
    memory = JSON.parse(JSON.stringify(found.memory)) as EventMemory;
    return found.events.map(({ event }) => `${n} ${event}`);
  });
}

const problems = [{ code: 'NODE_OFFLINE', node: 'db3', says: 'no: db3 is not in the cluster', todo: 'start it' }];
/** `x`: the problem; `o`: the problem while another node reports; `?`: the cluster does not answer. */
const turns: Readonly<Record<string, Partial<EventFacts>>> = {
  x: { problems },
  o: { problems, reporter: 'db2' },
  '?': { reporter: undefined },
};

describe('a problem', () => {
  it.each([
    ['xx......', []],
    ['xxxxxx....', ['3 problem', '9 solved']],
    ['xxxx.x.x..x.x', ['3 problem']],
    ['oooooo....', []],
    ['ooooox', ['5 problem']],
    ['xxxx??????', ['3 problem']],
  ])('in the turns %s is sent as %j', (pattern, events) =>
    expect(play(Array.from(pattern, (one) => turns[one] ?? {}))).toEqual(events),
  );
});

describe('a failover', () => {
  const promoted = { phase: 'promoted', atMs: 2, tookMs: 0 } as const;
  const open: HistoryEntry = {
    kind: 'failover',
    atMs: 1,
    node: 'db1',
    from: 'db2',
    cause: 'lost',
    by: 'Pacemaker',
    phases: [promoted],
  };
  const ended: HistoryEntry = { ...open, phases: [promoted, { phase: 'address', atMs: 3, tookMs: 1 }] };
  const playEntries = (...all: readonly HistoryEntry[]) => play(all.map((entry) => ({ entries: [entry] })));

  it('is sent once, when it has ended', () => expect(playEntries(open, ended, ended)).toEqual(['1 failover']));
  it('is sent without its address after a while', () =>
    expect(playEntries(open, open, open, open, open, ended)).toEqual(['4 failover']));
  it('is left to the promoted node', () => expect(playEntries({ ...ended, node: 'db3' })).toEqual([]));
  it('is not sent from before the first start', () =>
    expect(playEntries({ ...ended, atMs: -2, phases: [{ phase: 'address', atMs: -1, tookMs: 0 }] })).toEqual([]));
});

it('the saved history has the signs of one year, each once', () => {
  const dayMs = 86_400_000;
  const line = (days: number, text: string) => ({ atMs: days * dayMs, program: 'controld', text });
  const [lost, refusal] = [
    'Node db1 state is now lost',
    'postgresql_start_0[7] error output [ ERROR: [FORMER_PRIMARY_LOCKED] the lock exists ]',
  ];
  const lines = [
    line(1, lost),
    line(40, lost),
    line(40, lost),
    line(50, 'other'),
    line(60, refusal),
    line(60.0001, refusal),
  ];
  expect(selectHistoryLines(lines, { resource: 'postgresql', vip: undefined }, 400 * dayMs)).toEqual([
    line(40, lost),
    line(60, refusal),
  ]);
});
