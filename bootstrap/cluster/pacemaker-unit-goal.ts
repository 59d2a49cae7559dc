// The goal that Pacemaker's unit has cfha's drop-in.
import { pacemakerDropInPath as path, pacemakerDropInText as content } from '../../lib/pacemaker/drop-in.ts';
import { withSizeAndHash, type RegionContext } from '../context.ts';
import type { Goal } from '../engine/goal.ts';
import { reloadSystemdCommand, requireFiles } from '../hosts/goals.ts';

export function buildPacemakerUnitGoal(context: RegionContext): Goal {
  const file = withSizeAndHash({
    path,
    mode: '0644',
    owner: 'root',
    content,
    description: 'the settings of Pacemaker’s unit',
  });
  return {
    id: 'cluster/pacemaker-unit',
    title: 'Pacemaker survives a backend that runs out of memory, and a fence device that confirms late',
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}
