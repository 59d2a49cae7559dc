import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it } from '@jest/globals';
import { useThisHost } from '../../../../../lib/host/connections.ts';
import { describePackageChanges, runUpdateCommand } from '../../../../../operate/update/packages/update-command.ts';

it('names the versions before and after', () => {
  expect(describePackageChanges('a 1\nb 1\nkernel 5', 'a 1\nc 2\nkernel 6\nkernel 5')).toEqual([
    'b 1 -> (none)',
    'kernel 5 -> 5, 6',
    'c (none) -> 2',
  ]);
});

it('shows and keeps the output of each run, also of a failed one', async () => {
  const folder = mkdtempSync(`${tmpdir()}/cfha-update-`);
  const lines: string[] = [];
  const region = {
    spec: { region: 'a', nodes: [] },
    hosts: useThisHost('db1'),
    report: (line: string) => void lines.push(line),
  };
  const run = (command: string) => runUpdateCommand(region, { node: 'db1', command }, `${folder}/log`);
  await run('echo one; echo two >&2');
  await expect(run('printf three; exit 3')).rejects.toThrow('db1: three');
  expect(lines.filter((line) => line.includes('|'))).toEqual(['  | one', '  | two', '  | three']);
  expect(readFileSync(`${folder}/log`, 'utf8')).toMatch(/one\ntwo\n==.*\nthree/);
  rmSync(folder, { recursive: true });
}, 60_000);
