// The parts of cfha bootstrap that bring a database, played on this host.
import { inspectSource } from '../../../bootstrap/preflight/measure/preflight-scripts.ts';
import { buildProbeRequest, probeCall } from '../../../bootstrap/preflight/measure/probe.ts';
import { startServerArgv } from '../../../bootstrap/server/commands.ts';
import { callWith } from '../../../lib/host/node-calls/call.ts';
import type { Command } from '../../../bootstrap/engine/goal.ts';
import { buildInstanceInitialisedGoal } from '../../../bootstrap/database/instance-goal.ts';
import { listSourceContentFindings } from '../../../bootstrap/source/findings/source.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { isSentence } from './findings.ts';
import { contextOf, describeMessage, drift, must, reach } from './server.ts';
import { oldData, type Move } from './source.ts';
import { compareSourceSettings } from '../../../bootstrap/server/setting-changes/preflight.ts';
import { listSourceDifferences } from '../../../bootstrap/source/comparison/request.ts';
import type { Message } from '../../../region/messages.ts';

export type Source = Readonly<Record<string, unknown>>;

export function expectEqual(found: unknown, wanted: unknown, what: string): void {
  const [a, b] = [JSON.stringify(found), JSON.stringify(wanted)];
  if (a !== b) throw new Error(`${what}: ${a}, not ${b}`);
}

export const dumped = ({ from }: Move): Source => ({
  dump: { address: '127.0.0.1', port: from.port, user: 'mover', password: { file: 'source.password' }, stop: false },
});
export const upgraded = (move: Move): Source => ({ upgrade: { data: oldData(move), programs: move.from.bindir } });

/**
 * Creates the region's first instance from the source. `interfere` may take over some commands. Returns the commands
 * and notes.
 */
export async function bring(
  { to }: Move,
  source: Source,
  interfere?: (command: Command) => Promise<unknown>,
  accepted: readonly string[] = ['SOURCE_DIFFERS'],
): Promise<readonly string[]> {
  const context = { ...contextOf(to, { source }), accepted };
  return reach(context, [buildInstanceInitialisedGoal(context)], interfere);
}

export async function startRegion({ to }: Move, source: Source): Promise<void> {
  const context = contextOf(to, { source });
  expectEqual(await drift(context, [buildInstanceInitialisedGoal(context)]), [], 'a second run');
  await must(startServerArgv(context, context.layout.data, [`unix_socket_directories=${to.root}`]));
}

/** Returns why the preflight refuses the source; undefined if it does not. */
export async function refusal({ to }: Move, source: Source): Promise<string | undefined> {
  const context = contextOf(to, { source });
  // The addresses of the virtual IP and of the fence device are invented.
  const request = { ...buildProbeRequest(context, context.layout.first.name), vips: [], fencing: [] };
  return (await callWith(localExec, probeCall, request, { seconds: 300 })).source;
}

/** Returns the findings of the preflight about the content of the source. */
export async function inspect({ to }: Move, source: Source): Promise<readonly string[]> {
  const context = contextOf(to, { source });
  const hosts: Pick<Hosts, 'run'> = { run: (_, command) => localExec({ ...command, timeoutMs: 300_000 }) };
  const findings = listSourceContentFindings(context, await inspectSource(context, hosts as Hosts, ['db1']));
  // Every copy has the first of these, and every file the second.
  return findings.filter(({ code }) => code !== 'SOURCE_DOWNTIME' && code !== 'SOURCE_UNSEEN').map(describeMessage);
}

/** Throws unless these are the messages, in this order. … stands for anything. */
export function expectMessages(found: readonly string[], wanted: readonly string[]): void {
  if (found.length !== wanted.length || !wanted.every((one, n) => isSentence(found[n] ?? '', one)))
    throw new Error(`the messages are:\n${found.join('\n')}\nand not:\n${wanted.join('\n')}`);
}

/** Returns the differences that the preflight, and so a rehearsal, names for a running source. */
export async function listDifferences({ to }: Move, postgres: object): Promise<readonly Message[]> {
  const context = contextOf(to, postgres);
  const hosts = { run: (_, command) => localExec({ ...command, timeoutMs: 300_000 }) } as Hosts;
  const found = [
    ...(await listSourceDifferences(context, hosts, undefined)),
    ...(await compareSourceSettings({ context, hosts }, new Map())),
  ];
  return found.filter(({ code }) => code !== 'SETTINGS_CHANGE');
}
