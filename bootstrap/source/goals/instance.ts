// The commands that make the first node's instance what the old server was to its applications: settings, access
// rules, indexes. They fit every kind of source.
import { buildGoalCall, parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import { adaptDataCall } from '../../../lib/node/data/settings-files.ts';
import { listRegionRules } from '../../../region/access/region-rules.ts';
import { usesTls } from '../../../region/file/schema.ts';
import { authorityFilePath } from '../../../region/inventory/paths.ts';
import type { RegionContext } from '../../context.ts';
import { writeFileCommand } from '../../engine/requirements.ts';
import { buildSettingsEdit, serviceUser } from '../../server/data-directory.ts';
import { formatPrivateConnection } from '../../database/private-socket.ts';
import type { Command } from '../../engine/goal.ts';
import { joinAccessCall, saveOldAccessCall, type RulesOrigin } from '../access/carry.ts';
import { requireSameCall } from '../comparison/calls.ts';
import { buildComparison } from '../comparison/request.ts';
import type { PrivateServer } from '../copy/clients.ts';
import { formatConnectionString } from '../copy/source-server.ts';
import { listRemarkNotes } from '../findings/move-notes.ts';
import { settleCollationsCall, settleCopyCall } from '../indexes/calls.ts';
import { carrySettingsCall } from '../physical/settings-program.ts';
import { buildCarryRequest } from '../physical/settings.ts';
import { buildMoveCall } from './move-call.ts';

function describeRulesOrigin({ spec, passwords }: RegionContext): RulesOrigin {
  const { clone, dump, upgrade, in_place: isInPlace, backup } = spec.postgres.source ?? {};
  const server = clone ?? dump;
  if (server !== undefined)
    return {
      kind: 'server',
      connection: formatConnectionString(server),
      password: passwords.source,
      staysInUse: clone?.stop === false && clone.follow !== true,
    };
  if (upgrade !== undefined) return { kind: 'upgrade', source: { data: upgrade.data, programs: upgrade.programs } };
  if (backup !== undefined) return { kind: 'backup' };
  return { kind: isInPlace === true ? 'in place' : 'copy' };
}

/** A file of pg_dump tells nothing of its server. */
export const hasOldServer = ({ spec }: RegionContext): boolean =>
  spec.postgres.source !== undefined && spec.postgres.source.dump_file === undefined;

/** Returns the commands that take over the source's configuration, before the region's files are written. */
export function listCarryCommands(context: RegionContext, data: string): readonly Command[] {
  if (!hasOldServer(context)) return [];
  const { bindir, version, first } = context.layout;
  const on = first.name;
  const access = { origin: describeRulesOrigin(context), bindir, data, version };
  const settings = buildMoveCall(carrySettingsCall, buildCarryRequest(context, data), serviceUser);
  return [
    { on, summary: 'save the access rules of the source', ...buildGoalCall(saveOldAccessCall, access, serviceUser) },
    { on, summary: 'carry over the settings of the source', ...settings },
  ];
}

/** Only for data without a running server: the command removes postmaster.pid and standby.signal. */
export function listAdaptCommands(context: RegionContext, data: string): readonly Command[] {
  const { version, first } = context.layout;
  const adapt = buildSettingsEdit(adaptDataCall, { data, version });
  return hasOldServer(context) ? [{ on: first.name, summary: 'adapt the settings of the instance', ...adapt }] : [];
}

/** Returns the command that writes pg_hba.conf, once the settings are complete. */
export function buildAccessCommand(context: RegionContext, data: string): Command {
  const { spec, layout, accessFile, passwords } = context;
  const on = layout.first.name;
  if (!hasOldServer(context)) return writeFileCommand(on, { ...accessFile, path: `${data}/pg_hba.conf` });
  const lines = accessFile.content.split(/(?<=\n)/);
  const cut = lines.length - listRegionRules(spec, passwords.access).filter(({ isLast }) => isLast === true).length;
  const request = {
    bindir: layout.bindir,
    data,
    head: lines.slice(0, cut).join(''),
    tail: lines.slice(cut).join(''),
    authority: usesTls(spec) ? authorityFilePath(layout) : undefined,
  };
  const summary = 'write pg_hba.conf with the rules of the region and of the source';
  return { on, summary, ...buildGoalCall(joinAccessCall, request, serviceUser) };
}

/** `copy`: the connection to the instance in `data`. */
export function buildSettleCollationsCommand(
  context: RegionContext,
  copy: string,
  data = context.layout.building,
): Command {
  const { bindir, version, first } = context.layout;
  const request = { bindir, version, data, copy, source: buildComparison(context).source };
  const summary = 'compare the order of text with that of the source';
  return { on: first.name, summary, ...buildGoalCall(settleCollationsCall, request, serviceUser) };
}

export function buildSettleCopyCommand(context: RegionContext, server: PrivateServer): Command {
  return {
    on: context.layout.first.name,
    summary: 'rebuild the indexes that this node sorts differently',
    ...buildGoalCall(settleCopyCall, { server, hasFollowers: context.move === 'cutover' }, serviceUser),
    readNotes: (result) =>
      listRemarkNotes(parseCallAnswer(settleCopyCall, result).map((name) => ({ kind: 'kept rebuilt index', name }))),
  };
}

/** Runs before the region's roles are created. */
export function buildRequireSameCommand(context: RegionContext, server: PrivateServer): Command {
  const copy = { connection: formatPrivateConnection(server), data: server.data, isFinished: false };
  const request = { ...buildComparison(context, copy), accepted: context.accepted ?? context.spec.accept };
  const summary = 'compare logins, roles and files with those of the source';
  return { on: context.layout.first.name, summary, ...buildGoalCall(requireSameCall, request, serviceUser) };
}
