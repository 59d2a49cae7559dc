// cfha status --watch: reads the status of each region every second, and redraws the screen.
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import type { Screen } from '../../../lib/host/screen.ts';
import type { StatusObject } from '../../report/status-object.ts';
import { formatScreen, type WatchedRegion, type WatchEvent, describeChanges } from './screen.ts';

export type StatusAnswer = { readonly report: StatusObject } | { readonly problem: string; readonly slow?: boolean };

/** Reads the status of a region once. */
export type StatusSource = { readonly name: string; readonly read: () => Promise<StatusAnswer> };

const intervalMs = 1000;
const maxEvents = 500;

/** Watches until an administrator presses `q`. Returns 0. */
export async function watchStatusCommand(
  sources: readonly StatusSource[],
  screen: Screen,
  verbose = false,
): Promise<0> {
  const regions = sources.map(({ name }): WatchedRegion => ({
    name,
    verbose,
    report: undefined,
    problem: undefined,
    atMs: 0,
  }));
  const events: WatchEvent[] = [];
  let sortings = 0;
  const draw = () => screen.draw(formatScreen(regions, events, { ...screen.size(), nowMs: timeOfDayMs(), sortings }));
  screen.onKey('s', () => {
    sortings += 1;
    draw();
  });
  const reading = sources.map(() => false);
  const update = async ({ name, read }: StatusSource, n: number): Promise<void> => {
    const before = regions[n];
    if (before === undefined || reading[n] === true) return;
    reading[n] = true;
    const answer = await read().finally(() => (reading[n] = false));
    const atMs = timeOfDayMs();
    events.push(...describeChangesSinceLastAnswer(before, answer).map((says) => ({ atMs, region: name, says })));
    events.splice(0, events.length - maxEvents);
    regions[n] = 'report' in answer ? { name, verbose, ...answer, problem: undefined, atMs } : { ...before, ...answer };
    draw();
  };
  // The clock on the screen keeps running while a region does not answer.
  const refresh = (): void => {
    draw();
    sources.forEach((source, n) => void update(source, n));
  };
  refresh();
  const timer = setInterval(refresh, intervalMs);
  await screen.quit;
  clearInterval(timer);
  screen.close();
  return 0;
}

function describeChangesSinceLastAnswer({ report, problem }: WatchedRegion, answer: StatusAnswer): readonly string[] {
  if ('problem' in answer) return problem === undefined ? [answer.problem] : [];
  return [...(problem === undefined ? [] : ['the region answers again']), ...describeChanges(report, answer.report)];
}
