// The places of a restored region's tablespaces. A tablespace keeps its location if that is free
// (backup/recovery/free-location.ts). Any other goes beside the data directory. Root creates no directory, because the
// locations come from the archive.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import type { RegionContext } from '../context.ts';
import { remarkFunction } from '../files/source/clients.ts';
import { listDestinationWords, tablespaceFunctions, type Destination } from '../files/source/tablespaces.ts';
import { parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { Facts } from '../look/facts.ts';
import { parsePlaces } from '../look/source/placement-facts.ts';
import { formatPlacesScript } from '../look/source/placement-script.ts';
import type { Message } from '../../region/messages.ts';
import { asServiceUserArgv } from '../plan/goals/data/standby-data.ts';
import { listPlaceFindings } from '../preflight/findings/source/placement.ts';
import { isStorageUnmounted } from '../preflight/preflight.ts';
import type { PlannedRestore } from './inspection.ts';

export type Inspector = { readonly context: RegionContext; readonly hosts: Pick<Hosts, 'run'> };

// The restore has left such a tablespace in cfha_tablespaces/OID.
const placeProgram = `${tablespaceFunctions}${remarkFunction}umask 077
for files in "$1"/cfha_tablespaces/[0-9]*; do
  [ -d "$files" ] || continue
  stage_location "\${files##*/}" ''
  find "$files" -mindepth 1 -maxdepth 1 -exec mv -t "$staged" -- {} +
  relink "$1/pg_tblspc/\${files##*/}" "$staged"; rmdir -- "$files"
done
remove_if_empty "$1/cfha_tablespaces"`;

/**
 * Returns the service user's command that stages the tablespaces whose locations were not free. The output is for
 * `listMoveNotes`.
 */
export function placeTablespacesArgv(destination: Destination, building: string): Argv {
  return ['sh', '-euc', placeProgram, 'place-tablespaces', ...listDestinationWords(destination), building];
}

// Prints `free yes` or `free no` for each location. The next run removes the tablespaces of an interrupted one, so
// their places are free.
// shellcheck disable=SC2034 -- it calls only some of `tablespaceFunctions`
const predictProgram = `${tablespaceFunctions}building=$1; shift
is_free() {
  for link in "$building"/pg_tblspc/[0-9]*; do
    if [ -L "$link" ] && [ "$(location_of "$(link_target "$link")")" = "$1" ]; then return 0; fi
  done
  for other in "$1"/PG_* "$1/cfha-next"; do [ ! -e "$other" ] || return 1; done
  [ "$(choose_location 0 "$1")" = "$1" ] && [ -O "$(nearest_directory "$1")" ]
}
for location; do if is_free "$location"; then echo 'free yes'; else echo 'free no'; fi; done
echo end`;

/** Returns the findings about the directories and the room that a restore needs on each node. */
export async function checkPlaces(
  { context, hosts }: Inspector,
  plan: PlannedRestore,
  facts: Facts,
): Promise<Message[]> {
  const { first, data, building, version } = context.layout;
  const words = [...listDestinationWords({ region: context.spec.region, version, data }), building];
  const locations = plan.tablespaces.map(({ location }) => location);
  const argv = asServiceUserArgv('sh', '-euc', predictProgram, 'predict-places', ...words, ...locations);
  const answers = parseScriptOutput(await hosts.run(first.name, { argv })).all('free');
  const tablespaces = plan.tablespaces.map((one, n) => ({
    ...one,
    chosen: answers[n] === 'yes' ? cleanLine(one.location) : `${data}.tablespaces/${one.oid}`,
  }));
  const findings = tablespaces
    .filter((_, n) => answers[n] !== 'yes')
    .map(({ location, chosen }): Message => ({
      code: 'BACKUP_TABLESPACE_MOVES',
      host: first.name,
      location: cleanLine(location),
      chosen,
    }));
  const bytes = tablespaces.reduce((rest, one) => rest - one.bytes, plan.bytes);
  const input = formatPlacesScript(
    context,
    tablespaces.map(({ chosen }) => chosen),
  );
  // Storage that bootstrap has yet to create cannot be measured.
  for (const [name] of Object.entries(facts.hosts).filter(([, host]) => !isStorageUnmounted(host))) {
    const places = parsePlaces(await hosts.run(name, { argv: ['sh', '-s'], input }));
    findings.push(...listPlaceFindings(name, { bytes, tablespaces }, places));
  }
  return findings;
}
