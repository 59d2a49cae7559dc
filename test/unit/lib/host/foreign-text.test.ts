import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import { formatLogLine } from '../../../../sites/rules/log-line.ts';
import { cleanOutputEnd, cleanLine, cleanLines } from '../../../../lib/host/foreign-text.ts';
import { createSpawnExec, localExec } from '../../../../lib/host/processes/spawn.ts';
import { writeAttributeArgv } from '../../../../lib/pacemaker/attributes.ts';
import { describeSessionFailure } from '../../../../lib/postgres/client/failure.ts';

/** Every character that a terminal obeys, a log takes for a new entry, or a reader does not see. */
const nasty = [
  ...Array.from({ length: 32 }, (_, code) => code),
  ...Array.from({ length: 33 }, (_, code) => 0x7f + code),
  0xad,
  0x61c,
  0x200b,
  0x200e,
  0x200f,
  0x2028,
  0x2029,
  0x202a,
  0x202b,
  0x202c,
  0x202d,
  0x202e,
  0x2066,
  0x2069,
  0xfeff,
  0xd800,
  0xdfff,
  0xe0041,
].map((code) => String.fromCodePoint(code));

const all = `a${nasty.join('b')}z`;
const isSeen = (text: string, spared = ''): boolean =>
  nasty.every((one) => spared.includes(one) || !text.includes(one));

describe('text of others', () => {
  it('becomes one line that can be seen', () => {
    expect(isSeen(cleanLine(all))).toBe(true);
    expect(cleanLine('one\r\n\u001b[2Jtwo')).toBe('one [2Jtwo');
    expect(cleanLine('naïve – 日本 🐘')).toBe('naïve – 日本 🐘');
  });
  it('becomes lines that can be seen', () => {
    expect(isSeen(cleanLines(all), '\n\t')).toBe(true);
    expect(cleanLines('10 %\r20 %\r\nerror:\tx\n')).toBe('10 %\n20 %\nerror:\tx\n');
  });
  it('has a limit, and is not cut within a character', () => {
    expect(cleanLine('x'.repeat(9000))).toHaveLength(500);
    expect(cleanLine('🐘'.repeat(9000), 10)).not.toMatch(/\p{Cs}/u);
    expect(cleanOutputEnd(`${'x'.repeat(9_000_000)}end`)).toMatch(/^x+end$/);
    expect(cleanOutputEnd(`${'x'.repeat(9_000_000)}end`).length).toBeLessThanOrEqual(256 * 1024);
  });
});

describe('it is cleaned where it enters', () => {
  // \x80 and \xff are no UTF-8, \xc2\x9b is the C1 control that begins an escape.
  const argv = [
    'sh',
    '-c',
    String.raw`printf 'one\033[31m\200\377\302\233two\342\200\256\r\nthree\n' >&2; exit 3`,
  ] as const;
  it.each([
    ['for the agent', createSpawnExec()],
    ['for cfha', localExec],
  ])('as a program says it, %s', async (_, exec) => {
    const { stderr, code } = await exec({ argv });
    expect(code).toBe(3);
    expect(stderr).toBe('one?[31m\ufffd\ufffd?two?\nthree\n');
  });
  it('as a server says it', () => {
    expect(isSeen(describeSessionFailure(new Error(all)).message)).toBe(true);
  });
});

describe('it is cleaned where it leaves', () => {
  it('in the logs of the pair', () => {
    const line = formatLogLine(['ERROR', all], new Date());
    expect(isSeen(line.slice(0, -1))).toBe(true);
    expect(line.endsWith('\n')).toBe(true);
  });
  it('in an attribute', () => {
    const { node, name, lifetime } = { node: 'db1', name: 'pgsql-obstacle', lifetime: 'reboot' as const };
    expect(isSeen(writeAttributeArgv({ node, name, lifetime, value: all }).join(' '))).toBe(true);
  });
  it('on the terminal and in an exit reason', () => {
    const program = `
      const { standardOutput } = await import('./lib/host/terminal.ts');
      standardOutput.out(${JSON.stringify(all)}); standardOutput.err(${JSON.stringify(all)});`;
    const { stdout, stderr } = run(['--input-type=module', '-e', program], {});
    expect(stdout).toMatch(/^a[^]+z$/);
    expect(isSeen(stdout, '\n\t') && isSeen(stderr, '\n\t')).toBe(true);
    const agent = `
      const { main } = await import('./agent/main.ts');
      process.exitCode = await main(['monitor']);`;
    const told = run(['--input-type=module', '-e', agent], {
      OCF_RESKEY_rep_mode: all.replaceAll('\0', ''),
      OCF_RESKEY_pgdba: 'root',
    });
    expect(told.stderr).toContain('ocf-exit-reason:');
    expect(isSeen(told.stderr, '\n')).toBe(true);
    expect(
      told.stderr
        .trimEnd()
        .split('\n')
        .every((line) => /^(ocf-exit-reason:|[A-Z]+: )/.test(line)),
    ).toBe(true);
  });
});

function run(args: readonly string[], env: Readonly<Record<string, string>>) {
  const cwd = new URL('../../../..', import.meta.url);
  return spawnSync(process.execPath, ['--no-warnings', ...args], {
    cwd,
    encoding: 'utf8',
    env: { PATH: '/usr/bin:/bin', ...env },
  });
}

it.each([localExec, createSpawnExec()])('too much output of a program is reported with the limit', async (exec) => {
  const { failure } = await exec({ argv: ['seq', '10000'], maxOutputChars: 2048 });
  expect(failure).toBe('wrote too much output (limit: 2 kB)');
});
