// SELinux labels. A confined PostgreSQL can use only the directories and ports that have one of its types.
import type { Argv } from '../../lib/host/processes/exec.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { selinuxTypes } from '../../lib/postgres/selinux.ts';
import { serviceUser } from './data-directory.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { findArchiveKeys, findArchiveMount, findSiteMount } from '../../region/inventory/mounts.ts';
import { groupLogDirectory } from '../../region/inventory/paths.ts';
import { deriveNodeStorage } from './storage.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { findWalVolume } from '../wal-volume/scripts.ts';

/** A port is labelled like a directory, under a name such as `tcp/5433`. */
const portPrefix = 'tcp/';
const standardPort = 5432;

/**
 * Returns the directories of a node that need PostgreSQL's SELinux type. A WAL archive on NFS is left out, because an
 * NFS mount has one label for all its files.
 */
export function listLabelledFolders(spec: RegionSpec, layout: NodeLayout, node: string): readonly string[] {
  const storage = deriveNodeStorage(spec, layout, node);
  const archives = listLocalArchives(spec, node);
  const log = listLogFolders(spec, layout);
  return [
    ...new Set([
      ...(storage === undefined ? [] : [storage.mount.at]),
      layout.data,
      ...listWalFolders(spec),
      ...archives,
      ...log,
    ]),
  ];
}

/** A directory that cfha does not mount may have the files of other programs, so only its pg_wal is labelled. */
function listWalFolders(spec: RegionSpec): readonly string[] {
  const { wal } = spec.postgres;
  const folder = wal?.storage === undefined ? findWalVolume(spec) : wal.directory;
  return folder === undefined ? [] : [folder];
}

/** Returns the directory of PostgreSQL's log if other programs use it. */
function listLogFolders({ postgres: { log } }: RegionSpec, { data }: NodeLayout): readonly string[] {
  if (log.group !== undefined) return [groupLogDirectory];
  return log.rotate === 'logrotate' ? [`${data}/log`] : [];
}

/** Returns the type that a directory or a port must have. */
export function findLabelType(name: string, spec: RegionSpec, layout: NodeLayout): string {
  if (name.startsWith(portPrefix)) return selinuxTypes.port;
  const isLog = listLogFolders(spec, layout).includes(name) || name === spec.postgres.settings['log_directory'];
  return isLog ? selinuxTypes.log : selinuxTypes.data;
}

/** Returns true if the region file has a directory or a port for which the distribution's policy may have no rule. */
export function needsPolicyRules(spec: RegionSpec): boolean {
  const { data, port, log } = spec.postgres;
  const archives = spec.nodes.flatMap(({ name }) => listLocalArchives(spec, name));
  const isUnknown = (folder?: string): boolean =>
    folder !== undefined && !/^\/var\/lib\/(pgsql|postgresql)(\/|$)/.test(folder);
  const hasSharedLog = log.group !== undefined || log.rotate === 'logrotate';
  return (
    port !== standardPort ||
    hasSharedLog ||
    [data, spec.storage?.mount, ...listWalFolders(spec), ...archives].some(isUnknown)
  );
}

/**
 * Returns the directory into which the node archives its WAL, unless that directory is on NFS. For a pair of sites, the
 * directory is the mount point in the site's key `mounts.write` of the sites file.
 */
function listLocalArchives(spec: RegionSpec, node: string): readonly string[] {
  const mount = findArchiveMount(spec) ?? findSiteMount(spec, node, 'write');
  const directory = findArchiveKeys(spec).directory ?? mount?.at;
  return directory === undefined || mount?.type.startsWith('nfs') === true ? [] : [directory];
}

// The top of a new file system has no label, and a confined server may not pass it.
const typeFunctions = `type_of() { timeout 10 stat -c %C -- "$1" 2>/dev/null | cut -s -d : -f 3; }
list_unlabelled_parents() (
  while set -- "\${1%/*}" && [ -n "$1" ]; do [ "$(type_of "$1")" != unlabeled_t ] || printf '%s\\n' "$1"; done
)`;

// A directory that the server has yet to create in its data would inherit their type. The service user chooses the
// targets of the links in the data, so `print_denied` takes only that user's own directories. Network file systems
// cannot be labelled, and are skipped.
const labelFunctions = `${typeFunctions}
print_label() {
  labelled=$1
  [ -e "$1" ] || [ ! -e "\${1%/*}/PG_VERSION" ] || labelled=\${1%/*}
  [ "$server_type" != postgresql_exec_t ] || labelled=$({ list_unlabelled_parents "$1"; printf '%s\\n' "$labelled"; } | head -n 1)
  printf '%s\\n' "label $(printf '%s' "$1" | sed 's/ /\\\\040/g') $(matchpathcon -n "$1" | cut -d : -f 3) $(type_of "$labelled")"
}
print_denied() {
  target=$(timeout 10 realpath -e -- "$1" 2>/dev/null) || return 0
  case $target in *[[:cntrl:]]* | *\\\\*) return 0 ;; esac
  [ "$(timeout 10 stat -c %U -- "$target")" = ${serviceUser} ] || return 0
  case $(type_of "$target") in postgresql_* | var_log_t | nfs_t | cifs_t | fusefs_t) ;; *) print_label "$target" ;; esac
}
print_port() {
  semanage port -l | tr -d , | awk -v port="$1" -v type=none '
    $1 == "${selinuxTypes.port}" && $2 == "tcp" {
      for (i = 3; i <= NF; i++) { n = split($i, ends, "-"); if (ends[1] <= port && port <= ends[n]) type = $1 }
    }
    END { print "label ${portPrefix}" port, type }'
}
print_s3_denial() {
  type=$(semanage port -l 2>/dev/null | tr -d , | awk -v port="$1" -v type=http_port_t -v least=65536 '
    $2 == "tcp" {
      for (i = 3; i <= NF; i++) {
        n = split($i, ends, "-")
        if (ends[1] <= port && port <= ends[n] && ends[n] - ends[1] < least) { type = $1; least = ends[n] - ends[1] }
      }
    }
    END { print type }')
  ! command -v selinux_check_access >/dev/null ||
    selinux_check_access system_u:system_r:postgresql_t:s0 "system_u:object_r:$type:s0" tcp_socket name_connect >/dev/null 2>&1 ||
    echo "s3-denied $type"
}`;

function formatS3Question({ backup }: RegionSpec): string {
  const endpoint = backup?.repository?.s3?.endpoint;
  return endpoint === undefined ? '' : `print_s3_denial ${/:(\d+)$/.exec(endpoint)?.[1] ?? 443}`;
}

/**
 * Returns shell code for look-script.ts that prints the SELinux type of each directory, in the policy and on the disk.
 * For a confined server the code adds the port, and further directories that the server is denied, such as tablespaces,
 * and whether it may connect to S3. PGDG's server is not confined.
 */
export function formatLabelsScript(spec: RegionSpec, layout: NodeLayout, node: string): string {
  const { port, settings } = spec.postgres;
  const further = [spec.pair?.archives?.write ?? '', settings['log_directory'] ?? ''].filter((path) =>
    path.startsWith('/'),
  );
  return `if [ "$(getenforce 2>/dev/null)" = Enforcing ]; then
${labelFunctions}
  server_type=$(type_of ${quoted(`${layout.bindir}/postgres`)})
  for folder in ${listLabelledFolders(spec, layout, node).map(quoted).join(' ')}; do print_label "$folder"; done
  if [ "$server_type" = postgresql_exec_t ]; then
    links_in=${quoted(layout.data)}
    for folder in "$links_in"/pg_tblspc/*/PG_*/.. "$links_in"/pg_wal/archive_status/.. ${further.map(quoted).join(' ')}; do print_denied "$folder"; done
    ${port === standardPort ? '' : `print_port ${port}`}
    ${formatS3Question(spec)}
  fi
fi
`;
}

/**
 * A pattern may contain neither blanks nor bytes outside ASCII, so those are written as numbers. Without the brackets,
 * libselinux would take the first component of the path literally.
 */
function escapeLabelCharacter(character: string): string {
  if ('.+'.includes(character)) return `\\${character}`;
  return Buffer.from(character).toString('hex').replaceAll(/../g, '[\\x$&]');
}

/**
 * Returns the SELinux path pattern for a data directory, its content, and the copies that bootstrap and the agent
 * create next to it.
 */
export function formatLabelPattern(folder: string): string {
  return `${folder.replaceAll(/[^\w/@-]/gu, escapeLabelCharacter)}(\\.cfha-new|\\.cfpgsql-[a-z]+)?(/.*)?`;
}

const requireSemanage = `command -v semanage >/dev/null || { echo 'semanage is missing: install policycoreutils-python-utils' >&2; exit 1; }`;

// restorecon runs as the directory's owner. If restorecon ran as root, the owner could add a symbolic link during the
// run and get any file relabelled. The directory is missing on a standby that has yet to be cloned.
const labelDirectoryProgram = `${typeFunctions}
list_unlabelled_parents "$3" | while IFS= read -r parent; do as_owner "$parent" "$4" restorecon "$parent" </dev/null; done
if [ "$(matchpathcon -n "$3" | cut -d : -f 3)" != "$1" ]; then
  ${requireSemanage}
  semanage fcontext -a -t "$1" "$2" 2>/dev/null || semanage fcontext -m -t "$1" "$2"
fi
[ ! -e "\${3%/*}/PG_VERSION" ] || make_directory "$3" "$4" 700
[ -e "$3" ] || exit 0
as_owner "$3" "$4" restorecon "$3"
as_owner "$3/." "$4" restorecon -R -e "$3/lost+found" "$3"`;

const labelPortProgram = `${requireSemanage}
semanage port -a -t "$1" -p tcp "$2" 2>/dev/null || semanage port -m -t "$1" -p tcp "$2"`;

/** Returns the command that adds a port or a directory to the SELinux policy, and labels the directory's files. */
export function labelArgv(name: string, type: string): Argv {
  return name.startsWith(portPrefix)
    ? ['sh', '-euc', labelPortProgram, 'label-port', type, name.slice(portPrefix.length)]
    : rootScriptArgv(labelDirectoryProgram, ['label', type, formatLabelPattern(name), name, serviceUser]);
}
