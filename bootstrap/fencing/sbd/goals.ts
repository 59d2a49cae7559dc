// The goals of `fencing.sbd`, and the delay at boot that any sbd needs. They precede the cluster's first start, because
// sbd can start only together with Corosync.
import { formatUnit, type Directives } from '../../../lib/host/system-files/unit-text.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { joinDelayDropInPath } from '../../../region/inventory/paths.ts';
import { findStartDelaySeconds, findDiskFencingSeconds } from '../../../region/inventory/watchdog-level.ts';
import type { RegionContext } from '../../context.ts';
import {
  listProblemsOnNodes,
  writeFileCommand,
  requireRepairs,
  listFileProblems,
  systemctlCommand,
  requireFiles,
  reloadSystemdCommand,
  requireOnEachNode,
  type Repair,
} from '../../engine/requirements.ts';
import { buildWantedFile, type WantedFile } from '../../engine/wanted-file.ts';
import { formatSbdSettings, sbdSettingsPath, sbdUnit, withSbdSettingsCopy } from './settings.ts';
import { getHostFacts, type Facts } from '../../look/facts.ts';
import { calculateMessageWait, type SbdSpec } from '../../../region/file/schema/fencing.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { createSbdDiskCall } from './disk.ts';

export function buildSbdGoals(context: RegionContext): Goal[] {
  const { sbd } = context.spec.fencing;
  if (sbd === undefined) return [];
  return [buildDisksSharedGoal(context, sbd), buildServiceEnabledGoal(context, sbd)];
}

export const buildSbdSettingsFile = (context: RegionContext, sbd: SbdSpec, node: string): WantedFile =>
  describeSbdFile(context, formatSbdSettings(sbd, node));

export function describeSbdFile({ layout }: RegionContext, content: string): WantedFile {
  return buildWantedFile({ path: sbdSettingsPath(layout), content, description: 'the settings of sbd' });
}

export function writeSbdFileCommand(on: string, file: WantedFile): Command {
  const command = writeFileCommand(on, file);
  return { ...command, run: withSbdSettingsCopy(file.path, command.run) };
}

/**
 * The goal that all nodes see the same sbd disks. Only the first node writes a header, which has a random UUID. So a
 * disk is shared if all nodes read that UUID. With separate disks, sbd would report a successful fencing although the
 * target node never gets the reset message.
 */
function buildDisksSharedGoal(context: RegionContext, sbd: SbdSpec): Goal {
  const first = context.layout.first.name;
  const findDisk = (facts: Facts, node: string, disk: string) => getOwn(getHostFacts(facts, node).sbd?.disks, disk);
  const listProblems = (facts: Facts, disk: string): string[] => {
    const written = findDisk(facts, first, disk);
    if (written?.state !== 'made') return [`${first}: ${disk} has no sbd header`];
    return listProblemsOnNodes(context, facts, (_, node) => {
      const read = findDisk(facts, node, disk);
      return read?.state === 'made' && read.uuid === written.uuid ? [] : [`${disk} is another disk than on ${first}`];
    });
  };
  return {
    id: 'fencing/sbd-disks',
    title: `all nodes read the same sbd header on ${sbd.disks.join(', ')}`,
    lacks: (facts) => sbd.disks.flatMap((disk) => listProblems(facts, disk)),
    commands: (facts) =>
      sbd.disks
        .filter((disk) => findDisk(facts, first, disk)?.state === 'blank')
        .map((disk) => ({
          on: first,
          summary: `write the sbd header to ${disk}`,
          ...buildGoalCall(createSbdDiskCall, {
            disk,
            watchdogSeconds: sbd.watchdog_timeout,
            messageWaitSeconds: calculateMessageWait(sbd),
          }),
        })),
  };
}

/**
 * The goal that sbd is configured and enabled on all nodes. The goal must come after `pcs cluster setup`, which
 * disables sbd.
 */
function buildServiceEnabledGoal(context: RegionContext, sbd: SbdSpec): Goal {
  return {
    id: 'fencing/sbd',
    title: 'sbd starts with Corosync on all nodes',
    ...requireRepairs(context, (host, on) => {
      const file = buildSbdSettingsFile(context, sbd, on);
      const repairs: Repair[] = listFileProblems([file], host).map((lack) => ({
        lack,
        ...writeSbdFileCommand(on, file),
      }));
      if (host.units[sbdUnit]?.enabled !== true)
        repairs.push({ lack: `${sbdUnit} is not enabled`, ...systemctlCommand(on, 'enable', sbdUnit) });
      return repairs;
    }),
  };
}

/**
 * The goal that Corosync starts as late as sbd lets Pacemaker start. A fenced node that boots quickly would otherwise
 * be a member without Pacemaker. The cluster waits for the probes of such a "pending" node before it starts the virtual
 * IP or promotes a standby.
 */
export function buildJoinDelayGoal(context: RegionContext): Goal {
  const seconds = findStartDelaySeconds(context.spec);
  if (seconds === undefined) return buildNoDelayGoal(context);
  const afterBoot = findDiskFencingSeconds(context.spec);
  const content = formatUnit({
    comment: 'Written by cfha: Corosync waits as long as sbd does, so that a fenced node cannot hold up the failover.',
    Service: [
      { ExecStartPre: `/bin/sleep ${seconds}` },
      ...(afterBoot === undefined ? [] : [waitForUptime(afterBoot)]),
    ],
  });
  const file = buildWantedFile({ path: joinDelayDropInPath, content, description: 'the delay of Corosync' });
  return {
    id: 'fencing/join-delay',
    title: `a node that boots stays out of the cluster for ${afterBoot ?? seconds} s, until its fencing has ended`,
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}

const systemdStartSeconds = 90;

/**
 * Pacemaker stops for good on a node that hears of its own fencing, and with a shared disk sbd does not reset it. The
 * wait counts from the boot, so it adds nothing to a later `pcs cluster start`, which gives up after 60 s.
 */
function waitForUptime(seconds: number): Directives {
  return {
    ExecStartPre: ['/bin/sh', '-c', `until [ "$(cut -d. -f1 /proc/uptime)" -ge ${seconds} ]; do sleep 1; done`],
    TimeoutStartSec: seconds + systemdStartSeconds,
  };
}

function buildNoDelayGoal(context: RegionContext): Goal {
  return {
    id: 'fencing/join-delay',
    title: 'without sbd, Corosync starts without a delay',
    ...requireOnEachNode(
      context,
      ({ files }) => (files[joinDelayDropInPath] === undefined ? [] : [`${joinDelayDropInPath} is left over`]),
      (_, on) => [
        { on, summary: `remove ${joinDelayDropInPath}`, run: ['rm', '-f', '--', joinDelayDropInPath] },
        reloadSystemdCommand(on),
      ],
    ),
  };
}
