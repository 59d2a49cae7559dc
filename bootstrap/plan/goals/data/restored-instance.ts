// The commands that only `postgres.source.backup` has. source-copies.ts puts them in order.
import { cleanLine } from '../../../../lib/host/foreign-text.ts';
import type { RegionContext } from '../../../context.ts';
import { parseScriptOutput } from '../../../../lib/host/processes/script-output.ts';
import { describePlace, type BackupSource } from '../../../restore/backup-source.ts';
import { parseRestoreResult, restoreBackupArgv, stopRestoreArgv } from '../../../restore/restore-command.ts';
import { separateCopyArgv } from '../../../restore/separation.ts';
import type { Command } from '../../goal.ts';
import { asServiceUserArgv } from './standby-data.ts';
import { formatPlaceInput } from '../../../restore/read-only-view.ts';

export function buildRestoreCommands(
  context: RegionContext,
  source: BackupSource,
): Readonly<Record<'stop' | 'restore' | 'separate', Command>> {
  const on = context.layout.first.name;
  return {
    stop: { on, summary: 'end the restore of an interrupted run', run: stopRestoreArgv(context) },
    restore: {
      on,
      summary: `restore from ${describePlace(source.place)} up to ${source.to}`,
      run: restoreBackupArgv(context, source),
      input: formatPlaceInput(context.passwords, source.place),
      showsProgress: true,
      readNotes: (result) => [{ code: 'BACKUP_RESTORED', ...parseRestoreResult(result) }],
    },
    separate: {
      on,
      summary: 'separate the data from their original, if that has another name',
      run: asServiceUserArgv(...separateCopyArgv(context, source.place)),
      readNotes: (result) =>
        parseScriptOutput(result)
          .all('copy')
          .map((original) => ({ code: 'REGION_IS_COPY', original: cleanLine(original) })),
    },
  };
}
