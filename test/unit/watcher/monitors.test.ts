// The real launcher and the real pipes. Node.js is the executable, because the watcher in this process must have the
// same one.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { closeSync, constants, existsSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exit, exitAfter, lookAgainAfter } from '../../../agent/decision.ts';
import { selectHealthyMonitorExit, type HealthyMonitorExit } from '../../../agent/steady-monitor.ts';
import { replaceWithSymlink } from '../../../lib/host/files/disk.ts';
import { isProgramRunning, readEnvironment } from '../../../lib/host/processes/processes.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { openExpiryFile } from '../../../lib/host/storage/expiry-file.ts';
import { buildLauncherScript } from '../../../meta/launcher.ts';
import { locateMonitorChannel, type MonitorChannel } from '../../../meta/watcher.ts';
import { answerMonitors, leaveSomeMonitorsToAgent, type MonitorCheck } from '../../../watcher/monitors.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { isRoot } from '../service-user.ts';

/** The exit code of the stand-in for the agent. */
const agentCode = 42;

describe('a monitor with a watcher', () => {
  let folder: string;
  let channel: MonitorChannel;
  let stopped: AbortController;
  let watcher: Promise<void> | undefined;

  beforeEach(() => {
    folder = mkdtempSync(isRoot ? '/run/monitors-' : '/tmp/monitors-');
    channel = locateMonitorChannel(folder, 'db');
    stopped = new AbortController();
    writeFileSync(join(folder, 'launcher'), buildLauncherScript(process.execPath, folder), { mode: 0o755 });
    for (const action of ['monitor', 'stop']) writeFileSync(join(folder, action), `process.exit(${agentCode})`);
  });
  afterEach(async () => {
    stopped.abort();
    await watcher;
    rmSync(folder, { recursive: true });
  });

  async function startWatcher(judge: MonitorCheck): Promise<void> {
    watcher = answerMonitors(channel, judge, { exec: createSpawnExec(), signal: stopped.signal });
    await waitUntil('the pipes exist', () => Promise.resolve(existsSync(channel.program)), 100);
  }

  async function callLauncher(changes: Readonly<Record<string, string>> = {}, action = 'monitor') {
    const env = {
      OCF_RESOURCE_INSTANCE: 'db:1',
      OCF_RESKEY_rep_mode: 'sync',
      OCF_RESKEY_CRM_meta_interval: '3000',
      OCF_RESKEY_CRM_meta_timeout: '60000',
      ...changes,
    };
    return (await createSpawnExec()({ argv: [join(folder, 'launcher'), action], cwd: folder, env })).code;
  }

  /** On a slow machine a reply may be late, and then the agent runs. */
  const waitForCode = (code: number) =>
    waitUntil(`exit code ${code}`, async () => (await callLauncher()) === code, 100);

  it.each([
    ['promoted', 8],
    ['success', 0],
  ] as const)('ends with the result %s of the watcher', async (result, code) => {
    await startWatcher(() => Promise.resolve(result));
    await waitForCode(code);
  });

  it('shows the watcher its parameters, and counts as a running agent', async () => {
    const isSeen = (pid: number) =>
      readEnvironment(pid)['OCF_RESOURCE_INSTANCE'] === 'db:1' && isProgramRunning('launcher') === isRoot;
    await startWatcher((pid) => Promise.resolve(isSeen(pid) ? 'promoted' : undefined));
    await waitForCode(8);
  });

  it('starts the agent if the watcher has no result', async () => {
    await startWatcher(() => Promise.resolve(undefined));
    expect(await callLauncher()).toBe(agentCode);
  });

  it('reports the unchanged role only while the storage guard says so', async () => {
    const holdFor = openExpiryFile(channel.hold);
    expect(await callLauncher()).toBe(agentCode);
    holdFor(1000);
    for (const [role, code] of Object.entries({ Promoted: 8, Master: 8, Unpromoted: 0 }))
      expect(await callLauncher({ OCF_RESKEY_CRM_meta_role: role })).toBe(code);
    expect(await callLauncher({ OCF_RESKEY_CRM_meta_interval: '0' })).toBe(agentCode);
    holdFor(-2);
    expect(await callLauncher()).toBe(agentCode);
  });

  it('gives up an agent that hangs with the storage', async () => {
    const holdFor = openExpiryFile(channel.hold);
    writeFileSync(
      join(folder, 'monitor'),
      `require('fs').writeFileSync('started', ''); setTimeout(() => process.exit(1), 200_000)`,
    );
    const code = callLauncher({ OCF_RESKEY_CRM_meta_role: 'Promoted' });
    await waitUntil('the agent runs', () => existsSync(join(folder, 'started')), 100);
    holdFor(1000);
    expect(await code).toBe(8);
  });

  it('never takes the late reply to an earlier monitor for its own', async () => {
    let answerLate: (result: HealthyMonitorExit) => void = () => undefined;
    const results = [new Promise<HealthyMonitorExit>((resolve) => (answerLate = resolve))];
    await startWatcher(() => results.pop() ?? Promise.resolve(undefined));
    expect(await callLauncher()).toBe(agentCode);
    answerLate('promoted');
    expect(await callLauncher()).toBe(agentCode);
  });

  it.each([
    ['a probe', { OCF_RESKEY_CRM_meta_interval: '0' }, 'monitor'],
    ['a monitor with a short timeout', { OCF_RESKEY_CRM_meta_timeout: '19999' }, 'monitor'],
    ['another resource', { OCF_RESOURCE_INSTANCE: 'other' }, 'monitor'],
    ['another action', {}, 'stop'],
  ])('starts the agent for %s', async (_, changes, action) => {
    await startWatcher(() => Promise.resolve('promoted'));
    expect(await callLauncher(changes, action)).toBe(agentCode);
  });

  it.each([
    ['has another executable', '/bin/bash'],
    ['has died', '/proc/0/exe'],
  ])('starts the agent if the watcher %s', async (_, program) => {
    await startWatcher(() => Promise.resolve('promoted'));
    replaceWithSymlink(channel.program, program);
    expect(await callLauncher()).toBe(agentCode);
  });

  it('leaves only one request in the pipe of a watcher that hangs', async () => {
    await createSpawnExec()({ argv: ['mkfifo', channel.requests, channel.replies] });
    replaceWithSymlink(channel.program, process.execPath);
    const pipe = openSync(channel.requests, constants.O_RDWR | constants.O_NONBLOCK);
    const codes = [await callLauncher(), await callLauncher(), await callLauncher()];
    const bytes = Buffer.alloc(1024);
    const text = bytes.toString('utf8', 0, readSync(pipe, bytes));
    closeSync(pipe);
    expect([codes, text]).toEqual([[agentCode, agentCode, agentCode], expect.stringMatching(/^\d+-\d+\n$/)]);
  });
});

describe('the pace of the watcher', () => {
  type Look = { readonly atMs: number; readonly exit?: HealthyMonitorExit; readonly lastsMs?: number };

  /** Returns the result of each monitor, if the look at that time has that result. */
  async function playMonitors(looks: readonly Look[]): Promise<readonly string[]> {
    let [nowMs, look]: [number, Look | undefined] = [0, undefined];
    const lookAtServer = () => {
      nowMs += look?.lastsMs ?? 0;
      return Promise.resolve(look?.exit);
    };
    const judge = leaveSomeMonitorsToAgent(lookAtServer, () => nowMs);
    const results: string[] = [];
    for (look of looks) {
      nowMs = look.atMs;
      results.push((await judge(1)) ?? 'agent');
    }
    return results;
  }
  const steadyAt = (...times: number[]): readonly Look[] => times.map((atMs) => ({ atMs, exit: 'success' }));

  it('leaves the first monitor to the agent, and then one in each minute', async () => {
    expect(await playMonitors(steadyAt(0, 3000, 59_999, 60_000, 63_000))).toEqual([
      'agent',
      'success',
      'success',
      'agent',
      'success',
    ]);
  });

  it.each([
    ['without a result', { atMs: 3000 }, 'agent'],
    ['that was late', { atMs: 2000, lastsMs: 1000, exit: 'success' }, 'success'],
  ] as const)('pauses for ten seconds after a look %s', async (_, look, result) => {
    expect(await playMonitors([...steadyAt(0), look, ...steadyAt(12_999, 13_000)])).toEqual([
      'agent',
      result,
      'agent',
      'success',
    ]);
  });

  it('starts no second look at a server that hangs', async () => {
    const judge = leaveSomeMonitorsToAgent(() => new Promise(() => undefined));
    await judge(1);
    void judge(2);
    expect(await judge(3)).toBeUndefined();
  });
});

describe('a steady monitor', () => {
  it.each([
    ['a primary', exit('promoted'), 'promoted'],
    ['a standby', exit('success'), 'success'],
    ['a failure', exit('generic'), undefined],
    ['a stopped server', exit('notRunning'), undefined],
    ['a step', exitAfter('promoted', [{ do: 'reload server' }]), undefined],
    ['another look', lookAgainAfter(), undefined],
    ['a line for the log', exit('success', { code: 'COMPARE_FIRST' }), undefined],
  ] as const)('%s', (_, decision, result) => expect(selectHealthyMonitorExit(decision)).toBe(result));
});
