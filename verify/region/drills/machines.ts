// Drills in which a node fails: it is fenced, loses its power, panics or reboots; or the whole cluster is stopped.
import { getOwn } from '../../../lib/own-property.ts';
import { buildPowerOnScript, buildWaitForPowerOffScript } from '../../drills/power-scripts.ts';
import type { UndoScript } from '../../drills/drill.ts';
import type { RegionDrill, RegionBaseline, RegionStep } from '../drill.ts';
import { findAgreedPrimary } from '../observation.ts';
import { buildFenceCommand, buildFailoverWaitStep, buildRebootWaitStep, buildWriteWaitStep } from './steps.ts';

function buildFencingSteps(from: string, target: string): readonly RegionStep[] {
  return [
    {
      do: 'run',
      on: from,
      says: `${from} fences ${target}`,
      breaks: true,
      seconds: 120,
      script: `stonith_admin --reboot ${target} --timeout=90 2>&1`,
    },
    buildRebootWaitStep(target, target),
  ];
}

/**
 * Returns the steps that verify `pcmk_host_map` before the first fencing. A standby shuts down, and the fence device must report that
 * node’s machine as off. If the map swapped two machines, a node that tries to fence its peer would power itself off. The peer would then
 * try to fence that lost node, and power itself off too.
 */
function buildHostMapTestSteps(s: RegionBaseline, target: string): readonly RegionStep[] {
  const [status, ownStatus, on] = [
    buildFenceCommand(s, target, 'status'),
    buildFenceCommand(s, s.primary, 'status'),
    buildFenceCommand(s, target, 'on'),
  ];
  if (status === undefined || ownStatus === undefined || on === undefined) return [];

  return [
    {
      do: 'run',
      on: target,
      says: `${target} shuts down`,
      breaks: true,
      mayFail: true,
      seconds: 60,
      script: 'systemctl poweroff',
    },
    {
      do: 'wait',
      says: `${target} does not answer`,
      seconds: 120,
      until: ({ states }) => getOwn(states, target) === undefined,
    },
    {
      do: 'run',
      on: s.primary,
      says: `the fence device reports ${target}’s machine as off`,
      seconds: 240,
      script: buildWaitForPowerOffScript(status, ownStatus, 'pcmk_host_map'),
    },
    {
      do: 'run',
      on: s.primary,
      says: `the fence device switches ${target} on`,
      seconds: 240,
      script: buildPowerOnScript(on, status),
    },
    buildRebootWaitStep(target),
    { do: 'healthy' },
  ];
}

/**
 * Starts Pacemaker if it is stopped. Pacemaker stops, and does not restart by itself, on a node that keeps running after the cluster has
 * declared it fenced.
 */
const startPacemakerIfStoppedCommand = 'systemctl --quiet is-active pacemaker || systemctl start pacemaker';

function buildPowerOffStep(s: RegionBaseline, from: string, target: string): RegionStep {
  return {
    do: 'run',
    on: from,
    says: `the fence device cuts the power of ${target}, without Pacemaker`,
    breaks: true,
    seconds: 90,
    script: `${buildFenceCommand(s, target, 'off') ?? 'false'} 2>&1`,
  };
}

/** The output of the fence agent is dropped, because it may contain the password. */
function listPowerOnScripts(s: RegionBaseline, on: string, target: string): readonly UndoScript[] {
  const [start, status] = [buildFenceCommand(s, target, 'on'), buildFenceCommand(s, target, 'status')];
  if (start === undefined || status === undefined) return [];
  const problem = `the fence device does not report ${target} as on`;
  return [{ on, script: `${start} >/dev/null 2>&1`, proof: `${status} >/dev/null 2>&1`, problem }];
}

function refuseWithoutPowerSwitch(s: RegionBaseline): string | undefined {
  const isMissing = s.nodes.some((node) => buildFenceCommand(s, node, 'off') === undefined);
  return isMissing ? 'not every node has a fence device that switches its power off and on' : undefined;
}

export const nodeFailureDrills: readonly RegionDrill[] = [
  {
    name: 'fence',
    says: 'pcmk_host_map names the right machines; then each node is fenced by another node, and reboots. The standbys come first, so that a wrong map is found before the primary is fenced',
    breaks:
      'each standby shuts down, and the device switches it on; then Pacemaker fences every node, one after the other',
    clients: 'not at all for a standby; five to twenty seconds for the primary',
    undone: 'the device starts the node again',
    source:
      'CloudForms reference architecture, 4.4: on both systems, verify that fencing works; OpenShift’s fencing test, fencing_validator',
    faults: [33],
    losesNode: true,
    steps: (s) => [
      ...s.standbys.flatMap((target) => buildHostMapTestSteps(s, target)),
      ...s.standbys.flatMap((target): RegionStep[] => [...buildFencingSteps(s.primary, target), { do: 'healthy' }]),
      ...buildFencingSteps(s.standby, s.primary),
      buildFailoverWaitStep(s),
      buildWriteWaitStep(),
    ],
    undo: (s) => [
      // The undo script switches all machines on, because a wrong pcmk_host_map may have switched off any of them.
      ...s.nodes.flatMap((node) => listPowerOnScripts(s, s.primary, node)),
      ...s.nodes.map((on) => ({ on, script: startPacemakerIfStoppedCommand, problem: 'Pacemaker does not run' })),
    ],
    expected: {
      primary: 'moves',
      rebooted: ({ nodes }) => nodes,
      loss: 'async',
      gapSeconds: (s) => s.gapLimits.nodeLoss,
    },
  },
  {
    name: 'power',
    says: 'the primary’s node loses power, and loses power again after it has rejoined as a standby',
    breaks: 'the fence device switches the machine off, without Pacemaker',
    clients: 'five to twenty seconds; not at all for the standby (in synchronous mode until it is fenced)',
    undone: 'the cluster’s fencing starts the machine, or else the fence device does',
    source: 'Microsoft sap-automation-qa (node crash); faults 15 and 16 in docs/internals/faults.md',
    faults: [15, 16],
    losesNode: true,
    refuse: refuseWithoutPowerSwitch,
    steps: (s) => [
      buildPowerOffStep(s, s.standby, s.primary),
      buildFailoverWaitStep(s),
      buildWriteWaitStep(),
      buildRebootWaitStep(s.primary),
      { do: 'healthy' },
      buildPowerOffStep(s, s.standby, s.primary),
      buildRebootWaitStep(s.primary),
      buildWriteWaitStep(),
    ],
    undo: (s) => listPowerOnScripts(s, s.standby, s.primary),
    expected: {
      primary: 'moves',
      rebooted: ({ primary }) => [primary],
      loss: 'async',
      gapSeconds: (s) => s.gapLimits.nodeLoss,
    },
  },
  {
    name: 'panic',
    says: 'the primary’s kernel panics, the node is fenced, and the standby is promoted',
    breaks: 'echo c >/proc/sysrq-trigger on the primary',
    clients: 'ten to thirty seconds',
    undone: 'fencing starts the node again',
    source: 'CloudForms reference architecture, C.5',
    faults: [18],
    losesNode: true,
    refuse: ({ containers, primary }) =>
      getOwn(containers, primary) === undefined
        ? undefined
        : `${primary} is a container without its own kernel (${getOwn(containers, primary) ?? ''}): a panic would stop its host`,
    steps: (s) => [
      {
        do: 'run',
        on: s.primary,
        says: `the kernel of ${s.primary} panics`,
        breaks: true,
        mayFail: true,
        seconds: 10,
        script: 'sync; echo 1 >/proc/sys/kernel/sysrq; (sleep 1; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &',
      },
      buildFailoverWaitStep(s),
      buildWriteWaitStep(),
      buildRebootWaitStep(s.primary),
    ],
    undo: () => [],
    expected: {
      primary: 'moves',
      rebooted: ({ primary }) => [primary],
      loss: 'async',
      gapSeconds: (s) => s.gapLimits.nodeLoss,
    },
  },
  {
    name: 'reboot',
    says: 'an administrator reboots the primary’s node: the standby is promoted, and no node is fenced',
    breaks: 'systemctl reboot on the primary',
    clients: 'two to ten seconds',
    undone: 'the node boots by itself',
    source: 'faults 20 and 22 in docs/internals/faults.md',
    faults: [20, 22],
    losesNode: true,
    steps: (s) => [
      {
        do: 'run',
        on: s.primary,
        says: `${s.primary} reboots`,
        breaks: true,
        mayFail: true,
        seconds: 20,
        script: 'systemctl reboot',
      },
      buildFailoverWaitStep(s),
      buildWriteWaitStep(),
      buildRebootWaitStep(s.primary),
    ],
    undo: () => [],
    expected: { primary: 'moves', rebooted: ({ primary }) => [primary], loss: 'never', gapSeconds: 60 },
    seconds: 240,
  },
  {
    name: 'restart',
    says: 'the whole cluster stops and starts, and no administrator has to remove the agent’s lock file PGSQL.lock',
    breaks: 'pcs cluster stop --all',
    clients: 'until the cluster has started: about a minute',
    undone: 'pcs cluster start --all',
    source: 'SUSE’s cluster test suite SAPHanaSR-tester (restart cluster); ClusterLabs/resource-agents#699',
    faults: [17, 46],
    steps: (s) => [
      {
        do: 'run',
        on: s.primary,
        says: 'the cluster stops on all nodes',
        breaks: true,
        seconds: 180,
        script: 'pcs cluster stop --all 2>&1',
      },
      {
        do: 'wait',
        says: 'clients cannot write',
        seconds: 30,
        until: ({ sinceAcknowledgedMs }) => sinceAcknowledgedMs > 1000,
      },
      { do: 'undo', says: 'the cluster starts' },
      {
        do: 'wait',
        says: 'there is a primary',
        seconds: 180,
        until: ({ states }) => findAgreedPrimary(states) !== undefined,
      },
      buildWriteWaitStep(),
    ],
    undo: (s) => [
      { on: s.primary, script: 'pcs cluster start --all', problem: 'the cluster has not started on all nodes' },
    ],
    expected: { primary: 'either', rebooted: () => [], loss: 'never', gapSeconds: 300 },
  },
];
