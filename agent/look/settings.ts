// Reads the settings with which PostgreSQL would start now, from its configuration files and its command line.
import { realpathSync } from 'node:fs';
import { OperationalError, type Result } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import { readArguments } from '../../lib/host/processes/processes.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import {
  readConfigFiles,
  parseServerOptions,
  UnreadableSettings,
  type ConfigReader,
  type Settings,
} from '../../lib/postgres/settings/config-files.ts';
import { controlDataArgv } from '../../lib/postgres/data/controldata.ts';
import { parsePrimaryLimits, type StandbyLimits } from '../../lib/postgres/settings/standby-limits.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { isReplicated } from '../invocation.ts';
import { buildAgentConfigPath, formatAgentConfig, needsAgentConfig } from '../rules/settings/agent-config.ts';
import { addIncludeLines, changeIncludeLine } from '../rules/settings/include-line.ts';
import { formatRecoveryConf } from '../rules/settings/recovery-conf.ts';
import { needsConfiguredSettings } from '../rules/settings/read-condition.ts';
import { relevantSettingNames } from '../rules/settings/overrides.ts';
import { formatRepModeConf } from '../rules/sync/sync-names.ts';
import type { ActionContext } from '../context.ts';
import type { ConfiguredSettings, Snapshot } from '../snapshot.ts';
import { lacksRegionSettings } from './configuration/includes.ts';
import { configReader } from './configuration/reader.ts';
import { calculateControlDataTimeoutMs } from './control-file.ts';

/** `control`: the output of pg_controldata, if this snapshot has it already. */
export async function addConfiguredSettings(
  context: ActionContext,
  snapshot: Snapshot,
  control?: Result,
): Promise<Snapshot> {
  if (!needsConfiguredSettings(context.action, snapshot, context.call)) return snapshot;
  return { ...snapshot, configured: await readEffectiveSettings(context, snapshot.postmaster?.pid, control) };
}

/**
 * Returns the settings in the configuration files and start options. `pid`: the pid of the postmaster, if one runs; its
 * command line is read too.
 */
export async function readEffectiveSettings(
  context: ActionContext,
  pid: number | undefined,
  control?: Result,
): Promise<ConfiguredSettings> {
  try {
    const given = pid === undefined ? undefined : readServerCommandLine(pid);
    return {
      settings: asServiceUser(context.user, () => readRelevantSettings(context, given)),
      limits: await readPrimaryLimits(context, control),
      ...(given === undefined ? {} : { given: Object.keys(given) }),
    };
  } catch (error) {
    if (error instanceof UnreadableSettings) return { unreadable: error.message };
    throw error;
  }
}

/**
 * Returns the primary's values of limits such as max_connections, as this node's pg_control records them; undefined if
 * unreadable.
 */
async function readPrimaryLimits(
  { call: { parameters: p }, user, exec, deadline }: ActionContext,
  control?: Result,
): Promise<StandbyLimits | undefined> {
  const timeoutMs = calculateControlDataTimeoutMs({ deadline });
  try {
    return parsePrimaryLimits(
      control ?? (await execAs(user, exec)({ argv: controlDataArgv(p.pgctl, p.pgdata), timeoutMs })),
    );
  } catch (error) {
    if (error instanceof OperationalError) return undefined; // the server checks the limits at its start
    throw error;
  }
}

/**
 * Reads the settings in `relevantSettingNames`. `given`: the command line of the running server. Without one, the result
 * includes the settings in the files that the start is about to write.
 */
function readRelevantSettings({ call }: ActionContext, given: Settings | undefined): Settings {
  const { config, pgdata, start_opt: startOptions, ctl_opt: ctlOptions } = call.parameters;
  const read = given === undefined ? createReaderWithPendingFiles(call) : configReader.read;
  const agentConfig = buildAgentConfigPath(call);
  const hasAgentConfig = given === undefined ? needsAgentConfig(call) : given['config_file']?.value === agentConfig;
  const all = {
    ...readConfigFiles(hasAgentConfig ? agentConfig : config, pgdata, { ...configReader, read }),
    ...parseServerOptions(extractServerOptions(ctlOptions), 'ctl_opt'),
    ...parseServerOptions(startOptions, 'start_opt'),
  };
  const needed = Object.entries(all).filter(
    ([name, { value }]) => relevantSettingNames.includes(name) && !isSameDataDirectory(name, value, pgdata),
  );
  return Object.fromEntries(needed);
}

/**
 * Returns the server options that ctl_opt contains. pg_ctl accepts several `-o` options, and passes all of them to the
 * server.
 */
function extractServerOptions(ctlOptions: string): string {
  return [...` ${ctlOptions}`.matchAll(/\s-o\s*(\S+)/g)].map(([, option = '']) => option).join(' ');
}

/**
 * Returns a reader that shows the configuration files as they will be after the start has written the agent's files and
 * include lines.
 */
function createReaderWithPendingFiles(call: ActionContext['call']): ConfigReader['read'] {
  const { config, tmpdir, rep_mode: mode } = call.parameters;
  const recovery = `${tmpdir}/recovery.conf`;
  const names = `${tmpdir}/rep_mode.conf`;
  return (file) => {
    if (file === buildAgentConfigPath(call)) return { text: formatAgentConfig(call) };
    if (file === recovery) return { text: formatRecoveryConf(call) };
    if (file === names && mode === 'sync') return { text: formatRepModeConf([]) };
    const found = configReader.read(file);
    if (file !== config || !('text' in found)) return found;
    const included = addIncludeLines(found.text, [recovery], { withRegion: lacksRegionSettings(found.text, call) });
    return { text: isReplicated(call) ? changeIncludeLine(included, names, mode === 'sync') : included };
  };
}

/**
 * Returns true for the setting data_directory if its path resolves to pgdata, because the setting then changes nothing.
 */
function isSameDataDirectory(name: string, value: string, pgdata: string): boolean {
  if (name !== 'data_directory') return false;
  try {
    return realpathSync(value) === realpathSync(pgdata);
  } catch {
    return false;
  }
}

function readServerCommandLine(pid: number): Settings {
  return parseServerOptions(readArguments(pid).map(quoted).join(' '), 'the command line');
}
