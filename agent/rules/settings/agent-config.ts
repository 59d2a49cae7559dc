// The config_file with which the agent starts a server. It includes postgresql.conf, and then the files that make
// commits and subscribers wait for standbys. So these settings stay in force whatever a program writes into
// postgresql.conf, and whenever the server reloads. docs/decisions/0016.
import { quoteConfigValue } from '../../../lib/postgres/settings/config-text.ts';
import { agentConfigName, findMainConfig, mainConfigSetting } from '../../../lib/postgres/settings/main-config.ts';
import { isReplicated, type AgentCall } from '../../invocation.ts';
import type { IncludedFile } from '../../steps.ts';
import { isSlotSyncEnabled } from '../sync/logical-wait.ts';

export const buildAgentConfigPath = ({ parameters }: AgentCall): string => `${parameters.tmpdir}/${agentConfigName}`;

/** Returns the files that the agent's config_file includes after postgresql.conf. */
export function listGuardedFiles(call: AgentCall): readonly IncludedFile[] {
  const { rep_mode: mode, config, start_opt: options } = call.parameters;
  const hasOtherConfig = (findMainConfig(options) ?? config) !== config;
  if (!isReplicated(call) || hasOtherConfig) return [];
  return [
    ...(mode === 'sync' ? (['rep_mode.conf'] as const) : []),
    ...(isSlotSyncEnabled(call) ? (['logical_wait.conf'] as const) : []),
  ];
}

/** Without a file to guard, the server starts with postgresql.conf itself. */
export const needsAgentConfig = (call: AgentCall): boolean => listGuardedFiles(call).length > 0;

/** A guarded file is missing at a restart if its parameter was set while the server ran. */
export function formatAgentConfig(call: AgentCall): string {
  const { config, tmpdir } = call.parameters;
  const lines = [
    '# cfpgsql writes this file at each start. Put your settings into the first file below.',
    `include ${quoteConfigValue(config)}`,
    ...listGuardedFiles(call).map((file) => `include_if_exists ${quoteConfigValue(`${tmpdir}/${file}`)}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns the settings for the server's command line, as `name=value`. */
export function listAgentConfigSettings(call: AgentCall): readonly string[] {
  return [`config_file=${buildAgentConfigPath(call)}`, `${mainConfigSetting}=${call.parameters.config}`];
}
