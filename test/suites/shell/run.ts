// shellcheck reads the shell programs within the product, and the shell files of the checkout.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readCheckout } from '../../harness/cache/sources.ts';
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, countVerdicts } from '../../harness/suite/counts.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { run } from '../../harness/testbed/processes.ts';
import { expect } from '../../harness/waiting.ts';
import { findPrograms, type Program } from './programs.ts';

/**
 * What is meant: programs in quotes for another shell, variables that a subshell has for itself, a list of one, ASCII
 * letters.
 */
const meant = ['SC2016', 'SC2030', 'SC2031', 'SC2043', 'SC2018', 'SC2019', 'SC1091', 'SC2012'];

type Finding = Readonly<{ file: string; line: number; code: number; message: string }>;

const addShell = (text: string): string => (/^#(!| shellcheck shell=)/.test(text) ? text : `#!/bin/sh\n${text}`);

/** One process reads all texts. The `file` of a finding is the index of its text. */
async function runShellcheck(texts: readonly string[]): Promise<readonly Finding[]> {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-shell-'));
  try {
    texts.forEach((text, index) => writeFileSync(join(folder, String(index)), addShell(text)));
    const options = [
      '--norc',
      '--format=json',
      '--external-sources',
      `--source-path=${root}`,
      `--exclude=${meant.join()}`,
    ];
    const args = ['-C', folder, 'shellcheck', ...options, ...texts.keys().map(String)];
    const { code, stdout, stderr } = await run({ file: 'env', args }, { timeoutMs: 600_000 });
    expect(code === 0 || code === 1, `shellcheck: exit code ${code}\n${stderr}`);
    return JSON.parse(stdout) as readonly Finding[];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function listProblems({ text, disabled }: Program, findings: readonly Finding[]): readonly string[] {
  if (text === undefined)
    return [
      'a shell gets a program that the sources do not show. Use a template, or "// shellcheck disable=all -- REASON"',
    ];
  return findings
    .filter(({ code }) => !disabled.includes(`SC${code}`))
    .flatMap(({ line, code, message }) => [`SC${code} ${message}`, `  ${addShell(text).split('\n')[line - 1] ?? ''}`]);
}

function listPrograms(): readonly Program[] {
  const files = readCheckout().files.map((path) => [path, readFileSync(join(root, path), 'utf8')] as const);
  const shellFiles = files.filter(([path, text]) => path.endsWith('.sh') || /^#!.*\b(ba)?sh\b/.test(text));
  const embedded = findPrograms(new Map(files.filter(([path]) => /^(?!test\/|scripts\/).*\.ts$/.test(path))));
  expect(embedded.length > 100 && shellFiles.length > 10, 'the search for shell programs has found too few');
  const all = [...embedded, ...shellFiles.map(([place, text]) => ({ place, text, disabled: [] }))];
  return [...new Map(all.map((program) => [program.text ?? program.place, program])).values()];
}

installPackages({ shellcheck: '/usr/bin/shellcheck' });
const programs = listPrograms();
const findings = await runShellcheck(programs.map(({ text = '' }) => text));
const counts = countVerdicts(
  programs.map((program, index) => {
    const lines = listProblems(
      program,
      findings.filter(({ file }) => file === String(index)),
    );
    if (lines.length > 0) say([`FAIL ${program.place}`, ...lines].join('\n     '));
    return lines.length === 0 ? 'passed' : 'failed';
  }),
);
say(countsLine(counts));
process.exitCode = counts.failed === 0 ? 0 : 1;
