// Carries an old server's access rules into the region's instance, in two calls of the service user. The first saves
// them while the source's configuration is unchanged. The second joins them with the region's rules.
import * as z from 'zod';
import { basename, dirname } from 'node:path';
import { encodeLosslessly } from '../../../lib/host/files/lossless-text.ts';
import {
  createMark,
  isPresent,
  makePrivateDirectory,
  removeFile,
  removeTree,
  resolvePath,
} from '../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { carriedLineMarker, isCarried, parseAccessFile, type AccessRule } from '../../../region/access/access-file.ts';
import { isSuperuser } from '../copy/clients.ts';
import { runProgram, writePrivateFile } from '../copy/programs.ts';
import { readStoredSettings } from '../look/answers.ts';
import { formatLine, loadConfiguration, parseLine, readLines } from '../physical/settings-files.ts';
import { findOldDatabase, upgradeSourceSchema } from '../upgrade/old-database.ts';
import { fileSettings, locateOnServer, parseRules, readOldAccess, type AccessOrigin } from './old-access.ts';
import { openLocalFiles } from './server-files.ts';

/** The folder in the data directory with what a move has taken from outside that directory. */
export const carriedFolder = 'cfha-old-server';

const locateSaved = (data: string, name: string): string => `${data}/${carriedFolder}/${name}`;

/** Tells the rules of this move from those that an earlier one has left in the same directory. */
export const locateUnfinished = (data: string): string => locateSaved(data, 'unfinished');

/** Returns undefined if the old server's rules could not be read. */
export function readSavedLines(data: string, name: 'pg_hba.conf' | 'pg_ident.conf'): readonly string[] | undefined {
  return isPresent(locateSaved(data, name)) ? readLines(locateSaved(data, name)) : undefined;
}

const originSchema = z.discriminatedUnion('kind', [
  /** A running server. If its user is no superuser, only the copied files tell the rules. */
  z.object({ kind: z.literal('server'), connection: z.string(), password: z.string(), staysInUse: z.boolean() }),
  /** The data directory of an earlier version on this node. */
  z.object({ kind: z.literal('upgrade'), source: upgradeSourceSchema }),
  /** The instance's own files. Those of a `copy` come from another host. */
  z.object({ kind: z.enum(['copy', 'in place', 'backup']) }),
]);

export type RulesOrigin = z.infer<typeof originSchema>;

function locateInInstance(folder: string, version: number, isCopy: boolean): AccessOrigin {
  const data = resolvePath(folder);
  const { source, effective } = loadConfiguration({ data, isCopy, version });
  // A setting may name a file of the data directory by the path that this directory had. Patroni always does.
  const isOfPatroni = isPresent(`${data}/patroni.dynamic.json`);
  const relocate = ([name, value]: readonly [string, string]): readonly [string, string] => {
    if (name !== 'hba_file' && name !== 'ident_file') return [name, value];
    const inside = `${data}/${basename(value)}`;
    const hasMoved = dirname(value) === effective.get('data_directory') || (isCopy && isOfPatroni && isPresent(inside));
    return [name, hasMoved ? inside : value];
  };
  const settings = Object.fromEntries([...effective].map(relocate));
  const files = openLocalFiles(isCopy ? data : undefined);
  return { files, version, data, folder: source === undefined ? data : dirname(source), settings };
}

const saveRequestSchema = z.object({ origin: originSchema, bindir: z.string(), data: z.string(), version: z.number() });

async function locate({ origin, bindir, data, version }: z.infer<typeof saveRequestSchema>): Promise<AccessOrigin> {
  if (origin.kind === 'upgrade') {
    const old = findOldDatabase(origin.source);
    const settings = readStoredSettings(old.config, old.data);
    return { files: openLocalFiles(), version: old.major, data: old.data, folder: dirname(old.config), settings };
  }
  if (origin.kind === 'server') {
    const client = { bindir, connection: origin.connection, password: origin.password };
    if (await isSuperuser(client)) return locateOnServer(client);
  }
  return locateInInstance(data, version, origin.kind !== 'in place');
}

/** Whether the data are those of another region, such as the first site of a pair, whose file has its own rules. */
export const isCopyOfRegion = (data: string): boolean => isPresent(locateSaved(data, 'of-a-region'));

/** Of a region's rules, only those of an earlier move are not in a region file. */
function saveRulesOfRegion(data: string, version: number): void {
  const file = `${data}/pg_hba.conf`;
  const records = parseAccessFile(isPresent(file) ? readLines(file).join('\n') : '', version).filter(isCarried);
  makePrivateDirectory(`${data}/${carriedFolder}`);
  removeFile(locateSaved(data, 'pg_ident.conf'));
  createMark(locateSaved(data, 'of-a-region'));
  const lines = records.map(({ text }) => text.trimEnd().slice(0, -carriedLineMarker.length));
  writePrivateFile(locateSaved(data, 'pg_hba.conf'), lines);
}

/** Rules that cannot be read are not saved, which the comparison reports. */
export const saveOldAccessCall = defineNodeCall({
  name: 'save-old-access',
  request: saveRequestSchema,
  answer: z.void(),
  run: async (request) => {
    const { origin, data, version } = request;
    const isSecondRegion = origin.kind === 'server' && origin.staysInUse && isPresent(`${data}/cfha.conf`);
    if (origin.kind === 'backup' || isSecondRegion) return saveRulesOfRegion(data, version);
    // An interrupted run has replaced the original files.
    if (origin.kind === 'in place' && isPresent(locateUnfinished(data))) return;
    const access = await readOldAccess(await locate(request));
    removeTree(`${data}/${carriedFolder}`);
    makePrivateDirectory(`${data}/${carriedFolder}`);
    if ('problem' in access) return;
    for (const [name, text] of access.files) writePrivateFile(locateSaved(data, name), [text]);
    writePrivateFile(locateSaved(data, 'pg_ident.conf'), access.maps);
    writePrivateFile(locateSaved(data, 'pg_hba.conf'), access.rules);
    if (origin.kind === 'in place') createMark(locateUnfinished(data));
  },
});

const joinRequestSchema = z.object({
  bindir: z.string(),
  data: z.string(),
  /** The region's pg_hba.conf, cut where the old server's rules belong. */
  head: z.string(),
  tail: z.string(),
  /** The file of the region's CA; undefined in a region without TLS. */
  authority: z.string().optional(),
});

const usesClientCertificate = ({ method, options }: AccessRule): boolean =>
  method === 'cert' || options.some((option) => option.startsWith('clientcert='));

/** postgresql.auto.conf prevails over cfha.conf, and reaches the standbys with the files. */
function nameCarriedFiles(data: string, rules: readonly string[], authority: string | undefined): void {
  const checksClients = parseRules(rules).some(usesClientCertificate);
  const names = fileSettings.filter(
    (name) => isPresent(locateSaved(data, name)) && (checksClients || name === 'ssl_dh_params_file'),
  );
  if (names.includes('ssl_ca_file') && authority !== undefined) {
    const file = locateSaved(data, 'ssl_ca_file');
    const own = readLines(authority).join('\n');
    if (!readLines(file).join('\n').includes(own)) writePrivateFile(file, [...readLines(file), own]);
  }
  const auto = `${data}/postgresql.auto.conf`;
  const others = readLines(auto).filter((line) => !names.some((name) => name === parseLine(line).name));
  if (names.length > 0)
    writePrivateFile(auto, [...others, ...names.map((name) => formatLine(name, `${carriedFolder}/${name}`))]);
}

/** A rule for TLS counts as an error in a server without it. */
export const keepUsableRules = (lines: readonly string[], hasTls: boolean): readonly string[] =>
  lines.filter((line) => hasTls || !line.startsWith('hostssl '));

/** Runs when the settings are complete. */
export const joinAccessCall = defineNodeCall({
  name: 'join-access',
  request: joinRequestSchema,
  answer: z.void(),
  run: async ({ bindir, data, head, tail, authority }) => {
    const ssl = authority === undefined ? await runProgram([`${bindir}/postgres`, '-D', data, '-C', 'ssl']) : 'on';
    const rules = keepUsableRules(readSavedLines(data, 'pg_hba.conf') ?? [], ssl.trim() === 'on');
    const maps = readSavedLines(data, 'pg_ident.conf');
    nameCarriedFiles(data, rules, authority);
    if (maps !== undefined) writePrivateFile(`${data}/pg_ident.conf`, maps);
    const carried = rules.map((line) => `${line}${carriedLineMarker}\n`).join('');
    writePrivateFile(`${data}/pg_hba.conf`, encodeLosslessly(head + carried + tail));
  },
});
