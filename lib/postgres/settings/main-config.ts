// Tells where a server's postgresql.conf is. The resource agent may start the server with a config_file of its own,
// which includes postgresql.conf (docs/decisions/0016). It then passes the path of postgresql.conf as another setting.
import { parseServerOptions } from './config-files.ts';

export const mainConfigSetting = 'cfpgsql.config';

/** The name of the agent's config_file, in its tmpdir. */
export const agentConfigName = 'cfpgsql.conf';

/** An SQL expression for the path. */
export const mainConfigSql = `coalesce(current_setting('${mainConfigSetting}', true), current_setting('config_file'))`;

/** Returns the path in a server's command-line options, such as the text of postmaster.opts, if they have one. */
export function findMainConfig(options: string): string | undefined {
  const given = parseServerOptions(options, 'the command line');
  return (given[mainConfigSetting] ?? given['config_file'])?.value;
}
