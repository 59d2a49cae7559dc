// Gets answers of a limited size from a server that is not trusted, or from its configuration files. Runs as the service
// user.
import { readTextIfSmall } from '../../../lib/host/files/bounded-read.ts';
import { listDirectory } from '../../../lib/host/files/disk.ts';
import { limits } from '../../../lib/limits.ts';
import { readConfigFiles } from '../../../lib/postgres/settings/config-files.ts';
import { tryClient, type Client } from '../copy/clients.ts';

/** `sessionOptions`: by default none, because they would hide the server's own settings. */
type Session = Readonly<{ database?: string; sessionOptions?: string }>;

/** Runs psql with these arguments. `text`: its errors and warnings, and then its output. */
export async function askPsql(
  client: Client,
  args: readonly string[],
  { database = 'postgres', sessionOptions = '' }: Session = {},
): Promise<{ isAnswered: boolean; text: string }> {
  const limited = {
    ...client,
    seconds: 70,
    env: { ...client.env, PGCLIENTENCODING: 'UTF8', PGOPTIONS: sessionOptions },
  };
  const { code, stdout, stderr, failure } = await tryClient(limited, database, ['psql', '-XAtq', ...args], {
    maxOutputChars: limits.sourceAnswer.max,
  });
  return { isAnswered: code === 0, text: (failure === undefined ? stderr + stdout : stderr || failure).toWellFormed() };
}

/**
 * Returns the values of a configuration file, of its includes and of postgresql.auto.conf. A file that cannot be read
 * is skipped. Throws `UnreadableSettings` for too many includes.
 */
export function readStoredSettings(config: string, data: string): Record<string, string> {
  const read = (file: string) => ({ text: readTextIfSmall(file, limits.configFile.max) ?? '' });
  const settings = readConfigFiles(config, data, { read, list: listDirectory });
  return Object.fromEntries(Object.entries(settings).map(([name, { value }]) => [name, value.toWellFormed()]));
}
