// Tries the way by which the watcher changes the network, so that the status shows an obstacle before a cut or a copy
// needs that way.
import { networkProgramsTopic } from '../../../status/facts/topics/network.ts';
import type { Actor } from '../../actor.ts';
import { runNetworkProgram } from './devices.ts';

const retryMs = 60_000;

/**
 * One success is enough for the life of the watcher. A failure is tried again only each minute, because each try is
 * logged.
 */
export function createProgramTest(readClockMs: () => number): Actor {
  let last: Readonly<{ untilMs: number; outcome: Promise<void> }> | undefined;
  const act: Actor['act'] = async ({ exec }) => {
    if (last === undefined || readClockMs() >= last.untilMs)
      last = {
        untilMs: readClockMs() + retryMs,
        outcome: runNetworkProgram(['ip', '-batch', '-'], exec, 'link show dev lo\n'),
      };
    await last.outcome;
    last = { ...last, untilMs: Infinity };
  };
  return { topic: networkProgramsTopic, intervalMs: 600_000, limitMs: 30_000, act };
}
