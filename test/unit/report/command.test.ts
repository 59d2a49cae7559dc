import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from '@jest/globals';
import type { Command, Result } from '../../../lib/host/processes/exec.ts';
import { reportCommand } from '../../../report/command.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-report-'));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const records = readFileSync(join(import.meta.dirname, '../../recordings/history/2.1.5-plug/db2.txt'), 'utf8');
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const files = `secret ${base64('*:*:*:replicator:canary-1\n')}
file server.log ${base64("FATAL: no login with canary-1\nLOG: alter role app password 'canary-2'\n")}
file status.txt ${base64('Writable:               yes, at 10.77.0.100 (db2)\n')}
end
`;

/** db1 does not answer; db2 has recorded the loss of db1, and its cluster is stopped now. */
function run(node: string, { argv: [program], input = '' }: Command): Promise<Result> {
  if (node === 'db1') return Promise.resolve({ code: undefined, stdout: '', stderr: '', failure: 'timed out' });
  if (program === 'cibadmin') return Promise.resolve({ code: 1, stdout: '', stderr: 'Connection refused' });
  const outputs = { id: '0\n', date: `${Date.now() / 1000}\n` } as Readonly<Record<string, string>>;
  const stdout = outputs[program] ?? (input.includes('@fencing') ? records : files);
  return Promise.resolve({ code: 0, stdout, stderr: '' });
}

it('is written with one node dead, begins with the verdict, and has none of the planted secrets', async () => {
  const printed = { out: '', err: '' };
  const output = join(folder, 'report.tar.gz');
  const call = () =>
    reportCommand(
      { file: 'dc1.yaml', region: 'dc1', resource: undefined, output },
      { names: ['db1', 'db2'], run },
      { out: (text) => void (printed.out += text), err: (text) => void (printed.err += text) },
    );
  expect([await call(), printed.err]).toEqual([0, expect.not.stringContaining('cannot')]);
  expect(printed.out).toMatch(
    /^Report of region dc1, .*\n\nVerdict: there are problems. Begin with:\n {2}pcs cluster start --all/,
  );
  expect(printed.out).toContain('Missing: db1 did not answer: ');
  expect(statSync(output).mode & 0o777).toBe(0o600);
  const names = spawnSync('tar', ['-tzf', output], { encoding: 'utf8' }).stdout.trim().split('\n');
  expect(names.map((name) => name.replace(/^cfha-report-dc1-\d{8}-\d{4}\//, ''))).toEqual([
    'README.txt',
    'changes.txt',
    'db2/server.log',
    'db2/status.txt',
    'answers.json',
  ]);
  const all = spawnSync('tar', ['-xOzf', output], { encoding: 'utf8' }).stdout;
  expect(all).toContain('no login with ***');
  expect(all).not.toContain('canary');
  expect([await call(), printed.err]).toEqual([1, expect.stringContaining('cannot be written')]);
});
