// Names the command behind each planned change of the primary, from the region's record. Pure.
import type { ChangeEntry } from '../../lib/changes/entry.ts';
import type { HistoryEntry } from './entry.ts';

/** The clocks of the nodes may differ a little. */
const marginMs = 2000;
/** A step of a command that has died may still end. */
const lastStepMs = 60_000;

function findChangeAt(changes: readonly ChangeEntry[], atMs: number): ChangeEntry | undefined {
  const find = (slackMs: number) =>
    changes.findLast(({ isExclusive, outcome, beganMs, writtenMs }) => {
      const endMs = writtenMs + (outcome === undefined ? lastStepMs : slackMs);
      return isExclusive && outcome !== 'refused' && beganMs - slackMs <= atMs && atMs <= endMs;
    });
  return find(0) ?? find(marginMs);
}

function describeCause({ cause, phases }: HistoryEntry, change: ChangeEntry, changes: readonly ChangeEntry[]): string {
  if (change.command === 'cfha switchover') return cause;
  if (change.command !== 'cfha stop') return `${cause}, with ${change.command}`;
  const start = findChangeAt(changes, phases.find(({ phase }) => phase === 'promoted')?.atMs ?? 0);
  const stop = `the region was stopped by ${change.by} with cfha stop`;
  return start === undefined ? stop : `${stop}, and started by ${start.by} with ${start.command}`;
}

/**
 * `offsetMs`: how far the nodes' clocks are ahead of the times in `entries`. A failure is never blamed on a command.
 */
export function attributeEntries(
  entries: readonly HistoryEntry[],
  recorded: readonly ChangeEntry[],
  offsetMs = 0,
): readonly HistoryEntry[] {
  const changes = recorded.map((one) => ({
    ...one,
    beganMs: one.beganMs - offsetMs,
    writtenMs: one.writtenMs - offsetMs,
  }));
  return entries.map((entry) => {
    const change = entry.isPlanned === true || entry.kind === 'start' ? findChangeAt(changes, entry.atMs) : undefined;
    return change === undefined ? entry : { ...entry, by: change.by, cause: describeCause(entry, change, changes) };
  });
}
