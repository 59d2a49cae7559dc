import { describe, expect, it } from '@jest/globals';
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';

const file = new URL('../../../../lib/host/terminal.ts', import.meta.url).href;

/**
 * Works until its input ends, interruptible or not; then its exit code is 7 if a signal requested a stop, otherwise 8.
 */
const program = (work: string, readsStops: boolean) => `
const { openTerminal } = await import('${file}');
const words = openTerminal();
${readsStops ? 'const { stopping } = words;' : ''}
const work = () => new Promise((resolve) => process.stdin.on('end', resolve).resume());
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.send(signal));
words.out('ready\\n');
await ${work};
for (let n = 0; n < 20; n++) words.out('a line\\n');
await new Promise((resolve) => setTimeout(resolve, 50));
process.exitCode = words.stopping() ? 7 : 8;
`;

async function ended(work: string, signals: readonly NodeJS.Signals[], { deaf = false, readsStops = true } = {}) {
  const child = spawn(process.execPath, ['--no-warnings', '--input-type=module', '-e', program(work, readsStops)], {
    stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
  }) as ChildProcessWithoutNullStreams;
  const exit = once(child, 'close');
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (more: string) => (said += more));
  await once(child.stdout, 'data');
  if (deaf) child.stdout.destroy();
  for (const signal of signals) {
    child.kill(signal);
    await Promise.race([once(child, 'message'), exit]);
  }
  child.stdin.destroy();
  const [code] = (await exit) as [number | null];
  return { code, said };
}

const unstoppable = `words.runUninterrupted('The work continues.', work)`;

describe('a signal to a command', () => {
  it('stops it at the next step', async () => {
    expect(await ended('work()', ['SIGINT'])).toMatchObject({ code: 7, said: expect.stringContaining('Ctrl-C again') });
  });
  it('ends a command without steps at once', async () => {
    expect(await ended('work()', ['SIGINT'], { readsStops: false })).toEqual({ code: 130, said: '' });
  });
  it('ends it at once when it is repeated', async () =>
    expect((await ended('work()', ['SIGINT', 'SIGTERM'])).code).toBe(130));
  it('does not end work that must not be left half done', async () => {
    const { code, said } = await ended(unstoppable, ['SIGINT', 'SIGINT', 'SIGTERM']);
    expect([code, said.trim().split(/\n+/)]).toEqual([
      7,
      ['The work continues.', 'The work continues.', 'The work continues.'],
    ]);
  });
  it('does not end it where the terminal was closed; its output is lost then', async () => {
    expect((await ended('work()', ['SIGHUP'], { deaf: true })).code).toBe(7);
    expect((await ended(unstoppable, ['SIGHUP', 'SIGHUP'], { deaf: true })).code).toBe(7);
  });
  it('that did not come is not reported', async () => expect((await ended('work()', [])).code).toBe(8));
});
