// What every goal must stand: killed before any of its commands, and made again.
import { expect } from '@jest/globals';
import type { GoalLoopOutcome } from '../../../bootstrap/engine/goal-loop.ts';
import type { PretendHosts } from './pretend-hosts.ts';

/** Whatever command it is killed before: made again from there, `bare` hosts end as the `whole` ones. */
export async function endsTheSame(
  whole: PretendHosts,
  bare: () => PretendHosts,
  run: (hosts: PretendHosts) => Promise<GoalLoopOutcome>,
): Promise<void> {
  expect(whole.story).not.toHaveLength(0);
  for (let n = 0; n < whole.story.length; n++) {
    const hosts = bare();
    hosts.killAfter = n;
    await expect(run(hosts)).rejects.toThrow('killed');
    hosts.killAfter = Infinity;
    expect(await run(hosts)).toMatchObject({ ended: 'done' });
    expect(hosts.facts).toEqual(whole.facts);
  }
}

/** Returns the position of the first line of the story that contains the text. Throws if there is none. */
export function findInStory({ story }: PretendHosts, text: string): number {
  const position = story.findIndex((line) => line.includes(text));
  if (position < 0) throw new Error(`no line of the story has "${text}"`);
  return position;
}
