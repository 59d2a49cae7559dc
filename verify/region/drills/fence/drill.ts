// The drill `fence`: proves that each level of fence devices switches the right node off, and that Pacemaker can use
// the devices.
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import { writeAttributeArgv } from '../../../../lib/pacemaker/attributes.ts';
import type { Device } from '../../../../lib/pacemaker/fencing/device.ts';
import type { DeviceUse } from '../../../../lib/pacemaker/fencing/power/hazards.ts';
import { buildRecordWrite, type DrillRecord } from '../../../../lib/pacemaker/fencing/power/proofs.ts';
import { nameMachineOption } from '../../../../lib/pacemaker/fencing/power/shape.ts';
import { countQueries } from '../../../../lib/pacemaker/fencing/timeout.ts';
import type { DeviceTrial, TimedTrial } from '../../../drills/drill.ts';
import { switchPowerOn, awaitPowerOff } from '../../../drills/power-programs.ts';
import type { RegionBaseline, RegionDrill, RegionStep } from '../../drill.ts';
import { buildFailoverWaitStep, buildRebootWaitStep, buildWriteWaitStep } from '../steps.ts';
import { buildPowerCommand, isOutlet, limitStep, listLevels, listPowerOnScripts, putOutletsFirst } from './power.ts';

/** The node `from` uses the devices on `node`. */
type Attempt = Readonly<{ from: string; node: string; devices: readonly Device[] }>;

const listIds = ({ devices }: Attempt): readonly string[] => devices.map(({ id }) => id);

const buildTrial = (attempt: Attempt, shows?: DeviceTrial['shows']): DeviceTrial => ({
  node: attempt.node,
  devices: listIds(attempt),
  shows,
});

const nameDevices = (attempt: Attempt): string => `the fence device ${listIds(attempt).join(' with ')}`;

function nameKey(device: Device): string {
  const option = nameMachineOption(device);
  return `${option} of ${device.id} (${option === 'ip' ? 'options.ip' : 'hosts'} in a region file)`;
}

function buildSilenceWaitStep(node: string, seconds: number): RegionStep {
  return {
    do: 'wait',
    says: `${node} does not answer`,
    seconds,
    until: ({ states }) => getOwn(states, node) === undefined,
  };
}

function buildPowerOnStep(attempt: Attempt): RegionStep {
  const { from, node } = attempt;
  const devices = putOutletsFirst(attempt.devices);
  return {
    do: 'run',
    on: from,
    says: `${nameDevices(attempt)} switches ${node} on`,
    seconds: 150 + limitStep(devices),
    script: switchPowerOn(buildPowerCommand(devices, node, 'on'), buildPowerCommand(devices, node, 'status')),
    trial: buildTrial(attempt),
  };
}

/**
 * A standby shuts down, and each device that knows a machine's state must report it as off. That finds swapped machines
 * without switching one. A node that fenced its peer would otherwise switch itself off, and so would that peer.
 */
function listNameSteps(s: RegionBaseline, node: string): readonly RegionStep[] {
  const listWitnesses = (of: string): readonly Device[] =>
    listLevels(s, of)
      .flat()
      .filter((one) => !isOutlet(one));
  const devices = listWitnesses(node);
  const ofPrimary = listWitnesses(s.primary);
  if (devices.length === 0) return [];
  const reports = devices.map((device): RegionStep => {
    const attempt = { from: s.primary, node, devices: [device] };
    const twin = ofPrimary.find(({ agent }) => agent === device.agent);
    const ownStatus = twin === undefined ? 'true' : buildPowerCommand([twin], s.primary, 'status');
    return {
      do: 'run',
      on: s.primary,
      says: `${nameDevices(attempt)} reports ${node}’s machine as off`,
      seconds: 240,
      script: awaitPowerOff(buildPowerCommand([device], node, 'status'), ownStatus, nameKey(device)),
      trial: buildTrial(attempt),
    };
  });
  return [
    {
      do: 'run',
      on: node,
      says: `${node} shuts down`,
      breaks: true,
      mayFail: true,
      seconds: 60,
      script: 'systemctl poweroff',
    },
    buildSilenceWaitStep(node, 120),
    ...reports,
    buildPowerOnStep({ from: s.primary, node, devices: devices.slice(0, 1) }),
    buildRebootWaitStep(node),
    { do: 'healthy' },
  ];
}

/**
 * The devices of one level cut the power of a running standby. That node has left the cluster, so Pacemaker fences no
 * node meanwhile, also if an outlet feeds another node.
 */
function listLevelSteps(attempt: Attempt): readonly RegionStep[] {
  const { from, node, devices } = attempt;
  const call = (action: 'status' | 'off') =>
    ({
      do: 'run',
      on: from,
      seconds: limitStep(devices),
      script: `${buildPowerCommand(devices, node, action)} 2>&1`,
    }) as const;
  const advice = `check ${devices.map(nameKey).join(' and ')}`;
  return [
    {
      do: 'run',
      on: node,
      says: `${node} leaves the cluster`,
      seconds: 300,
      script: 'pcs cluster stop --force 2>&1 && sync',
    },
    { ...call('status'), says: `${nameDevices(attempt)} reports ${node} as on`, trial: buildTrial(attempt, 'query') },
    {
      ...call('off'),
      says: `${nameDevices(attempt)} switches ${node} off`,
      trial: buildTrial(attempt, 'order'),
      advice: `if ${from} has lost its power instead, ${advice}`,
    },
    {
      ...buildSilenceWaitStep(node, 20),
      trial: buildTrial(attempt),
      advice: devices.some(isOutlet) ? `${advice}, and that this level has an outlet for each power supply` : advice,
    },
    buildPowerOnStep(attempt),
    {
      ...buildRebootWaitStep(node),
      trial: buildTrial(attempt, 'boot'),
      advice: 'the machine must start when its power returns',
    },
    { do: 'healthy' },
  ];
}

const listStepsOfLevels = (s: RegionBaseline, from: string, node: string): readonly RegionStep[] =>
  listLevels(s, node).flatMap((devices) => listLevelSteps({ from, node, devices }));

function listFencingSteps(s: RegionBaseline, from: string, node: string): readonly RegionStep[] {
  const levels = listLevels(s, node);
  const trial = buildTrial({ from, node, devices: levels[0] ?? [] });
  return [
    {
      do: 'run',
      on: from,
      says: `${from} fences ${node}`,
      breaks: true,
      seconds: 90 + limitStep(levels.flat()),
      script: `stonith_admin --reboot ${node} --timeout=90 2>&1`,
      trial,
    },
    { ...buildRebootWaitStep(node, node), trial },
  ];
}

/** Pacemaker also stops, and stays so, on a node that keeps running after the cluster has declared it fenced. */
const startPacemakerIfStoppedCommand = 'systemctl --quiet is-active pacemaker || systemctl start pacemaker';

/** Undefined if the drill has ended before it could tell. The former record then stays. */
function judgeDevice({ device, node }: DeviceUse, all: readonly TimedTrial[]): DrillRecord | undefined {
  const own = all.filter((trial) => trial.node === node && trial.devices.includes(device.id));
  const failure = own.find(({ hasFailed }) => hasFailed);
  if (failure !== undefined) return { state: 'failed', atMs: failure.atMs, offSeconds: undefined };
  const find = (wanted: DeviceTrial['shows']): TimedTrial | undefined => own.find(({ shows }) => shows === wanted);
  const query = find('query');
  const order = find('order');
  const boot = find('boot');
  if (query === undefined || order === undefined || boot === undefined) return undefined;
  const offSeconds = Math.max(0, Math.round(order.seconds - countQueries(device, 'off') * query.seconds));
  return { state: 'proved', atMs: order.atMs, offSeconds, orderSeconds: Math.ceil(order.seconds) };
}

/** Returns the commands that record what the performed steps have shown about each device. */
export function listRecordCommands(s: RegionBaseline, trials: readonly TimedTrial[]): readonly string[] {
  const uses = s.nodes.flatMap((node) =>
    listLevels(s, node).flatMap((level) => level.map((device) => ({ device, node }))),
  );
  return uses.flatMap((use) => {
    const record = judgeDevice(use, trials);
    return record === undefined ? [] : formatCommandLine(writeAttributeArgv(buildRecordWrite(use, record)));
  });
}

export const fenceDrill: RegionDrill = {
  name: 'fence',
  says: 'each level of fence devices switches the right node off, and Pacemaker fences each node. The standbys come first, so that a wrong device is found before the primary is fenced',
  breaks: 'each standby shuts down once; each node loses its power once for each level, and once by Pacemaker',
  clients: 'not at all for a standby; five to twenty seconds for the primary; for a reboot if outlets are swapped',
  undone: 'the device starts the node again',
  source:
    'CloudForms reference architecture, 4.4: on both systems, verify that fencing works; OpenShift’s fencing test, fencing_validator',
  faults: [33],
  losesNode: true,
  steps: (s) => [
    ...s.standbys.flatMap((node) => listNameSteps(s, node)),
    ...s.standbys.flatMap((node) => listStepsOfLevels(s, s.primary, node)),
    ...s.standbys.flatMap((node): RegionStep[] => [...listFencingSteps(s, s.primary, node), { do: 'healthy' }]),
    ...listFencingSteps(s, s.standby, s.primary),
    buildFailoverWaitStep(s),
    buildWriteWaitStep(),
    { do: 'healthy' },
    ...listStepsOfLevels(s, s.standby, s.primary),
  ],
  undo: (s) => [
    // Two nodes switch all machines on, because a wrong device may have switched off any of them.
    ...[s.primary, s.standby].flatMap((on) => s.nodes.flatMap((node) => listPowerOnScripts(s, on, node))),
    ...s.nodes.map((on) => ({ on, script: startPacemakerIfStoppedCommand, problem: 'Pacemaker does not run' })),
  ],
  record: listRecordCommands,
  expected: {
    primary: 'moves',
    rebooted: ({ nodes }) => nodes,
    loss: 'async',
    gapSeconds: (s) => s.gapLimits.nodeLoss,
  },
};
