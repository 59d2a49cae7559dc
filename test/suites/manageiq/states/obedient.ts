// An administrator who runs exactly the commands that `cfha feed status` prints.
import type { FeedStatus } from '../../../../feed/rules/stream.ts';
import { mustFeed, runFeed } from '../../../harness/feed/command.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { runAsOwner, type Deployment } from '../application/deployment.ts';
import { untilEqual } from '../application/rows.ts';

/** Waits until the state and the reason match, and returns the remedy. */
export async function untilState(feed: Deployment, says: RegExp): Promise<string> {
  const look = async () => {
    const { code, out, err } = await runFeed(feed, 'status', '--json');
    const [status] = out === '' ? [] : (JSON.parse(out) as { feeds: FeedStatus[] }).feeds;
    expect(status !== undefined, err);
    return { code, text: `${status.state}: ${status.reason ?? ''}`, todo: status.todo ?? '' };
  };
  const { code, text, todo } = await untilFits(says.source, look, (seen) => says.test(seen.text));
  expect(code === (todo === '' ? 3 : 4), `exit code ${code} for ${text}`);
  return todo;
}

/** Expects these states in turn, and runs the remedy of each. */
export async function obey(feed: Deployment, ...states: readonly RegExp[]): Promise<void> {
  for (const state of states) {
    const todo = await untilState(feed, state);
    const commands = [...todo.matchAll(/cfha feed ([^;]+)/g)].map(([, words = '']) => words.split(' '));
    expect(commands.length > 0, `the remedy has no command: ${todo}`);
    for (const [command = '', ...options] of commands) {
      const { code, out, err } = await runFeed(feed, command, ...options, '--yes');
      const leadsOn = code === 1 && err.includes('to do:') && state !== states.at(-1);
      expect(code === 0 || leadsOn, `${todo}: exit code ${code}\n${out}${err}`);
    }
  }
}

/** The feed must stream, deliver a new row, and have exactly the rows of `vms` that meet the condition. */
export async function expectWhole(feed: Deployment, condition?: string): Promise<void> {
  await untilState(feed, /^streaming/);
  await runAsOwner(feed.region, "insert into vms (name) values ('after'), ('wards')");
  await untilEqual(feed, 'vms', condition);
  await mustFeed(feed, 'verify');
}

export async function expectFailure(feed: Deployment, words: string, says: RegExp): Promise<void> {
  const [command = '', ...options] = words.split(/ (?=--)/);
  const { code, out, err } = await runFeed(feed, command, ...options);
  expect(says.test(`${code} ${err}`), `cfha feed ${words}: exit code ${code}\n${out}${err}`);
}
