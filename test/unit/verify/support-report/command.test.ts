import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from '@jest/globals';
import type { Command, Result } from '../../../../lib/host/processes/exec.ts';
import { reportCommand } from '../../../../verify/support-report/command.ts';
import { answerFromRecording } from '../../status/history/recording.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-report-'));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const records = readFileSync(join(import.meta.dirname, '../../../recordings/history/2.1.5-plug/db2.txt'), 'utf8');
const files = [
  [/head .*\/root\/\.pgpass/, '*:*:*:replicator:canary-1\n'],
  [/find -L /, '1 /var/log/postgresql/server.log\n'],
  [/tail .*server\.log/, "FATAL: no login with canary-1\nLOG: alter role app password 'canary-2'\n"],
  [/cfha status$/, 'Writable:               yes, at 10.77.0.100 (db2)\n'],
] as const;

/** db1 does not answer; db2 has recorded the loss of db1, and its cluster is stopped now. */
function run(node: string, { argv }: Command): Promise<Result> {
  if (node === 'db1') return Promise.resolve({ code: undefined, stdout: '', stderr: '', failure: 'timed out' });
  if (argv[0] === 'cibadmin') return Promise.resolve({ code: 1, stdout: '', stderr: 'Connection refused' });
  const stdout = files.find(([pattern]) => pattern.test(argv.join(' ')))?.[1] ?? answerFromRecording(records, argv);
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
  const inside = names.map((name) => name.replace(/^cfha-report-dc1-\d{8}-\d{4}\//, ''));
  expect(inside.filter((name) => !name.startsWith('db2/'))).toEqual(['README.txt', 'changes.txt', 'answers.json']);
  expect(inside).toEqual(expect.arrayContaining(['db2/server.log', 'db2/status.txt']));
  const all = spawnSync('tar', ['-xOzf', output], { encoding: 'utf8' }).stdout;
  expect(all).toContain('no login with ***');
  expect(all).not.toContain('canary');
  expect([await call(), printed.err]).toEqual([1, expect.stringContaining('cannot be written')]);
});
