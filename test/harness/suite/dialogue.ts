// Runs a command at a terminal of its own (script(1)), and answers its questions.
import { spawn } from 'node:child_process';

export type Talk = Readonly<{ code: number; text: string }>;
export type Typed = readonly (readonly [waitsFor: string, types: string])[];

/** Types each text when what it waits for has been printed. */
export function talkTo(command: string, typed: Typed): Promise<Talk> {
  const child = spawn('script', ['-qefc', command, '/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: 120_000,
  });
  const left = [...typed];
  let [text, from] = ['', 0];
  child.stdout.setEncoding('utf8').on('data', (more: string) => {
    text += more;
    const [next] = left;
    if (next === undefined || !text.slice(from).includes(next[0])) return;
    left.shift();
    from = text.length;
    child.stdin.write(next[1]);
  });
  return new Promise((resolve) => child.once('close', (code) => resolve({ code: code ?? -1, text })));
}
