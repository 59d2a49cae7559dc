// Runs files of unit tests.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../checkout.ts';

export type Assertion = Readonly<{ fullName: string; status: string; failureMessages?: readonly string[] }>;
export type FileReport = Readonly<{
  name: string;
  status: string;
  message: string;
  assertionResults: readonly Assertion[];
}>;

type JestRun = Readonly<{ code: number; reports: readonly FileReport[] }>;

export function runJest(files: readonly string[], options: readonly string[] = []): JestRun {
  if (files.length === 0) return { code: 0, reports: [] };
  const folder = mkdtempSync(join(tmpdir(), 'cfha-jest-'));
  const report = join(folder, 'report.json');
  const jest = ['--experimental-vm-modules', '--no-warnings', 'node_modules/jest/bin/jest.js', ...options];
  const args = [...jest, '--json', `--outputFile=${report}`, '--runTestsByPath', ...files];
  try {
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity });
    if (!existsSync(report)) throw new Error(`jest wrote no report:\n${stderr}`);
    const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as { testResults: FileReport[] };
    return { code: status ?? 1, reports: testResults };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
