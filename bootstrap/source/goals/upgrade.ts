// The commands that fill the first node's unfinished instance from `postgres.source.upgrade`.
import { buildGoalCall, parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import type { ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { checkUpgradeCall } from '../upgrade/check.ts';
import { copyOldDataCall, unpackUpgradeCall, upgradeCopyCall } from '../upgrade/copy.ts';
import type { UpgradeSource } from '../upgrade/old-database.ts';
import { listRemarkNotes } from '../findings/move-notes.ts';
import type { Command } from '../../engine/goal.ts';

/** The value of `postgres.source.upgrade`. */
type UpgradeKey = UpgradeSource & { readonly settings?: ServerSettings | undefined };

export function listUpgradeCommands(context: RegionContext, key: UpgradeKey): readonly Command[] {
  const { first, building, bindir, version, data } = context.layout;
  const { settings = {}, ...source } = key;
  const [on, upgrade] = [first.name, { source, bindir, settings }];
  const destination = { region: context.spec.region, version, data };
  return [
    {
      on,
      summary: `check ${source.data} with pg_upgrade`,
      ...buildGoalCall(checkUpgradeCall, { ...upgrade, state: 'stopped' }),
    },
    {
      on,
      summary: `copy ${source.data}`,
      ...buildGoalCall(copyOldDataCall, { source, destination, building }, serviceUser),
      readNotes: (result) => listRemarkNotes(parseCallAnswer(copyOldDataCall, result)),
    },
    {
      on,
      summary: 'upgrade the copy, and compare the result with it',
      ...buildGoalCall(upgradeCopyCall, { ...upgrade, building }),
      readNotes: (result) => listRemarkNotes(parseCallAnswer(upgradeCopyCall, result)),
    },
    { on, summary: 'remove the copy’s old version', ...buildGoalCall(unpackUpgradeCall, { building }, serviceUser) },
  ];
}
