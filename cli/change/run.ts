// Runs a command as a change of its region. Every command that changes one passes through here.
import { setTimeout as sleep } from 'node:timers/promises';
import { nameThisHost, openChange, thisHost, type OpenChange } from '../../lib/changes/change.ts';
import { setCurrentChange, type CurrentChange } from '../../lib/changes/current.ts';
import type { ChangeEntry } from '../../lib/changes/entry.ts';
import { lockedCode } from '../../lib/changes/holder.ts';
import { listOwnWork } from '../../lib/changes/own-node.ts';
import { describeRunning, type Work } from '../../lib/changes/work.ts';
import { describeCaller, findLoginAddress, isStepOfChange } from '../../lib/host/login/caller.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { getRealUid } from '../../lib/host/identity.ts';
import { callAtExit } from '../../lib/host/processes/signals.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { returnCaller } from '../../lib/pacemaker/placement/preference.ts';
import { configFile } from '../../sites/config/site-name.ts';
import { readMeasurements } from '../../status/collect/measurements.ts';
import { collectWork } from '../../status/collect/work.ts';
import { savedCibFile } from '../../lib/pacemaker/cib/file.ts';
import type { ParsedCall } from '../command-tree.ts';
import type { CommandContext } from '../context.ts';
import { listRecordedArgs } from './recorded-args.ts';

type ChangeCall = ParsedCall & Readonly<{ isExclusive: boolean }>;

/** With 3, a change is made, and only a restart remains. */
const outcomes = new Map<number, ChangeEntry['outcome']>([
  [0, 'done'],
  [2, 'refused'],
  [3, 'done'],
  [130, 'interrupted'],
]);

export async function runAsChange(
  call: ChangeCall,
  context: CommandContext,
  run: () => Promise<number>,
): Promise<number> {
  if (isStepOfChange()) return run();
  const warn = (text: string): void => context.output.err(`cfha: warning: ${text}\n`);
  const change = openChange(describeCall(call, context), warn);
  setCurrentChange(isForThisHost(call) ? await addThisHost(change, call, warn) : change);
  const cancel = callAtExit(change.interrupt);
  let code = 1;
  try {
    code = await run();
    return code;
  } finally {
    cancel();
    setCurrentChange(undefined);
    await change.end(call.values['plan'] === true ? undefined : (outcomes.get(code) ?? 'failed'));
  }
}

function describeCall(call: ChangeCall, { caller }: CommandContext): Parameters<typeof openChange>[0] {
  const { node, values, isExclusive } = call;
  const own = values['to-preferred'] === true ? `${returnCaller} on ${nameThisHost().join()}` : describeCaller();
  // A dry run neither continues nor ends an update, so it has a name of its own.
  const command = values['dry-run'] === true ? `${node.name} --dry-run` : node.name;
  const args = listRecordedArgs(call).filter((word) => word !== '--dry-run');
  return { command, args, isExclusive, by: caller ?? own, from: findLoginAddress() };
}

/** Any other command adds the nodes of its file itself. */
function isForThisHost({ command: { target }, values: { file = configFile }, isExclusive }: ChangeCall): boolean {
  const isLocal = ['one node', 'node', 'site', ...(isExclusive ? [] : ['node or region'])].includes(target);
  return isLocal && file === configFile && getRealUid() === 0 && [savedCibFile, configFile].some(exists);
}

const findExclusive = (all: readonly Work[]): Work | undefined => all.find(({ isExclusive }) => isExclusive);

/**
 * A job gives up root's rights before its work, so a concurrent change starts its holder now. A lock waits for the
 * consent.
 */
async function addThisHost(change: OpenChange, call: ChangeCall, warn: (text: string) => void): Promise<CurrentChange> {
  if (call.isExclusive) return { ...change, findConflict, claim: () => claimThisHost(change, warn) };
  const other = findExclusive(listOwnWork());
  if (other !== undefined) warn(`another change is under way: ${describeRunning(other)}`);
  if (call.values['plan'] !== true) await change.join(thisHost, nameThisHost());
  return change;
}

/** After this time, a watcher no longer reports a change whose holder was killed. */
const reportAgeMs = 3000;

async function findConflict(): Promise<string | undefined> {
  const other = findExclusive(listOwnWork()) ?? (await findReportedWork());
  return other === undefined ? undefined : describeRunning(other);
}

/** Returns the exclusive change that the watchers report, and still report after `reportAgeMs`. */
async function findReportedWork(): Promise<Work | undefined> {
  const exec = createSpawnExec();
  const read = async (): Promise<Work | undefined> => {
    const { running } = await collectWork(await readMeasurements(exec), exec);
    return findExclusive(running);
  };
  if ((await read()) === undefined) return undefined;
  await sleep(reportAgeMs);
  return read();
}

/** Returns why the change must not begin. A lock that is broken, and not held, stops no change. */
async function claimThisHost(change: OpenChange, warn: (text: string) => void): Promise<string | undefined> {
  const refusal = await change.lock(thisHost, nameThisHost());
  if (refusal === undefined) return undefined;
  if (refusal.code === lockedCode) return refusal.refused;
  warn(`the lock of the region cannot be taken: ${refusal.refused}`);
  await change.join(thisHost, nameThisHost());
  return undefined;
}
