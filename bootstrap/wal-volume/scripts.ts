// Shell programs for `postgres.wal`. Bootstrap links only the first instance: each clone and each swap of the data
// keeps that link.
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { volumeFunctions } from '../../lib/postgres/data/volumes.ts';
import { serviceUser } from '../files/data-directory.ts';
import { fstabFunctions } from '../files/storage.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import type { ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { walVolumeFacts, type HostFacts } from '../look/facts.ts';
import type { RegionSpec } from '../../region/file/schema.ts';

/**
 * Returns the target of the link pg_wal. The target is below the mount point, so that no server starts while the disk
 * is not mounted.
 */
export function findWalVolume({ postgres: { wal } }: RegionSpec): string | undefined {
  return wal && `${wal.directory}/pg_wal`;
}

// Arguments: the volume, and the unfinished data directory. An interrupted `attach_wal` or `detach_wal` leaves the link
// under another name.
const functions = `${volumeFunctions}umask 077; volume=$1 building=$2
leads_to_volume() { [ -L "$1" ] && [ "$(realpath -m -- "$1")" = "$(realpath -m -- "$volume")" ]; }
is_unfinished() {
  for link in "$building"/pg_wal*; do ! leads_to_volume "$link" || return 0; done
  [ -e "$volume/cfha-filling" ]
}
`;

const ownerFactsProgram = `${functions}! leads_to_volume "$3/pg_wal" || echo linked
[ -d "$volume" ] && [ -O "$volume" ] && [ -w "$volume" ] || exit 0
echo owned
[ -z "$(with_wal "$volume" echo)" ] || is_unfinished || echo used`;

/** Returns shell code for look-script.ts, which needs `ownerShellFunctions`. */
export function formatWalVolumeScript(
  spec: RegionSpec,
  { data, building }: Pick<NodeLayout, 'data' | 'building'>,
): string {
  const volume = findWalVolume(spec);
  if (volume === undefined) return '';
  return `${formatAssignments({ volume, building, data, program: ownerFactsProgram })}${fstabFunctions}
print_wal_facts() {
  as_user ${serviceUser} timeout 20 sh -c "$program" wal "$volume" "$building" "$data" | head -c 64 | grep -Ex 'linked|owned|used'
  [ ! -e "$volume" ] || echo exists
  above=\${volume%/*}
  roots_alone "$above" || echo exposed
  mountpoint -q -- "$above" || [ -z "$(find "$above" -mindepth 1 -print -quit)" ] || echo covering
  while [ -n "$above" ]; do
    [ -z "$(fstab_source "$above")" ] || mountpoint -q -- "$above" || echo unmounted
    above=\${above%/*}
  done
  above=$volume; while [ ! -d "$above/" ]; do above=\${above%/*}; done
  case $(stat -f -c %T -- "$above/") in tmpfs | ramfs) echo volatile ;; esac
}
echo "wal-volume $(print_wal_facts 2>/dev/null | tr '\\n' ' ')"
`;
}

export function parseWalVolumeFacts(answer: ScriptOutput): HostFacts['walVolume'] {
  const words = answer.rows('wal-volume').at(-1);
  return words && new Set(walVolumeFacts.filter((fact) => words.includes(fact)));
}

export function createWalVolumeArgv(volume: string): Argv {
  return rootScriptArgv('make_directory "$1" "$2" 0700', ['wal-volume', volume, serviceUser]);
}

const discardProgram = `${functions}is_unfinished || exit 0
require_unused "$volume"; with_wal "$volume" rm -rf --; sync -- "$volume"`;

const attachProgram = `${functions}[ ! -L "$building/pg_wal" ] || fail "$building/pg_wal is a link already"
require_wal_room "$(wal_kb "$building/pg_wal")" "$volume"
ln -sfn -- "$volume" "$building/pg_wal.cfha-volume"
attach_wal "$building"`;

/**
 * Returns commands of the service user. `discard` removes the WAL of an interrupted run. `attach` moves that of the
 * stopped instance.
 */
export function buildWalVolumeArgvs(volume: string, building: string): Readonly<Record<'discard' | 'attach', Argv>> {
  return {
    discard: ['sh', '-euc', discardProgram, 'discard-wal', volume, building],
    attach: ['sh', '-euc', attachProgram, 'attach-wal', volume, building],
  };
}
