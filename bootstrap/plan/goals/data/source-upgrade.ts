// The commands that fill the first node's unfinished instance from `postgres.source.upgrade`.
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import type { RegionContext } from '../../../context.ts';
import { listDestinationWords } from '../../../files/source/tablespaces.ts';
import { checkUpgradeArgv, upgradeArgv } from '../../../files/source/upgrade.ts';
import { copyName, copyProgram, innerName, unpackProgram } from '../../../files/source/upgrade/copy.ts';
import { confineToDataArgv, listOldDataWords, type UpgradeKey } from '../../../files/source/upgrade/old-data.ts';
import { parseSourceFacts } from '../../../look/source/source-facts.ts';
import { describeDatabasesArgv } from '../../../look/source/source-script.ts';
import { listCollationFindings } from '../../../preflight/findings/source/collations.ts';
import { listMoveNotes } from '../../../preflight/findings/source/move-notes.ts';
import { listUnreadableSourceNotes } from '../../../preflight/findings/source/source.ts';
import type { Command } from '../../goal.ts';
import { asServiceUserArgv } from './standby-data.ts';

export function listUpgradeCommands(context: RegionContext, source: UpgradeKey): readonly Command[] {
  const { first, building, bindir, version, data } = context.layout;
  const copy = `${building}/${copyName}`;
  const newVersion = { bindir, settings: source.settings };
  const destination = listDestinationWords({ region: context.spec.region, version, data });
  const build = (summary: string, run: Argv): Command => ({ on: first.name, summary, run, readNotes: listMoveNotes });
  const copying: Argv = [
    'sh',
    '-euc',
    copyProgram,
    'copy-old',
    ...listOldDataWords(source, bindir),
    ...destination,
    copy,
  ];
  // The collation versions are read from the old server. pg_upgrade replaces most recorded versions by those of this
  // node's libraries, which would hide the indexes that need a rebuild.
  const upgrade = upgradeArgv(
    { data: copy, programs: source.programs, config: source.data },
    { ...newVersion, data: `${copy}/${innerName}`, inspection: describeDatabasesArgv(bindir) },
  );
  return [
    build(
      `check ${source.data} with pg_upgrade`,
      confineToDataArgv('write', checkUpgradeArgv(source, newVersion, 'stopped')),
    ),
    build(`copy ${source.data}`, asServiceUserArgv(...copying)),
    {
      ...build('upgrade the copy, and compare the result with it', confineToDataArgv('write', upgrade)),
      readNotes: (result) => {
        const facts = parseSourceFacts({ ...result, stdout: result.stdout.replaceAll(/^remark .*\n/gm, '') });
        return [
          ...listUnreadableSourceNotes(facts),
          ...listCollationFindings(context, facts),
          ...listMoveNotes(result),
        ];
      },
    },
    build('remove the copy’s old version', asServiceUserArgv('sh', '-euc', unpackProgram, 'unpack-upgrade', building)),
  ];
}
