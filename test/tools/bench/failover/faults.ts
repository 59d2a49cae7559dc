// The faults of the bench, and how long each keeps clients from writing.
import { readFileSync } from 'node:fs';
import { findFailoverPhases, parseJournal, type LogLine } from '../../../../verify/measure/phases.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { data, shell } from '../../../harness/region/words.ts';
import { groupsOf } from '../../../harness/testbed/host/cgroups.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { expect } from '../../../harness/waiting.ts';
import { useFastTimeouts, type Subject } from './subjects.ts';

export type Scene = Readonly<{ stage: Stage; subject: Subject; primary: string }>;

export type Fault = Readonly<{
  name: string;
  prepare?: (scene: Scene) => Promise<unknown>;
  cause: (scene: Scene) => Promise<unknown>;
  /** Clients write until the demotion, so the gap begins there. */
  isPlanned?: true;
  /** The goal is a ratio to pgsql, so pgsql plays every round. */
  comparesWithPgsql?: true;
}>;

/** The floor never waits for a machine that is off. */
async function removeDelayOfFloor({ stage, subject, primary }: Scene): Promise<void> {
  if (subject === 'floor') await shell(stage, primary, 'crm_attribute --name priority-fencing-delay --update 0');
}

const pullPlug = ({ stage, primary }: Scene) => stage.testbed.power('off', primary);
const byAgent = (commands: (primary: string) => Readonly<Record<Subject, string>>) => (scene: Scene) =>
  shell(scene.stage, scene.primary, commands(scene.primary)[scene.subject]);
const kill = `kill -KILL $(head -n1 ${data}/postmaster.pid)`;
const ban = (node: string): string => `crm_resource --ban --promoted --resource postgresql-clone --node ${node} 2>&1`;

export const faults = {
  planned: {
    name: 'planned switchover',
    isPlanned: true,
    comparesWithPgsql: true,
    cause: byAgent((node) => ({ ours: 'cfha switchover --yes', pgsql: ban(node), floor: ban(node) })),
  },
  killed: {
    name: 'postmaster killed',
    comparesWithPgsql: true,
    cause: byAgent((node) => ({ ours: kill, pgsql: kill, floor: `crm_resource --fail -r postgresql -N ${node}` })),
  },
  plug: { name: 'plug pulled, normal', prepare: removeDelayOfFloor, cause: pullPlug },
  fastPlug: {
    name: 'plug pulled, fast',
    prepare: (scene) => useFastTimeouts(scene.stage).then(() => removeDelayOfFloor(scene)),
    cause: pullPlug,
  },
  cut: {
    name: 'network cut, fast',
    prepare: ({ stage }) => useFastTimeouts(stage),
    cause: ({ stage, primary }) => stage.testbed.net('cut', primary),
  },
  frozen: {
    name: 'postmaster frozen',
    cause: ({ stage, primary }) => shell(stage, primary, 'pkill -STOP -u postgres'),
  },
} as const satisfies Record<string, Fault>;

/** The region of three nodes has the profile `fast` already. */
export const threeNodePlug: Fault = { name: 'plug pulled, fast, three nodes', cause: pullPlug };

/** `phases`: seconds of each phase, from the journals. */
export type Outage = Readonly<{ seconds: number; phases: Readonly<Record<string, number>> }>;

/**
 * Causes a fault, and returns the client's longest gap. The floor has no database, so its gap ends when the virtual IP has started: without
 * the time that a client needs to connect.
 */
export async function measureOutage(scene: Scene, fault: Fault): Promise<Outage> {
  const { stage, subject, primary } = scene;
  await fault.prepare?.(scene);
  await shell(stage, primary, 'crm_resource --wait --timeout=90s');
  if (subject === 'floor') return measureInJournals(scene, fault);
  const client = stage.client(300);
  try {
    await untilMoreRows(stage, primary, 50);
    const { phases, successor } = await measureInJournals(scene, fault);
    await untilMoreRows(stage, successor, 20);
    return { seconds: (await client.stop()).longestGap, phases };
  } finally {
    await client.stop();
  }
}

async function measureInJournals(scene: Scene, fault: Fault): Promise<Outage & { successor: string }> {
  const { stage, primary } = scene;
  const brokenMs = Date.now();
  await fault.cause(scene);
  const standbys = stage.nodes.filter((node) => node !== primary);
  const successor = await Promise.any(standbys.map((node) => waitForVip(stage, node, brokenMs)));
  const lines = await readJournal(stage, successor, brokenMs);
  if (fault.isPlanned) lines.push(...(await readJournal(stage, primary, brokenMs)));
  const beganMs = fault.isPlanned ? findDemotionStart(lines) : brokenMs;
  const phases = findFailoverPhases({ lines, brokenMs: beganMs, firstWriteMs: undefined, vip: 'pgvip' });
  const movedMs = phases.find(({ phase }) => phase === 'VIP moved')?.atMs ?? NaN;
  return {
    successor,
    seconds: (movedMs - beganMs) / 1000,
    phases: Object.fromEntries(phases.map(({ phase, tookMs }) => [phase, tookMs / 1000])),
  };
}

function findDemotionStart(lines: readonly LogLine[]): number {
  const line = lines.find(({ text }) => text.includes('Requesting local execution of demote'));
  expect(line !== undefined, 'the journals have no demotion');
  return line.atMs;
}

async function readJournal(stage: Stage, node: string, sinceMs: number): Promise<LogLine[]> {
  const text = await stage.must(node, ['journalctl', '-o', 'short-unix', `--since=@${Math.floor(sinceMs / 1000)}`]);
  return [...parseJournal(node, text, 0)];
}

/** Returns the node, once it has the virtual IP. The wait starts no programs, which would slow the failover down. */
async function waitForVip(stage: Stage, node: string, sinceMs: number): Promise<string> {
  const follow = `journalctl -f -n all -o cat --since=@${Math.floor(sinceMs / 1000)}`;
  const moved = `Result of start operation for pgvip on ${node}: ok`;
  await stage.must(node, ['bash', '-c', `grep -qim1 '${moved}' <(timeout 200 ${follow} 2>&1) && kill $!`]);
  return node;
}

/** Both monitors run a whole number of times in this window. */
const idleMs = 12_000;

/** Returns the use of the processors by each whole node, in percent of one. */
export async function measureIdleLoad({ stage, primary }: Scene): Promise<readonly number[]> {
  await shell(stage, primary, 'crm_resource --wait --timeout=90s; systemctl is-system-running --wait || true');
  const read = (): readonly number[] =>
    [primary, stage.otherThan(primary)].map((node) => {
      const text = readFileSync(`${groupsOf(stage.testbed.layout, node)[0]}/cpu.stat`, 'utf8');
      return Number(/^usage_usec (\d+)/.exec(text)?.[1]);
    });
  const before = read();
  await sleep(idleMs);
  return read().map((usec, n) => (usec - (before[n] ?? NaN)) / 10 / idleMs);
}

/** Returns the seconds from the start of Pacemaker until now. */
export async function measureUptime({ stage, primary }: Scene): Promise<number> {
  const nowMs = Date.now();
  const text = await stage.must(primary, ['journalctl', '-b', '-o', 'short-unix', '--unit=pacemaker']);
  return (nowMs - (parseJournal(primary, text, 0)[0]?.atMs ?? NaN)) / 1000;
}
