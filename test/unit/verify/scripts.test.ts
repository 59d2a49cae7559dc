import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import { serveUnitName } from '../../../serve/systemd-unit.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { listStateDifferences } from '../../../verify/drills/state-differences.ts';
import {
  calculateNodeScriptSeconds,
  createNodeScript,
  createWalRestoreTestScript,
} from '../../../verify/static/node-script.ts';
import { parseNodeFacts, parseConnectionTest, parseClock } from '../../../verify/static/node-facts.ts';
import { recordUndoScripts, runRecordedUndo } from '../../../verify/drills/undo.ts';
import { facts } from './pretend-nodes.ts';

const { cib } = facts();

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

test.each([
  ['that collects a node’s facts', createNodeScript(cib)],
  [
    'that restores a WAL segment',
    createWalRestoreTestScript(cib, 'test ! -e x && cp \'/a b/%f\' "%p"', '000000010000000000000003'),
  ],
])('the script %s has valid shell syntax', (_, text) => {
  expect(spawnSync('sh', ['-n'], { input: text, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});

test('the node’s script has time left if every query of a fence device hangs', () => {
  const script = createNodeScript(cib);
  const [queries, each] = [
    script.match(/^report_power /gm)?.length ?? 0,
    Number(/timeout (\d+) fence_/.exec(script)?.[1]),
  ];
  expect(queries).toBe(2);
  expect(calculateNodeScriptSeconds(cib)).toBeGreaterThan(queries * each);
});

test('the node’s facts include the user of the unit that cfha serve installs', () => {
  expect(createNodeScript(cib)).toContain(`--value ${serveUnitName})`);
});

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

test('the output of a node is parsed, with the reason of a refused login', () => {
  const stdout = `agent abc
version pacemaker 2.1.5
cmap runtime.config.totem.token 3000
link 2 connected
unit pacemaker.service active active enabled enabled
synchronised no
container systemd-nspawn
lock yes
address eth0 10.77.0.11/24
mac eth0 02:77:00:00:00:0b
name db2 10.77.0.12
disk WAL 10 100
port db2 yes
login db2 FATAL: password authentication failed
fence db2 yes
certificate 12 /var/lib/pcsd/pcsd.crt
end
`;
  const node = parseNodeFacts(
    'db1',
    { code: 0, stdout, stderr: '' },
    parseClock({ code: 0, stdout: 'clock 61010000000\nend\n', stderr: '' }, 1000, 1020),
  );
  expect(node).toMatchObject({
    clockMs: 60_000,
    clockErrorMs: 10,
    synchronised: false,
    container: 'systemd-nspawn',
    lock: true,
    server: undefined,
    links: [{ to: '2', ok: true }],
    units: { 'pacemaker.service': { active: true, enabled: true } },
    macs: { eth0: '02:77:00:00:00:0b' },
    logins: [{ to: 'db2', ok: false, says: 'FATAL: password authentication failed' }],
    certificates: [{ days: 12, file: '/var/lib/pcsd/pcsd.crt' }],
    disks: [{ what: 'WAL', freeBytes: 10, bytes: 100 }],
  });
  expect(() =>
    parseNodeFacts('db1', { code: 0, stdout: 'agent abc\n', stderr: '' }, { clockMs: 0, clockErrorMs: 0 }),
  ).toThrow('is incomplete');
  expect(parseConnectionTest('db2 yes')).toEqual({ to: 'db2', ok: true, says: 'yes' });
});

test('the changes of a drill are the lines that only one state has', () => {
  expect(listStateDifferences(['a', 'b'], ['b', 'c'])).toEqual(['gone: a', 'new: c']);
});
