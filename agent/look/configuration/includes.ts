// Finds the include lines that the configuration file lacks, and the programs that are writing the server's
// configuration.
import { dirname, resolve } from 'node:path';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { readFirstLine } from '../../../lib/host/files/bounded-read.ts';
import { isMissing, readChangeTimeMs, readText, realPath } from '../../../lib/host/files/disk.ts';
import { findFileWriter, type FileWriter } from '../../../lib/host/processes/activity.ts';
import { query, type ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import {
  listConfigFiles,
  parseServerOptions,
  UnreadableSettings,
} from '../../../lib/postgres/settings/config-files.ts';
import type { ActionContext } from '../../context.ts';
import type { AgentCall } from '../../invocation.ts';
import { buildAgentConfigPath } from '../../rules/settings/agent-config.ts';
import { hasIncludeLine, regionIncludeLine } from '../../rules/settings/include-line.ts';
import { listIncludedFiles, maxWriterPauseMs, settleMs } from '../../rules/settings/lost-includes.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { IncludedFile } from '../../steps.ts';
import { configReader } from './reader.ts';

export function buildIncludedPath(file: IncludedFile, { parameters: { config, tmpdir } }: AgentCall): string {
  return `${file === 'cfha.conf' ? dirname(config) : tmpdir}/${file}`;
}

/** Returns undefined if the files cannot be read. The server then loads none of them. */
function listReadFiles({ parameters: { config, pgdata } }: AgentCall): readonly string[] | undefined {
  try {
    return listConfigFiles(config, pgdata, configReader).map(realPath);
  } catch (error) {
    if (error instanceof UnreadableSettings) return undefined;
    throw error;
  }
}

/**
 * Returns true if bootstrap has written cfha.conf, and no file includes it in any way. `cfha remove` turns the file's
 * first line into another comment. Call this function as the service user.
 */
export function lacksRegionSettings(configText: string, call: AgentCall): boolean {
  if (configText.includes(`\n${regionIncludeLine}\n`)) return false;
  const file = buildIncludedPath('cfha.conf', call);
  if (!/^[^#]*# cfha region /.test(readFirstLine(file, 256) ?? '')) return false;
  return listReadFiles(call)?.includes(realPath(file)) === false;
}

/** `own`: the agent's files that exist. */
export function findLostIncludes(
  { call, user }: Pick<ActionContext, 'call' | 'user'>,
  own: Parameters<typeof listIncludedFiles>[0],
): Pick<Snapshot, 'lostIncludes' | 'isConfigSettled'> {
  const { config, rep_mode: mode } = call.parameters;
  if (mode === 'none') return {};
  return asServiceUser(user, () => {
    const text = isMissing(config) ? '' : readText(config);
    if (text === undefined) return {};
    const lostIncludes = [
      ...(lacksRegionSettings(text, call) ? (['cfha.conf'] as const) : []),
      ...listIncludedFiles(own, call).filter((file) => !hasIncludeLine(text, buildIncludedPath(file, call))),
    ];
    if (lostIncludes.length === 0) return {};
    return { lostIncludes, isConfigSettled: text.endsWith('\n') && !hasChangedWithin(config, settleMs) };
  });
}

/** Without that file, the server ignores every reload. */
export function findLostAgentConfig({ call, user }: ActionContext): Pick<Snapshot, 'lacksAgentConfig'> {
  const path = buildAgentConfigPath(call);
  return asServiceUser(user, () => {
    if (!isMissing(path)) return {};
    const options = parseServerOptions(readText(`${call.parameters.pgdata}/postmaster.opts`) ?? '', 'postmaster.opts');
    return options['config_file']?.value === path ? { lacksAgentConfig: true } : {};
  });
}

function hasChangedWithin(file: string, ms: number): boolean {
  return Math.abs(timeOfDayMs() - (readChangeTimeMs(file) ?? 0)) < ms;
}

/**
 * A setting that needs a restart keeps its source after a reload without its file. Without pg_monitor, every source is
 * null.
 */
const loadedFilesSql = `select distinct sourcefile from pg_settings where context <> 'postmaster'`;

/**
 * Returns true if the server certainly has the settings of these files, and so has not reloaded since their lines were
 * lost.
 */
export async function areIncludesLoaded(
  files: readonly IncludedFile[],
  call: AgentCall,
  target: ConnectionTarget,
): Promise<boolean> {
  const [result] = await query(target, (answers) => (answers.length === 0 ? loadedFilesSql : undefined));
  const loaded = result !== undefined && 'rows' in result ? result.rows.map((row) => row['sourcefile']) : [];
  return files.every((file) => loaded.includes(resolve(buildIncludedPath(file, call))));
}

/** Returns a program that has postgresql.conf open for writing, for however long. */
export function findConfigWriter({ call, user }: Pick<ActionContext, 'call' | 'user'>): FileWriter | undefined {
  return findFileWriter([asServiceUser(user, () => realPath(call.parameters.config))]);
}

/** Returns a program that has recently changed a file that a reload reads, and still has it open for writing. */
export function findActiveWriter({ call, user }: Pick<ActionContext, 'call' | 'user'>): FileWriter | undefined {
  const { config, tmpdir } = call.parameters;
  const changed = asServiceUser(user, () => {
    const rules = ['pg_hba.conf', 'pg_ident.conf'].map((name) => realPath(`${dirname(config)}/${name}`));
    const foreign = (listReadFiles(call) ?? []).filter((file) => dirname(file) !== realPath(tmpdir));
    return [...foreign, ...rules].filter((file) => hasChangedWithin(file, maxWriterPauseMs));
  });
  return changed.length === 0 ? undefined : findFileWriter(changed);
}
