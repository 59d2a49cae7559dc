import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { listStateDifferences } from '../../../verify/drills/state-differences.ts';
import { recordUndoScripts, runRecordedUndo } from '../../../verify/drills/undo.ts';

/** Hosts that check the syntax of each script and do not run it. */
function syntaxCheckers(): { hosts: Hosts; scripts: string[] } {
  const scripts: string[] = [];
  const run: Hosts['run'] = (node, { input = '' }) => {
    scripts.push(`${node}: ${input}`);
    const { status, stderr } = spawnSync('sh', ['-n'], { input, encoding: 'utf8' });
    return Promise.resolve({ code: status ?? undefined, stdout: '', stderr } satisfies Result);
  };
  return { hosts: { names: ['db1', 'db2'], run }, scripts };
}

test('each node has one undo script before the first failure', async () => {
  const { hosts, scripts } = syntaxCheckers();
  expect(
    await recordUndoScripts(hosts, [
      { on: 'db1', script: 'true', problem: 'left' },
      { on: 'db2', script: "echo 'it''s'", problem: 'left' },
      { on: 'db1', script: 'ip route', problem: 'left' },
    ]),
  ).toBeUndefined();
  expect(scripts).toHaveLength(2);
  expect(scripts[0]).toMatch(/^true$.*^ip route$/ms);
  await runRecordedUndo(hosts, 'db2');
  expect(scripts[2]).toMatch(/^db2: .*undo\.sh/);
});

test('a failed recording is reported, so that the drill causes no failure', async () => {
  const hosts: Hosts = {
    names: ['db1'],
    run: (_, { input = '' }) => {
      const fullDisk = "PATH=/nonexistent; mkdir() { echo 'no space left' >&2; return 1; }\n";
      const { status, stderr } = spawnSync('sh', { input: fullDisk + input, encoding: 'utf8' });
      return Promise.resolve({ code: status ?? undefined, stdout: '', stderr });
    },
  };
  expect(await recordUndoScripts(hosts, [{ on: 'db1', script: 'true', problem: 'left' }])).toBe(
    'db1: the undo script could not be recorded: no space left',
  );
});

test.each([
  ['the timer does not start', 'true', 'no bus'],
  ['the script of an earlier drill fails', 'false', 'an earlier drill is not undone'],
])('the recording fails if %s', async (_, earlier, cause) => {
  const folder = mkdtempSync(`${tmpdir()}/cfha-undo-`);
  writeFileSync(`${folder}/undo.sh`, earlier);
  const programs = "sync() { :; }; systemctl() { :; }; systemd-run() { echo 'no bus' >&2; return 1; }\n";
  const run: Hosts['run'] = (_node, { input = '' }) => {
    const { status, stderr } = spawnSync('bash', {
      input: programs + input.replaceAll('/var/lib/cfha/verify', folder),
      encoding: 'utf8',
    });
    return Promise.resolve({ code: status ?? undefined, stdout: '', stderr });
  };
  const problem = await recordUndoScripts({ names: ['db1'], run }, [{ on: 'db1', script: 'true', problem: 'left' }]);
  rmSync(folder, { recursive: true });
  expect(problem).toContain(cause);
});

test('the changes of a drill are the lines that only one state has', () => {
  expect(listStateDifferences(['a', 'b'], ['b', 'c'])).toEqual(['gone: a', 'new: c']);
});
