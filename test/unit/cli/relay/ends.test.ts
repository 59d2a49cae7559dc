import { expect, it } from '@jest/globals';
import { openRelay } from '../../../../lib/host/relay/caller-end.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import type { Dialogue } from '../../../../lib/host/terminal.ts';
import { root } from '../../../harness/checkout.ts';

/** A node whose command asks a question, or works until it is stopped. */
const nodeProgram = `import { answerRelay } from ${JSON.stringify(`${root}/lib/host/relay/node-end.ts`)};
import { openTerminal } from ${JSON.stringify(`${root}/lib/host/terminal.ts`)};
process.stdout.write('a banner');
process.exitCode = await answerRelay({ region: 'dc1', node: 'db1' }, async ([word], dialogue) => {
  const { out, ask, stopping } = openTerminal(dialogue);
  out('plan');
  if (word === 'ask') return (await ask?.('Continue?')) ? 0 : 2;
  while (!stopping()) await new Promise((resolve) => setTimeout(resolve, 10));
  out(', cleaned up');
  return 130;
});`;
const node: Argv = [process.execPath, '--input-type=module', '-e', nodeProgram];

async function connect(argv: Argv, askForLine?: Dialogue['askForLine']) {
  const printed = { out: '', err: '' };
  const started = Promise.withResolvers<string>();
  const output = {
    out: (text: string) => started.resolve((printed.out += text)),
    err: (text: string) => void (printed.err += text),
  };
  const { reply, run } = openRelay({ argv }, { output, askForLine });
  return { reply: await reply, run, printed, started: started.promise };
}

it.each([
  ['y', 0],
  [undefined, 2],
])('the answer %s ends the command with %i, and the output has nothing of the login', async (answer, code) => {
  const { run, printed } = await connect(node, answer === undefined ? undefined : () => Promise.resolve(answer));
  expect([await run(['ask', 'one\u2028line']), printed]).toEqual([code, { out: 'plan', err: '' }]);
});

it.each(['SIGINT', 'SIGHUP'] as const)('after %s, the command on the node cleans up', async (signal) => {
  const { run, printed, started } = await connect(node);
  const running = run(['work']);
  await started;
  process.listeners(signal).at(-1)?.(signal);
  expect([await running, printed.out]).toEqual([130, 'plan, cleaned up']);
});

it('a lost connection gives no exit code', async () => {
  const { run } = await connect(['sh', '-c', `echo '{"greeting":{"region":"dc1","node":"db1"}}'; read -r _; exit 255`]);
  expect(await run(['work'])).toBeUndefined();
});

it.each([
  ['echo No route to host >&2; exit 255', 'No route to host'],
  ['exit 2', 'Install cfha 1.3.0 first'],
])('a node that ends with "%s" has its cause reported', async (script, cause) => {
  expect((await connect(['sh', '-c', script])).reply).toEqual({ problem: expect.stringContaining(cause) });
});
