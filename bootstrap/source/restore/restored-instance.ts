// The commands that only `postgres.source.backup` has. source/goals/copies.ts puts them in order. Pure.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { buildGoalCall, parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import { reservedSettings } from '../../../region/file/schema/settings.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { listRemarkNotes } from '../findings/move-notes.ts';
import {
  describePlace,
  findOwnArchiveCommand,
  isWrittenByRegion,
  type BackupPlace,
  type BackupSource,
} from './backup-source.ts';
import { collectSettingsCall } from './former-settings.ts';
import { buildViewCommand, describeView } from './read-only-view.ts';
import { restoreBackupCall, stopRestoreCall } from './restore-command.ts';
import { separateCopyCall } from './separation.ts';
import type { Command } from '../../engine/goal.ts';

export function buildRestoreCommands(
  context: RegionContext,
  source: BackupSource,
): Readonly<Record<'stop' | 'restore' | 'separate' | 'collect', Command>> {
  const { first, building } = context.layout;
  return {
    stop: {
      on: first.name,
      summary: 'end the restore of an interrupted run',
      ...buildGoalCall(stopRestoreCall, { building }),
    },
    restore: buildRestoreCommand(context, source),
    separate: buildSeparationCommand(context, source.place),
    collect: buildCollectionCommand(context),
  };
}

function buildRestoreCommand(context: RegionContext, { place, to, options }: BackupSource): Command {
  const { first, building } = context.layout;
  // The WAL may need a library that the region has got after the backup.
  const libraries = context.spec.postgres.settings['shared_preload_libraries'];
  const { argv, input } = buildViewCommand(restoreBackupCall, {
    view: describeView(context, place),
    executable: executablePath,
    building,
    options: [...options, ...(libraries === undefined ? [] : ['--set', `shared_preload_libraries=${libraries}`])],
  });
  return {
    on: first.name,
    summary: `restore from ${describePlace(place)} up to ${to}`,
    run: argv,
    input,
    showsProgress: true,
    readNotes: (result) => {
      const { backup, lsn, last_commit: last } = parseCallAnswer(restoreBackupCall, result);
      return [
        { code: 'BACKUP_RESTORED', backup: cleanLine(backup), lsn: cleanLine(lsn), commit: cleanLine(last ?? '') },
      ];
    },
  };
}

function buildSeparationCommand({ spec, layout }: RegionContext, place: BackupPlace): Command {
  const { first, building, bindir } = layout;
  const archiving = { archiveCommand: findOwnArchiveCommand(spec), isShared: isWrittenByRegion(spec, place) };
  return {
    on: first.name,
    summary: 'separate the data from their original, if that has another name',
    ...buildGoalCall(separateCopyCall, { building, bindir, region: spec.region, ...archiving }, serviceUser),
    readNotes: (result) => {
      const { original } = parseCallAnswer(separateCopyCall, result);
      return original === undefined ? [] : [{ code: 'REGION_IS_COPY', original: cleanLine(original) }];
    },
  };
}

function buildCollectionCommand({ spec, layout: { first, building, version } }: RegionContext): Command {
  const names = { reserved: Object.keys(reservedSettings), chosen: Object.keys(spec.postgres.settings) };
  return {
    on: first.name,
    summary: 'collect the settings and the access rules of the backup',
    ...buildGoalCall(collectSettingsCall, { building, version, ...names }, serviceUser),
    readNotes: (result) => {
      const lost = parseCallAnswer(collectSettingsCall, result);
      return listRemarkNotes(lost.map((name) => ({ kind: 'lost access rule', name })));
    },
  };
}
