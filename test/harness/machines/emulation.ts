// A region with nodes whose processors are emulated: longer timeouts, fewer questions, and saved states.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { playWithClient, readPair, untilAllStream, type Ending } from '../endings/ending.ts';
import { rowCase } from '../endings/play.ts';
import { readCrmMon } from '../region/seen.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../region/stage.ts';
import { pcs, shell } from '../region/words.ts';
import type { RegionCase } from '../suite/on-testbed.ts';
import { sleep } from '../testbed/processes.ts';
import { expect } from '../waiting.ts';
import { ask, patience, pauseMs } from './waits.ts';

/** Returns the stage for emulated nodes. `edit` changes the text of the region file. */
export function withEmulation(stage: Stage, name: string, edit = (text: string) => text): Stage {
  const text = stage.region.text
    .replace('failover: normal', 'failover: safe, token: 15000')
    .replace('verify: { ', '$&max_gap: 300, max_recovery: 900, ')
    .replace('fence_vmware_soap', 'fence_vmware_rest')
    .replace('ssl_insecure: 1', '$&, shell_timeout: 30, pcmk_monitor_timeout: 120, pcmk_reboot_timeout: 180')
    .replace('agent:\n', '$&  intervals: { primary: 20, standby: 21 }\n')
    .replace(
      'agent:\n',
      '$&  timeouts: { start: 240, stop: 120, promote: 180, demote: 120, monitor: 120, notify: 120 }\n',
    );
  const client: Stage['client'] = (seconds) => stage.client(seconds, { everyMs: 100 });
  return withRegionFile({ ...stage, client, look: () => look(stage) }, `${name}.yaml`, edit(text));
}

async function look(stage: Stage): ReturnType<Stage['look']> {
  await sleep(pauseMs);
  for (const node of stage.nodes) {
    const text = await ask(stage, node, 'crm_mon -Afr -1');
    if (text !== undefined) return readCrmMon(text);
  }
  return undefined;
}

const countFencings = ({ testbed }: Stage): number =>
  testbed.fenceLog().filter(({ operation }) => operation === 'PowerOffVM_Task').length;

export async function expectFencings(stage: Stage, count: number, work: () => Promise<unknown>): Promise<void> {
  const before = countFencings(stage);
  await work();
  const found = countFencings(stage) - before;
  expect(found === count, `the fence device has cut the power ${found} times, not ${count}`);
}

export async function waitUntilAllStream(stage: Stage): Promise<void> {
  await untilAllStream(stage, patience);
}

/**
 * `cfha switchover` waits 60 s for the new standby, which may be too short here. So the state decides, not the exit
 * code.
 */
export async function makePrimary(stage: Stage, node: string): Promise<void> {
  const { primary } = await readPair(stage);
  if (primary === node) return;
  const { stdout, stderr } = await stage.on(stage.nodes[0], ['cfha', 'switchover', '--to', node, '--yes']);
  await waitUntilAllStream(stage);
  expect((await readPair(stage)).primary === node, `${node} was not promoted:\n${stdout}${stderr}`);
}

/**
 * Raises the timeouts for which the region file has no keys. After a stop that has timed out, Pacemaker would fence the
 * node.
 */
export async function relaxTimeouts(stage: Stage): Promise<void> {
  const operations = ['start', 'stop'].flatMap((name) => [name, 'timeout=120s']);
  await pcs(stage, stage.nodes[0], 'resource', 'update', 'pgvip', 'op', ...operations);
  await pcs(stage, stage.nodes[0], 'resource', 'op', 'defaults', 'update', 'timeout=120s');
}

/**
 * A machine has one processor. pcsd and the questions of bootstrap and the test would leave too little of it to the
 * agents.
 */
export async function preferPacemaker(stage: Stage, node: string): Promise<void> {
  for (const [folder, section] of [
    ['system.slice.d', 'Slice'],
    ['pacemaker.service.d', 'Service'],
  ] as const) {
    const path = `/etc/systemd/system/${folder}`;
    await shell(stage, node, `mkdir -p ${path}; printf '[${section}]\\nCPUWeight=500\\n' >${path}/weight.conf`);
  }
}

/** Builds the region while its nodes are containers, which takes two minutes instead of thirty. */
export async function bootstrapForEmulation(stage: Stage): Promise<void> {
  await expectBootstrap(stage, 0);
  await relaxTimeouts(stage);
}

/** `pcs cluster setup` waits 60 s for each node, and has no option for that time. */
export async function extendPcsTimeout(stage: Stage, node: string): Promise<void> {
  await shell(stage, node, 'echo default_request_timeout = 300 >>/usr/lib/python3/dist-packages/pcs/settings.py');
}

const pcsdUnits = ['pcsd', 'pcsd-ruby'];
const pcsdMark = '/run/pcsd-wanted';

/**
 * pcsd takes two thirds of a machine's boot, and only `cfha bootstrap` and `cfha verify` need it. The units stay
 * enabled.
 */
export async function skipPcsdAtBoot(stage: Stage, node: string): Promise<void> {
  for (const folder of pcsdUnits.map((unit) => `/etc/systemd/system/${unit}.service.d`))
    await shell(
      stage,
      node,
      `mkdir -p ${folder}; printf '[Unit]\\nConditionPathExists=${pcsdMark}\\n' >${folder}/wanted.conf`,
    );
}

export async function startPcsd(stage: Stage, node: string): Promise<void> {
  await shell(stage, node, `touch ${pcsdMark}; systemctl start ${pcsdUnits.join(' ')}`);
}

/** Loads the state of this region file and executable, or makes and saves that state. */
export async function loadOrSave(stage: Stage, make: () => Promise<void>): Promise<void> {
  const { testbed, cfha, region } = stage;
  const save = `emulated-${createHash('sha256').update(readFileSync(cfha)).update(region.text).digest('hex').slice(0, 12)}`;
  if (testbed.status().saves.includes(save)) await testbed.load(save);
  else await make().then(() => testbed.save(save));
}

export type Fault = Readonly<{
  name: string;
  /** The node that is the primary before the fault; any node if left out. */
  primary?: string;
  disrupt: Ending['disrupt'];
}>;

export type Setting = Readonly<{
  /** Returns the stage of the region. */
  adapt: (stage: Stage) => Stage;
  /** Gives the nodes a state from which all come to stream. */
  begin: (stage: Stage) => Promise<void>;
  /** Throws if the region is wrong in a way that the client does not see. Runs after each fault. */
  check?: (stage: Stage) => Promise<void>;
}>;

/** The setting that the last test has left in good order. */
let present: Setting | undefined;

/** Returns the test that a region recovers from a fault by itself, and loses no acknowledged row. */
export function buildFaultCase(setting: Setting, { name, primary, disrupt }: Fault): RegionCase {
  return rowCase({ name, level: 'full' }, async (plain) => {
    const stage = setting.adapt(plain);
    const isReady = present === setting;
    present = undefined;
    if (!isReady) await setting.begin(stage).then(() => waitUntilAllStream(stage));
    if (primary !== undefined) await makePrimary(stage, primary);
    const pair = await readPair(stage);
    const row = await playWithClient(stage, { name, level: 'full', disrupt, seconds: patience }, pair);
    if (row.wrong.length > 0) return row;
    present = setting;
    await setting.check?.(stage);
    return row;
  });
}
