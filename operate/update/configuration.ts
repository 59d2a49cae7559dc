// Decides whether the region's configuration files still fit when the data directory is replaced, and perhaps gets
// another path.
import { dirname, resolve } from 'node:path';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { isWithin } from '../../lib/postgres/data/layout.ts';
import { parseConfigText } from '../../lib/postgres/settings/config-text.ts';
import type { Procedure } from './procedure.ts';
import { listNodes, readNodeLayout, runAsPostgres, type ConnectedRegion } from './region.ts';

/**
 * Returns the agent's parameter `config` if that file is outside the data directory. Such a file stays in its place and
 * in use.
 */
export function findOuterConfig(config: string, data: string): string | undefined {
  if (config === `${data}/postgresql.conf`) return undefined;
  if (!isWithin(config, data)) return config;
  throw new OperationalError(
    `${config} is in the data directory, but is not ${data}/postgresql.conf. Rename the file, and correct the agent’s parameter config`,
  );
}

/** The settings and directives whose value is a path that the server needs at its start. */
const pathNames = /^(include.*|data_directory|hba_file|ident_file|hosts_file|ssl_.*_(file|dir))$/;

/**
 * Returns the first line of a configuration file that leads elsewhere once the data directory is `to` instead of
 * `from`.
 */
export function findStalePath(file: string, text: string, [from, to]: readonly [string, string]): string | undefined {
  const move = (path: string): string => (isWithin(path, from) ? to + path.slice(from.length) : path);
  const stale = parseConfigText(text).find(({ name, value }) => {
    const start = name.startsWith('include') ? dirname(file) : from;
    return pathNames.test(name) && value !== '' && move(resolve(start, value)) !== resolve(move(start), value);
  });
  return stale && `${file}:${stale.line} has ${stale.name} = '${stale.value}'`;
}

/** Throws if a node's configuration depends on the former path of the data directory. */
export async function expectMovableConfiguration(region: ConnectedRegion, procedure: Procedure): Promise<void> {
  const paths = [procedure.from.data, procedure.to.data] as const;
  if (paths[0] === paths[1]) return;
  for (const node of listNodes(region))
    for (const file of (await readNodeLayout(region, node, procedure)).configFiles) {
      // The output is trimmed, so an empty first line is filled to keep the numbers of the lines.
      const stale = findStalePath(file, await runAsPostgres(region, node, ['sed', '1s/^$/#/', '--', file]), paths);
      if (stale !== undefined)
        throw new OperationalError(
          `${node}: ${stale}, which would lead elsewhere once the data are in ${paths[1]}. Correct that line, or set postgres.data to ${paths[0]}`,
        );
    }
}
