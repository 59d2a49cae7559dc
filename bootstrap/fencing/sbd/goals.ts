// The goals of `fencing.sbd`. Both goals precede the cluster's first start, because sbd can start only together with
// Corosync.
import { getOwn } from '../../../lib/own-property.ts';
import { withSizeAndHash, type RegionContext, type WantedFile } from '../../context.ts';
import { formatSbdSettings, sbdSettingsPath, sbdUnit, withSbdSettingsCopy } from './settings.ts';
import { getHostFacts, type Facts } from '../../look/facts.ts';
import { calculateMessageWait, type SbdSpec } from '../../../region/file/schema/fencing.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { isFileUpToDate, listProblemsOnNodes, listNodeNames, writeFileCommand } from '../../hosts/goals.ts';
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
  const file = { path: sbdSettingsPath(layout), mode: '0644', owner: 'root', description: 'the settings of sbd' };
  return withSizeAndHash({ ...file, content });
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
    return listProblemsOnNodes(listNodeNames(context), facts, (_, node) => {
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
  const all = listNodeNames(context);
  const listSteps = (facts: Facts, on: string): { lack: string; command: Command }[] => {
    const host = getHostFacts(facts, on);
    const file = buildSbdSettingsFile(context, sbd, on);
    const enable: Command = { on, summary: `enable ${sbdUnit}`, run: ['systemctl', 'enable', sbdUnit] };
    return [
      ...(isFileUpToDate(file, host)
        ? []
        : [{ lack: `${file.path} is missing or differs`, command: writeSbdFileCommand(on, file) }]),
      ...(host.units[sbdUnit]?.enabled === true ? [] : [{ lack: `${sbdUnit} is not enabled`, command: enable }]),
    ];
  };
  return {
    id: 'fencing/sbd',
    title: 'sbd starts with Corosync on all nodes',
    lacks: (facts) => listProblemsOnNodes(all, facts, (_, node) => listSteps(facts, node).map(({ lack }) => lack)),
    commands: (facts) => all.flatMap((node) => listSteps(facts, node).map(({ command }) => command)),
  };
}
