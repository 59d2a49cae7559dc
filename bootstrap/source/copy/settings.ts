// Gives a new instance the settings of an old server whose files it does not get. The calls are the service user's.
// physical/settings-program.ts then takes out what the region determines, and what its version refuses.
import * as z from 'zod';
import { extendFile } from '../../../lib/host/files/disk.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { inheritedNames } from '../../../lib/postgres/second-server/settings.ts';
import { selectMovedSettings } from '../../server/setting-changes/former-server.ts';
import { askServer, parseServer } from '../../server/setting-changes/server-reader.ts';
import { readStoredSettings } from '../look/answers.ts';
import { formatLine } from '../physical/settings-files.ts';
import { requireIdleSource } from '../shutdown/after-copy.ts';
import { findOldDatabase, upgradeSourceSchema } from '../upgrade/old-database.ts';
import { remarksSchema } from './remarks.ts';
import { serverCopySchema, toClients } from './server-copy.ts';

function appendSettings(data: string, settings: Iterable<readonly [string, string]>): void {
  const lines = [...settings]
    .filter(([name]) => /^[\w.]+$/.test(name))
    .map(([name, value]) => `${formatLine(name, value)}\n`);
  extendFile(`${data}/postgresql.conf`, (text) => `${text}\n# From the old server.\n${lines.join('')}`);
}

/** Runs before the instance starts, because some extensions can be created only while their library is preloaded. */
export const copyServerSettingsCall = defineNodeCall({
  name: 'dump-settings',
  request: serverCopySchema,
  answer: remarksSchema,
  run: async (request) => {
    const { source } = toClients(request);
    const saveMark = request.stops ? await requireIdleSource(source) : undefined;
    appendSettings(request.server.data, selectMovedSettings(parseServer(await askServer(source))));
    saveMark?.(request.server.data);
    return [];
  },
});

/** The upgrade itself has taken over the settings that its servers need. */
export const copyStoredSettingsCall = defineNodeCall({
  name: 'upgrade-settings',
  request: z.object({ source: upgradeSourceSchema, building: z.string() }),
  answer: z.void(),
  run: ({ source, building }) => {
    const old = findOldDatabase(source);
    const settings = Object.entries(readStoredSettings(old.config, old.data));
    appendSettings(
      building,
      settings.filter(([name]) => !name.includes('.') && !inheritedNames.includes(name)),
    );
  },
});
