// Copies a running server by a base backup (`postgres.source.clone`).
import { existsSync } from 'node:fs';
import { removeFile } from '../../../lib/host/files/tree.ts';
import { keepFilesPrivate } from '../../../lib/host/files/umask.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import {
  baseBackupOptions,
  failOnSkippedLink,
  formatTablespaceMapping,
} from '../../../lib/postgres/data/base-backup.ts';
import { runSql, tryClient, trySql, type Client } from '../copy/clients.ts';
import { expectSuccess, runProgram, writePrivateFile } from '../copy/programs.ts';
import { remarksSchema, type Remark } from '../copy/remarks.ts';
import { withRoom } from '../copy/room.ts';
import { serverCopySchema, toClients } from '../copy/server-copy.ts';
import { listSourceTablespaces, stageLocation } from '../copy/tablespaces.ts';
import { automaticNames, sourceSettingsName } from './settings-completion.ts';
import { requireIdleSource } from '../shutdown/after-copy.ts';

/**
 * For a role that may only replicate, and so cannot list the tablespaces. Starts a base backup to standard output, which
 * pg_basebackup refuses if the server has a tablespace. Returns why the server cannot be copied then.
 */
export async function findTablespaceObstacle(source: Client): Promise<string | undefined> {
  const argv = ['pg_basebackup', '-Ft', '-D', '-', ...baseBackupOptions.probe()] as const;
  const { stderr } = await tryClient(source, '', argv, { maxOutputChars: 65_536 });
  return stderr.includes('single table')
    ? 'it has tablespaces, whose directories only a query can tell. Admit the user to the database postgres'
    : undefined;
}

// Only pg_file_settings has settings that no loaded library defines. And SHOW ALL does not tell which sizes the server
// has computed, so these get their default back: they must follow the region's shared_buffers.
const superuserSettingsSql = String.raw`\pset fieldsep '\037'
\pset recordsep '\036'
SELECT name, setting FROM (
  SELECT name, setting, seqno FROM pg_file_settings WHERE name LIKE '%.%'
  UNION ALL SELECT name, boot_val, 0 FROM pg_settings
  WHERE name ~ '${automaticNames.source}' AND boot_val IN ('-1', '0') AND source IN ('default', 'override')
) s ORDER BY seqno`;

/** A replication connection gets no settings of roles or databases, so SHOW ALL prints those of the server. */
export async function saveServerSettings(source: Client, data: string, isSuperuser: boolean): Promise<void> {
  const replication = { ...source, connection: `${source.connection} replication=1`, env: { PGOPTIONS: '' } };
  const all = await tryClient(replication, '', ['psql', '-XAtq', '-F', '\x1f', '-R', '\x1e', '-c', 'SHOW ALL']);
  const ofFiles = isSuperuser ? await runSql(source, 'postgres', superuserSettingsSql) : '';
  writePrivateFile(`${data}/${sourceSettingsName}`, [`${expectSuccess(all)}\x1e${ofFiles}`]);
}

/** The service user's call that fills the empty data directory, and verifies each file. */
export const cloneSourceCall = defineNodeCall({
  name: 'clone-source',
  request: serverCopySchema,
  answer: remarksSchema,
  run: async (request) => {
    const [{ source }, { bindir, data }] = [toClients(request), request.server];
    keepFilesPrivate();
    const login = await trySql(source, 'postgres', 'SHOW is_superuser');
    const obstacle = login.code === 0 ? undefined : await findTablespaceObstacle(source);
    if (obstacle !== undefined) throw new OperationalError(obstacle);
    const saveMark = request.stops ? await requireIdleSource(source) : undefined;
    const remarks: Remark[] = [];
    const mappings = (login.code === 0 ? await listSourceTablespaces(source) : []).map((one) =>
      formatTablespaceMapping(one.location, stageLocation(request.destination, one, remarks)),
    );
    const backup = ['pg_basebackup', '-D', data, ...baseBackupOptions.clone(), ...mappings] as const;
    const copied = await withRoom(data, (signal) => tryClient(source, '', backup, { signal }));
    expectSuccess(failOnSkippedLink(copied, (path) => existsSync(`${data}/${path}`)));
    await runProgram([`${bindir}/pg_verifybackup`, '--quiet', '--exit-on-error', '--no-parse-wal', data]);
    removeFile(`${data}/backup_manifest`);
    await saveServerSettings(source, data, login.stdout.trim() === 'on');
    saveMark?.(data);
    return remarks;
  },
});
