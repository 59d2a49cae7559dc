// Reads what an old server's logins depend on: its access rules, its user maps, and the files that its settings name.
import { resolve } from 'node:path';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isTrueSetting } from '../../../lib/postgres/settings/config-text.ts';
import { parseAccessRule, type AccessRule } from '../../../region/access/access-file.ts';
import { runSql, type Client } from '../copy/clients.ts';
import { parseSettings } from '../look/source-facts.ts';
import { flattenFile } from './flatten.ts';
import { openRemoteFiles, type ServerFiles } from './server-files.ts';

/** The settings whose files the region needs on each node. The certificate and its key are the region's own. */
export const fileSettings = ['ssl_ca_file', 'ssl_crl_file', 'ssl_dh_params_file'] as const;

export type OldAccess = Readonly<{
  rules: readonly string[];
  maps: readonly string[];
  /** The content of each file, by its setting. */
  files: ReadonlyMap<string, string>;
}>;

/** `settings`: the old server's. `folder`: that of its postgresql.conf. */
export type AccessOrigin = Readonly<{
  files: ServerFiles;
  version: number;
  data: string;
  folder: string;
  settings: Readonly<Record<string, string>>;
}>;

const settingNames = ['hba_file', 'ident_file', 'data_directory', 'server_version_num', 'ssl', 'ssl_cert_file'];

const settingsSql = `SELECT row_to_json(r) FROM (SELECT name, setting AS value FROM pg_settings
  WHERE name = ANY ('{${[...settingNames, ...fileSettings].join()}}')) r`;

export async function locateOnServer(client: Client): Promise<AccessOrigin> {
  const settings = parseSettings(await runSql(client, 'postgres', settingsSql));
  const { data_directory: data = '', server_version_num: number } = settings;
  return { files: openRemoteFiles(client), version: Math.floor(Number(number) / 10_000), data, folder: data, settings };
}

async function readNamedFiles({ files, data, settings }: AccessOrigin): Promise<OldAccess['files']> {
  const named = new Map<string, string>();
  if (!isTrueSetting(settings['ssl'] ?? 'off')) return named;
  for (const name of fileSettings) {
    const path = getOwn(settings, name) ?? '';
    if (path !== '') named.set(name, await files.read(resolve(data, path)));
  }
  return named;
}

/** Returns the problem if a file cannot be read. */
export async function readOldAccess(origin: AccessOrigin): Promise<OldAccess | Readonly<{ problem: string }>> {
  const { files, version, data, folder, settings } = origin;
  const { hba_file: rules = `${folder}/pg_hba.conf`, ident_file: maps = `${folder}/pg_ident.conf` } = settings;
  try {
    const lines = await flattenFile(files, version, resolve(data, rules));
    if (lines.length === 0) return { problem: `${rules} is missing or empty` };
    return {
      rules: lines,
      maps: await flattenFile(files, version, resolve(data, maps)),
      files: await readNamedFiles(origin),
    };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { problem: cleanLine(error.message.replace(/^psql:\S* ERROR: */, '')) };
  }
}

/** Leaves out the lines that are no rule. */
export function parseRules(lines: readonly string[]): readonly AccessRule[] {
  return lines.map(parseAccessRule).filter((rule) => typeof rule === 'object');
}
