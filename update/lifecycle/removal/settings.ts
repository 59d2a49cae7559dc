// Takes the region out of PostgreSQL's configuration files. The service user edits them, and each former line stays as
// a comment.
import { removedLinePrefix } from '../../../bootstrap/files/data-directory.ts';
import type { Removal } from '../../../bootstrap/procedure/removal-record.ts';
import { editFileFunctions } from '../../../lib/host/system-files/foreign-file.ts';
import { pauseLinePattern } from '../../../lib/postgres/summarizer/pause-line.ts';
import { readNodeLayout, runAsPostgres, scriptArgv, type ConnectedRegion } from '../../region.ts';
import type { ReachedRegion } from '../plan.ts';

/** Returns the value that a setting has at the next start of the primary. */
export function readSetting(
  region: ConnectedRegion,
  { primary, bindir, data, config }: Removal,
  name: string,
): Promise<string> {
  return runAsPostgres(region, primary, [`${bindir}/postgres`, '-C', name, '-D', data, '-c', `config_file=${config}`]);
}

/** For JavaScript and for `grep -E`. */
const cfhaCall = `[/ '"]cfha['"]* +(wal|sites|backup) `;

export const callsCfha = (command: string): boolean => new RegExp(cfhaCall).test(` ${command}`);

const disableLinesScript = String.raw`${editFileFunctions}pattern="^[[:space:]]*($1)"; shift
for file; do
  if [ -e "$file" ] && grep -Eiq -- "$pattern" "$file"; then edit_file "$file" sed -E "\\%$pattern%I s/^/${removedLinePrefix}/"; fi
done`;

/**
 * Without its mark, bootstrap takes a data directory for a foreign one, and never builds a region on a standby's
 * outdated data.
 */
const regionMark = '# cfha region |# Written by cfha bootstrap';
const agentIncludes = 'include.*# added by pgsql RA';
const replicationSettings =
  '(synchronous_standby_names|synchronized_standby_slots|primary_conninfo|primary_slot_name)[[:space:]=]';

/** PostgreSQL refuses to start, and prints the name of this missing file. */
const startBarrier = "include 'outdated copy of a former standby - a start could make a second primary' # cfha remove";

const barStandbyScript = `${editFileFunctions}[ -e "$1/PG_VERSION" ] || exit 0
touch -- "$1/standby.signal"
grep -Fqx -- "$3" "$2" || append_line "$2" "$3"
sync -f -- "$1" "$2"`;

export async function detachSettings(region: ReachedRegion, removal: Removal): Promise<void> {
  const { primary, data, config } = removal;
  for (const node of region.present.filter((one) => one !== primary)) {
    await runAsPostgres(region, node, scriptArgv(barStandbyScript, data, config, startBarrier));
    await runAsPostgres(
      region,
      node,
      scriptArgv(disableLinesScript, `${regionMark}|${agentIncludes}`, config, `${data}/cfha.conf`),
    );
  }
  const { configFiles } = await readNodeLayout(region, primary, { from: removal, config });
  const disable = (pattern: string): Promise<string> =>
    runAsPostgres(
      region,
      primary,
      scriptArgv(disableLinesScript, pattern, ...configFiles, `${data}/postgresql.auto.conf`),
    );
  // With archive_mode and no command, the server would keep all WAL. The mode goes first, because the next run decides
  // by the command.
  if (callsCfha(await readSetting(region, removal, 'archive_command'))) await disable('archive_mode[[:space:]=]');
  await disable(
    [regionMark, agentIncludes, replicationSettings, pauseLinePattern, `[a-z_]+_command.*${cfhaCall}`].join('|'),
  );
  await runAsPostgres(region, primary, scriptArgv('rm -f -- "$1/standby.signal"; sync -f -- "$1" "$2"', data, config));
}
