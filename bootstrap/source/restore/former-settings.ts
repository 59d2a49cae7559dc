// Gives restored data the configuration that the backup had, as the input of the step that carries a source's settings.
// - Of the former cfha.conf, only those `postgres.settings` stay that the new region file does not name. The data may
//   need them.
// - server.json also has the settings of files outside the data directory. They are written as a clone does.
// - The WAL may have prepared more transactions than the backup's settings allow.
import * as z from 'zod';
import { readBoundedText } from '../../../lib/host/files/bounded-read.ts';
import { deleteFile, replaceFile } from '../../../lib/host/files/disk.ts';
import { readNames } from '../../../lib/host/files/tree.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { limits } from '../../../lib/limits.ts';
import { removeConfigLines } from '../../../lib/postgres/settings/config-text.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { formatRule, parseAccessFile, isCarried } from '../../../region/access/access-file.ts';
import { chosenSettingsHeading, parseValues } from '../../server/server-settings.ts';

const requestSchema = z.object({
  building: z.string(),
  version: z.number(),
  /** The names of the settings that cfha determines, and of those in the new region file. */
  reserved: z.array(z.string()),
  chosen: z.array(z.string()),
});

const auto = 'postgresql.auto.conf';

/** Runs as the service user. */
export const collectSettingsCall = defineNodeCall({
  name: 'collect-settings',
  request: requestSchema,
  /** The hand-added access rules of the backup, which the new region does not get. */
  answer: z.array(z.string()),
  run: ({ building, version, reserved, chosen }) => {
    const read = (name: string): string => readOptional(`${building}/${name}`);
    const write = (name: string, text: string): void =>
      replaceFile(`${building}/${name}`, text, { ...getOwnIdentity(), mode: 0o600 });
    const former = read('cfha.conf');
    const record = read('cfha-server.json');
    const prepared = readNames(`${building}/pg_twophase`).length;
    const isShort = prepared > 0 && parseValues(read(auto)).get('max_prepared_transactions') === String(prepared);
    write(auto, read(`${auto}.cfha-original`) + (isShort ? `\nmax_prepared_transactions = ${2 * prepared}\n` : ''));
    write('cfha.conf', keepChosenSettings(former, chosen));
    if (record !== '') {
      const kept = selectRecorded(record, former, [...reserved, ...(isShort ? ['max_prepared_transactions'] : [])]);
      write('cfha-source-settings', [...kept].map((pair) => pair.join('\x1f')).join('\x1e'));
    }
    for (const name of [`${auto}.cfha-original`, 'cfha-server.json', 'pg_hba.conf.before-cfha', 'backup_manifest'])
      deleteFile(`${building}/${name}`);
    return parseAccessFile(read('pg_hba.conf'), version)
      .filter((record) => record.rule !== undefined && !record.marked && !isCarried(record))
      .map(formatRule);
  },
});

function readOptional(file: string): string {
  const found = readBoundedText(file, limits.nodeTextFile.max);
  if ('problem' in found) throw new OperationalError(`${file} ${found.problem}`);
  return 'text' in found ? found.text : '';
}

function keepChosenSettings(former: string, replaced: readonly string[]): string {
  const at = former.indexOf(chosenSettingsHeading);
  const lines = at < 0 ? '' : former.slice(at).replace(/^[^\n]*\n?/, '');
  return removeConfigLines(lines, ({ name }) => replaced.includes(name));
}

const recordSchema = z.object({ settings: recordOf(z.string()) });

function selectRecorded(record: string, former: string, unwanted: readonly string[]): ReadonlyMap<string, string> {
  const settings = recordSchema.safeParse(parseJson(record)).data?.settings;
  if (settings === undefined) throw new OperationalError('the file server.json of the backup is damaged');
  const own = parseValues(former);
  const kept = Object.entries(settings).filter(([name, value]) => !unwanted.includes(name) && own.get(name) !== value);
  return new Map(kept).set('shared_preload_libraries', settings['shared_preload_libraries'] ?? '');
}
