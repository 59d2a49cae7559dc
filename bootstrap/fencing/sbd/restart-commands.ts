// The commands that restart the cluster on one node with other settings of sbd, which starts and stops only together
// with Corosync.
import { attributes } from '../../../meta/attributes.ts';
import type { RegionContext } from '../../context.ts';
import { sbdSettingsPath, withSbdSettingsCopy } from './settings.ts';
import type { Command } from '../../engine/goal.ts';
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { awaitStreamingCall, sbdRestartCall } from './restart-call.ts';

/** Returns the commands for a standby's node. With empty `settings` the node returns without sbd. */
export function listSbdRestartCommands({ spec, layout }: RegionContext, on: string, settings: string): Command[] {
  const file = sbdSettingsPath(layout);
  const status = attributes.status.name(spec.cluster.resources.postgresql);
  const delay = attributes.replayDelay.name(spec.cluster.resources.postgresql);
  const { run, input } = buildGoalCall(sbdRestartCall, { file, settings });
  return [
    {
      on,
      summary: `restart the cluster ${settings === '' ? 'without' : 'with'} sbd`,
      run: withSbdSettingsCopy(file, run),
      input,
    },
    {
      on,
      summary: 'wait until PostgreSQL streams',
      ...buildGoalCall(awaitStreamingCall, { status, delay, mode: spec.postgres.replication.mode }),
    },
  ];
}
