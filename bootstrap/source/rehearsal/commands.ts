// The commands of `cfha cutover --rehearse`. They are those of a cutover, for another directory.
import { dirname } from 'node:path';
import { certificateFilePath } from '../../../region/inventory/paths.ts';
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { findSocketDirectory, formatPrivateConnection } from '../../database/private-socket.ts';
import type { Command } from '../../engine/goal.ts';
import { buildRolesCommand, listRefreshCommands } from '../../database/instance-goal.ts';
import { prepareDirectoryCommand } from '../../database/standby-goals.ts';
import { describeServer } from '../goals/copies.ts';
import { buildSettleCollationsCommand } from '../goals/instance.ts';
import { copyFollowerCall, startRehearsalCall } from './calls.ts';

/** Returns the context in which the commands for the first node's copy work on the throw-away copy. */
export function seeRehearsal(context: RegionContext): RegionContext {
  return { ...context, layout: { ...context.layout, building: `${context.layout.data}.cfha-try` } };
}

/** Also stops a server that an interrupted rehearsal has left. */
export function listRehearsalRemovalCommands(context: RegionContext): readonly Command[] {
  const { layout } = seeRehearsal(context);
  const on = layout.first.name;
  return [
    { ...prepareDirectoryCommand(seeRehearsal(context), on), summary: 'stop and delete the copy of a rehearsal' },
    {
      on,
      summary: 'remove its directory',
      run: ['rmdir', '--', layout.building],
    },
  ];
}

/** Afterwards the copy runs as the region will, but with its old indexes. */
export function listRehearsalCommands(given: RegionContext): readonly Command[] {
  const context = seeRehearsal(given);
  const { layout } = context;
  const on = layout.first.name;
  const server = describeServer(context);
  const readable = [dirname(certificateFilePath(layout))];
  return [
    prepareDirectoryCommand(context, on),
    {
      on,
      summary: 'make a throw-away copy of this node’s copy',
      ...buildGoalCall(copyFollowerCall, server, serviceUser),
    },
    ...listRefreshCommands(context),
    { on, summary: 'start it as the region will run it', ...buildGoalCall(startRehearsalCall, { server, readable }) },
    buildSettleCollationsCommand(context, formatPrivateConnection(server)),
    buildRolesCommand(context, findSocketDirectory(server)),
  ];
}
