// Finds the required programs that a host lacks, and the packages that contain them.
import { supportedVersions } from '../../../lib/postgres/versions.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { findPackaging } from '../../../lib/postgres/packagings.ts';
import { needsPolicyRules } from '../../storage/selinux.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { selectServerVersion } from '../../../region/inventory/node-layout.ts';
import { listRequiredPrograms, type Survey } from '../survey.ts';

type DistributionFamily = 'debian' | 'redhat';

/** The package that contains each program or systemd unit, on Debian and on Red Hat. */
const packagesByProgram: Readonly<Record<string, Readonly<Record<DistributionFamily, string>> | undefined>> = {
  pcs: { debian: 'pcs', redhat: 'pcs' },
  'pcsd.service': { debian: 'pcs', redhat: 'pcs' },
  corosync: { debian: 'corosync', redhat: 'corosync' },
  pacemakerd: { debian: 'pacemaker', redhat: 'pacemaker' },
  cibadmin: { debian: 'pacemaker-cli-utils', redhat: 'pacemaker-cli' },
  crm_diff: { debian: 'pacemaker-cli-utils', redhat: 'pacemaker-cli' },
  '/usr/lib/ocf/resource.d/heartbeat/IPaddr2': { debian: 'resource-agents', redhat: 'resource-agents' },
  'corosync-qdevice.service': { debian: 'corosync-qdevice', redhat: 'corosync-qdevice' },
  sbd: { debian: 'sbd', redhat: 'sbd' },
  nft: { debian: 'nftables', redhat: 'nftables' },
  ss: { debian: 'iproute2', redhat: 'iproute' },
  iptables: { debian: 'iptables', redhat: 'iptables' },
  'firewall-cmd': { debian: 'firewalld', redhat: 'firewalld' },
  'mkfs.ext4': { debian: 'e2fsprogs', redhat: 'e2fsprogs' },
  'mkfs.xfs': { debian: 'xfsprogs', redhat: 'xfsprogs' },
  vgcreate: { debian: 'lvm2', redhat: 'lvm2' },
  'mount.nfs': { debian: 'nfs-common', redhat: 'nfs-utils' },
  logrotate: { debian: 'logrotate', redhat: 'logrotate' },
  flock: { debian: 'util-linux', redhat: 'util-linux' },
  runuser: { debian: 'util-linux', redhat: 'util-linux' },
  sha256sum: { debian: 'coreutils', redhat: 'coreutils' },
  install: { debian: 'coreutils', redhat: 'coreutils' },
  chpasswd: { debian: 'passwd', redhat: 'shadow-utils' },
  semanage: { debian: 'policycoreutils-python-utils', redhat: 'policycoreutils-python-utils' },
  'gnutls-cli': { debian: 'gnutls-bin', redhat: 'gnutls-utils' },
  amttool: { debian: 'amtterm', redhat: 'amtterm' },
  sg_persist: { debian: 'sg3-utils', redhat: 'sg3_utils' },
  mpathpersist: { debian: 'multipath-tools', redhat: 'device-mapper-multipath' },
  snmpget: { debian: 'snmp', redhat: 'net-snmp-utils' },
};

/**
 * Returns the package that contains a program. For a fence agent on Red Hat the result is the agent's path, because dnf
 * can install a package by path.
 */
function findPackage(program: string, family: Survey['family']): string {
  if (family === 'other') return program;
  if (program.startsWith('fence_')) return family === 'debian' ? 'fence-agents' : `/usr/sbin/${program}`;
  return getOwn(packagesByProgram, program)?.[family] ?? program;
}

/** Ubuntu 22.04 has split these packages of Debian. */
const ubuntuPackages: ReadonlyMap<string, readonly string[]> = new Map([
  ['resource-agents', ['resource-agents-base']],
  ['fence-agents', ['fence-agents-base', 'fence-agents-extra']],
]);

function listPackages(program: string, { family, system }: Survey): readonly string[] {
  const name = findPackage(program, family);
  const isSplit = Number(/^ubuntu (\d+)/.exec(system)?.[1]) >= 22;
  return (isSplit ? ubuntuPackages.get(name) : undefined) ?? [name];
}

export type MissingSoftware =
  | {
      readonly kind: 'program';
      readonly what: string;
      /** The packages that provide the program. */ readonly from: readonly string[];
    }
  /** PostgreSQL itself is missing. The installation script determines the package name. */
  | { readonly kind: 'server'; readonly what: string };

export const isMissingProgram = (lack: MissingSoftware): lack is Extract<MissingSoftware, { kind: 'program' }> =>
  lack.kind === 'program';

/**
 * Returns the required programs that this host lacks. The result includes PostgreSQL itself if the required version is
 * not installed.
 */
export function findMissingSoftware(spec: RegionSpec, survey: Survey): MissingSoftware[] {
  const { version } = spec.postgres;
  const forLabels = survey.selinux === 'enforcing' && needsPolicyRules(spec) ? ['semanage'] : [];
  const missing = [...listRequiredPrograms(spec), ...forLabels].filter((program) => !survey.programs.includes(program));
  return [
    ...missing.map((what): MissingSoftware => ({ kind: 'program', what, from: listPackages(what, survey) })),
    ...(isPostgresInstalled(spec, survey)
      ? findMissingServerPrograms(spec, survey)
      : [{ kind: 'server', what: `PostgreSQL ${String(version ?? '')}`.trim() } as const]),
  ];
}

function findMissingServerPrograms(spec: RegionSpec, survey: Survey): MissingSoftware[] {
  const version = selectServerVersion(spec, [survey]) ?? 0;
  const programs = survey.servers[version] ?? '';
  const what = survey.absentServerPrograms.filter((path) => path.replace(/\/[^/]+$/, '') === programs);
  const { contrib } = findPackaging(programs, version);
  return what.map((path) => ({ kind: 'program', what: path, from: [path.endsWith('/pg_waldump') ? contrib : path] }));
}

function isPostgresInstalled({ postgres: { version } }: RegionSpec, { servers }: Survey): boolean {
  return version === undefined ? Object.keys(servers).length > 0 : servers[version] !== undefined;
}

/** Returns the packages that contain the missing programs, without duplicates. */
export function listMissingPackages(lacks: readonly MissingSoftware[]): string[] {
  return [...new Set(lacks.filter(isMissingProgram).flatMap(({ from }) => from))];
}

/** Stands for the version of PostgreSQL that the package sources offer by default. */
export const defaultVersionWord = 'default';

/** Returns the shell code that replaces that word in `$version` by what `query` prints. */
const formatDefaultVersion = (query: string): string => `if [ "$version" = ${defaultVersionWord} ]; then
  version=$(${query} | head -n 1)
  if [ "\${version:-0}" -lt ${supportedVersions.from} ] || [ "$version" -gt ${supportedVersions.to} ]; then
    echo "the default version of PostgreSQL in the package sources is \${version:-unknown}. Set postgres.version to one from ${supportedVersions.from} to ${supportedVersions.to}" >&2
    exit 1
  fi
fi`;

// By default Debian's packages start their services and create a PostgreSQL instance. A temporary /usr/sbin/policy-rc.d
// prevents the start, and a line in createcluster.conf prevents the instance. If the installation is killed and leaves
// policy-rc.d behind, that file removes itself the next time it runs. The installation waits up to ten minutes for the
// locks of apt and dpkg. A host that has just booted often holds these locks for its daily updates.
const aptScript = `export DEBIAN_FRONTEND=noninteractive
version=$1; shift
config=/etc/postgresql-common/createcluster.conf
if ! grep -Eqs '^ *create_main_cluster *= *false' "$config"; then
  mkdir -p "\${config%/*}"
  printf '# Written by cfha bootstrap, which creates the instances of a region itself.\\ncreate_main_cluster = false\\n' >>"$config"
fi
policy=/usr/sbin/policy-rc.d; mine='# cfha bootstrap'
if [ ! -e "$policy" ] || grep -qF "$mine" "$policy"; then
  trap 'rm -f "$policy"' EXIT
  printf '#!/bin/sh\\n%s: services are not started while it installs packages\\n' "$mine" >"$policy"
  printf '[ "$(cut -d " " -f 22 /proc/%s/stat 2>/dev/null)" = %s ] || { rm -f "$0"; exit 0; }\\n' "$$" "$(cut -d ' ' -f 22 "/proc/$$/stat")" >>"$policy"
  printf 'case $1 in postgresql*|corosync*|pacemaker*) exit 101 ;; esac\\n' >>"$policy"
  chmod 0755 "$policy"
fi
end=$(($(date +%s) + 600))
run_unlocked() {
  until problem=$(LC_ALL=C "$@" 2>&1); do
    case $problem in *'locked by another process'* | *'Could not get lock'*) [ "$(date +%s)" -lt "$end" ] && sleep 2 && continue ;; esac
    printf '%s\\n' "$problem" >&2
    return 1
  done
}
run_unlocked dpkg --configure -a
run_unlocked apt-get -q update
${formatDefaultVersion("apt-cache depends postgresql | sed -n 's/^ *Depends: postgresql-//p' | grep -x '[0-9]*'")}
[ -z "$version" ] || set -- "postgresql-$version" "$@"
apt-get -q -y --no-install-recommends -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confold install "$@"`;

// Red Hat's packages start no services. The script prefers the PGDG packages, which have the PostgreSQL version in
// their name. Otherwise it takes the distribution's default version, or selects another by its dnf module. Nothing is
// installed if the version is not offered.
const dnfScript = `version=$1; shift
offered() { dnf -y -q repoquery --latest-limit=1 --queryformat '%{version}.' postgresql-server; }
${formatDefaultVersion("offered | grep -o '^[0-9]*'")}
is_offered() { offered | grep -q "^\${version}[.]"; }
if [ -n "$version" ]; then
  if dnf -y -q list --available "postgresql$version-server" >/dev/null 2>&1; then
    set -- "postgresql$version-server" "postgresql$version-contrib" "$@"
  elif is_offered || { dnf -y -q module enable "postgresql:$version" && is_offered; }; then
    set -- postgresql-server postgresql-contrib "$@"
  else
    echo "dnf does not offer PostgreSQL $version. Choose an offered version, or add the repository of PGDG. On EL 8 and 9, 'dnf module list postgresql' has the versions, and PGDG needs that module disabled" >&2
    exit 1
  fi
fi
dnf -y -q --setopt=install_weak_deps=False install "$@" || {
  echo 'Pacemaker, pcs and the fence agents are in the repository HighAvailability: dnf repolist shows whether it is enabled' >&2
  case " $* " in *pve*) echo 'EL 8 and 9 have no package with fence_pve: install that agent by hand' >&2 ;; esac
  case " $* " in *' pgbackrest '*) echo 'pgBackRest is in the repositories of PGDG and EPEL' >&2 ;; esac
  exit 1
}`;

/**
 * The scripts that install packages. Arguments: PostgreSQL's major version (empty to install no server), then the other
 * packages.
 */
export const installScripts = { debian: aptScript, redhat: dnfScript } as const satisfies Record<
  DistributionFamily,
  string
>;
