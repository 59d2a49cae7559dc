// SELinux labels. PostgreSQL can use a directory outside its standard paths only if the directory has the type postgresql_db_t.
import type { Argv } from '../../lib/host/processes/exec.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { findWalArchive } from './wal-archive.ts';
import { serviceUser } from './data-directory.ts';
import type { NodeLayout } from '../inventory/node-layout.ts';
import { findArchiveMount, findSiteMount } from '../inventory/mounts.ts';
import { groupLogDirectory } from '../inventory/paths.ts';
import { deriveNodeStorage } from './storage.ts';
import type { RegionSpec } from '../region-file/schema.ts';

/** The SELinux type of PostgreSQL's data files: postgresql_selinux(8). */
export const postgresLabelType = 'postgresql_db_t';

/**
 * Returns the directories of a node that need PostgreSQL's SELinux type. A WAL archive on NFS is left out, because an NFS mount has one
 * label for all its files.
 */
export function listLabelledFolders(spec: RegionSpec, layout: NodeLayout, node: string): readonly string[] {
  const storage = deriveNodeStorage(spec, layout, node);
  const archives = listLocalArchives(spec, node);
  const log = spec.postgres.log.group === undefined ? [] : [groupLogDirectory];
  return [...new Set([...(storage === undefined ? [] : [storage.mount.at]), layout.data, ...archives, ...log])];
}

/**
 * Returns the directory into which the node archives its WAL, unless that directory is on NFS. For a pair of sites, the directory is the
 * mount point in the site's key `mounts.write` of the sites file.
 */
function listLocalArchives(spec: RegionSpec, node: string): readonly string[] {
  const archive = findWalArchive(spec);
  const mount = findArchiveMount(spec) ?? findSiteMount(spec, node, 'write');
  const directory = archive?.by === 'cfha' ? archive.directory : mount?.at;
  return directory === undefined || mount?.type.startsWith('nfs') === true ? [] : [directory];
}

/** Returns shell code for look-script.ts that prints the SELinux type of each directory, in the policy and on the disk. */
export function formatLabelsScript(folders: readonly string[]): string {
  return `if [ "$(getenforce 2>/dev/null)" = Enforcing ]; then
  for folder in ${folders.map(quoted).join(' ')}; do
    echo "label $folder $(matchpathcon -n "$folder" | cut -d : -f 3) $(stat -c %C "$folder" 2>/dev/null | cut -d : -f 3)"
  done
fi
`;
}

/** Returns the SELinux path pattern for a data directory, its content, and the copies that bootstrap and the agent create next to it. */
export function formatLabelPattern(folder: string): string {
  return `${folder.replaceAll('.', '\\.')}(\\.cfha-new|\\.cfpgsql-[a-z]+)?(/.*)?`;
}

// restorecon runs as the directory's owner. If restorecon ran as root, the owner could add a symbolic link during the run and get any file
// relabelled.
const labelProgram = `command -v semanage >/dev/null || { echo 'semanage is missing: install policycoreutils-python-utils' >&2; exit 1; }
semanage fcontext -a -t "$1" "$2" 2>/dev/null || semanage fcontext -m -t "$1" "$2"
as_owner "$3" "$4" restorecon "$3"
as_owner "$3/." "$4" restorecon -R -e "$3/lost+found" "$3"`;

/** Returns the command that adds a directory to the SELinux policy and labels its existing files. */
export function labelDirectoryArgv(folder: string, user = serviceUser): Argv {
  return rootScriptArgv(labelProgram, ['label', postgresLabelType, formatLabelPattern(folder), folder, user]);
}
