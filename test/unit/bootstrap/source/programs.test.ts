import { expect, it } from '@jest/globals';
import { runProgram, tryProgram } from '../../../../bootstrap/source/copy/programs.ts';
import { findProcess } from '../../../../lib/host/processes/processes.ts';
import { becomesTrue } from '../../../harness/waiting.ts';

it('keeps bytes that are not UTF-8, in the arguments, the input and the output', async () => {
  expect(await runProgram(['printf', '[%s]', 'a b', '\udce9 ü', '', '"'])).toBe('[a b][\udce9 ü][]["]');
  expect(await runProgram(['cat'], { input: '\udce9 ü' })).toBe('\udce9 ü');
});

it('ends a program that writes too much', async () => {
  expect(await tryProgram(['yes'], { maxOutputChars: 1024 })).toMatchObject({ code: undefined, stdout: '' });
});

it('ends a program with its children at a signal, and throws the reason', async () => {
  const stop = new AbortController();
  let child = 0;
  const onErrorOutput = (text: string) => {
    child = Number(text);
    stop.abort(new Error('full'));
  };
  const ended = tryProgram(['sh', '-c', 'sleep 100 & echo $! >&2; wait'], { signal: stop.signal, onErrorOutput });
  await expect(ended).rejects.toThrow('full');
  expect(await becomesTrue(() => findProcess(child) === undefined, { seconds: 10 })).toBe(true);
});
