// Takes the region out of PostgreSQL's configuration files.
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import { pauseLinePattern } from '../../../../lib/postgres/summarizer/pause-line.ts';
import { callAsPostgres, readNodeLayout, runAsPostgres, type ConnectedRegion } from '../../region.ts';
import type { ReachedRegion } from '../plan.ts';
import { barStandbyCall, disableLinesCall } from './settings-files.ts';

/** Returns the value that a setting has at the next start of the primary. */
export function readSetting(
  region: ConnectedRegion,
  { primary, bindir, data, config }: Removal,
  name: string,
): Promise<string> {
  return runAsPostgres(region, primary, [`${bindir}/postgres`, '-C', name, '-D', data, '-c', `config_file=${config}`]);
}

const cfhaCall = `[/ '"]cfha['"]* +(wal|sites|backup) `;

export const callsCfha = (command: string): boolean => new RegExp(cfhaCall).test(` ${command}`);

/**
 * Without its mark, bootstrap takes a data directory for a foreign one, and never builds a region on a standby's
 * outdated data.
 */
const regionMark = '# cfha region |# Written by cfha bootstrap';
const agentIncludes = 'include.*# added by pgsql RA';
const replicationSettings =
  '(synchronous_standby_names|synchronized_standby_slots|primary_conninfo|primary_slot_name)[\\s=]';

export async function detachSettings(region: ReachedRegion, removal: Removal): Promise<void> {
  const { primary, data, config } = removal;
  for (const node of region.present.filter((one) => one !== primary)) {
    await callAsPostgres(region, node, barStandbyCall, { data, config });
    const files = [config, `${data}/cfha.conf`];
    await callAsPostgres(region, node, disableLinesCall, { files, patterns: [regionMark, agentIncludes] });
  }
  const { configFiles } = await readNodeLayout(region, primary, { from: removal, config });
  const files = [...configFiles, `${data}/postgresql.auto.conf`];
  const disable = (...patterns: string[]) => callAsPostgres(region, primary, disableLinesCall, { files, patterns });
  // With archive_mode and no command, the server would keep all WAL. The mode goes first, because the next run decides
  // by the command.
  if (callsCfha(await readSetting(region, removal, 'archive_command'))) await disable('archive_mode[\\s=]');
  await disable(regionMark, agentIncludes, replicationSettings, pauseLinePattern, `[a-z_]+_command.*${cfhaCall}`);
  await runAsPostgres(region, primary, ['rm', '-f', '--', `${data}/standby.signal`]);
  await runAsPostgres(region, primary, ['sync', '-f', '--', data, config]);
}
