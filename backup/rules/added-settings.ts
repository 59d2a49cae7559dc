// Parses the settings that an administrator adds to the server of a restore or an upgrade, with --set.
import type { ServerSettings } from '../../lib/postgres/second-server/settings.ts';

/** The settings that isolate the server, choose its WAL and its target, and let cfha read its log. */
const fixedNamePattern =
  /^(archive_\w+|recovery_(target\w*|end_command|min_apply_delay)|restore_command|primary_\w+|synchronous_standby_names|hot_standby|listen_addresses|port|unix_socket_\w+|\w+_file|data_directory|include\w*|logging_collector|log_(destination|line_prefix|min_messages|timezone|error_verbosity)|lc_messages)$/;

/**
 * Returns the settings of words in the form NAME=VALUE. Throws for another form, and for a setting that cfha must
 * choose.
 */
export function parseAddedSettings(words: readonly string[]): ServerSettings {
  return Object.fromEntries(
    words.map((word) => {
      const [, name, value = ''] = /^([a-z_][\w.]*)=(.*)$/i.exec(word) ?? [];
      if (name === undefined) throw new Error(`--set is ${JSON.stringify(word)}, and must be NAME=VALUE`);
      if (!name.includes('.') && fixedNamePattern.test(name.toLowerCase()))
        throw new Error(`--set cannot change ${name}, because cfha depends on its own value`);
      return [name.toLowerCase(), value];
    }),
  );
}
