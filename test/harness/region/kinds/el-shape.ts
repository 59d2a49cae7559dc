// Gives a node the shape of EL: its release files, its user postgres, bash as sh, gawk, a running firewalld, a journal
// in memory, and a dnf repository with PostgreSQL in AppStream's or PGDG's paths.
// The programs are Debian's. The paths are written here again on purpose: they must not come from the table that is
// tested.
import { dirname } from 'node:path';
import { installPackages } from '../../suite/debian-packages.ts';
import { postgresVersions, type Suite } from '../../testbed/disks/rootfs.ts';
import { nodeFiles } from '../../testbed/layout.ts';
import { must } from '../../testbed/processes.ts';
import type { Stage } from '../stage.ts';
import { offered } from './bare-servers.ts';

/** `suite`: the Debian release with the same generation of Pacemaker and pcs. */
type Release = Readonly<{ major: number; minor: number; glibc: string; suite: Suite }>;

export type Shape = Readonly<{
  name: string;
  release: Release;
  /** The major version of PostgreSQL. */
  version: number;
  prefix: string;
  programs: string;
  data: string;
  service: string;
}>;

const el9: Release = { major: 9, minor: 6, glibc: '2.34', suite: 'bookworm' };

const defineAppStream = (release: Release): Shape => ({
  name: `EL ${release.major}, AppStream`,
  release,
  version: postgresVersions[release.suite],
  prefix: 'postgresql',
  programs: '/usr/bin',
  data: '/var/lib/pgsql/data',
  service: 'postgresql',
});

export const shapes = {
  el8: defineAppStream({ major: 8, minor: 10, glibc: '2.28', suite: 'bullseye' }),
  el9: defineAppStream(el9),
  el9Pgdg: {
    name: 'EL 9, PGDG',
    release: el9,
    version: 15,
    prefix: 'postgresql15',
    programs: '/usr/pgsql-15/bin',
    data: '/var/lib/pgsql/15/data',
    service: 'postgresql-15',
  },
  el10: defineAppStream({ major: 10, minor: 0, glibc: '2.39', suite: 'trixie' }),
} as const satisfies Record<string, Shape>;

const formatSpec = ({ prefix, programs, service, version, release }: Shape): string => `%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w1.gzdio
Name: ${prefix}-server
Version: ${version}
Release: 1
Summary: PostgreSQL
License: PostgreSQL
AutoReqProv: no
%description
%package -n ${prefix}-contrib
Summary: PostgreSQL's other programs
AutoReqProv: no
%description -n ${prefix}-contrib
%package -n system-libraries
Summary: Stands for the libraries and the shell of the node
Provides: glibc = ${release.glibc}, libstdc++ = 8.5.0, /bin/sh
%description -n system-libraries
%install
mkdir -p %{buildroot}${programs} %{buildroot}/usr/lib/systemd/system
cp %{sources_folder}/* %{buildroot}${programs}
printf '[Service]\\nUser=postgres\\nExecStart=${programs}/postgres\\n[Install]\\nWantedBy=multi-user.target\\n' >%{buildroot}/usr/lib/systemd/system/${service}.service
%files
${programs}/*
%exclude ${programs}/pg_waldump
/usr/lib/systemd/system/*
%files -n ${prefix}-contrib
${programs}/pg_waldump
%files -n system-libraries
`;

const buildRepository = `work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; cat >"$work/spec"
rpmbuild -bb --quiet --define "_topdir $work" --define "_rpmdir $1/srv/rpms" --define "sources_folder $1/usr/lib/postgresql/$2/bin" "$work/spec"
createrepo_c --quiet "$1/srv/rpms"`;

const reshape = `export DEBIAN_FRONTEND=noninteractive; version=$2; major=$3; release=$3.$4
apt-get -qq update; apt-get -qq -y --no-install-recommends install dnf rpm gawk firewalld >/dev/null
ln -sf bash /bin/sh; update-alternatives --quiet --set awk /usr/bin/gawk
rm -r /var/log/journal; systemctl restart systemd-journald; systemctl enable --quiet --now firewalld
# PostgreSQL looks for its libraries beside the directory of its programs.
mkdir -p "$1/lib"; ln -s /usr/lib/postgresql/$version/lib/* "$1/lib"
rm -r /usr/lib/postgresql/$version/bin /etc/postgresql-common /etc/debian_version /etc/os-release
rm -f /usr/lib/systemd/system/postgresql* /etc/init.d/postgresql /usr/bin/pg_*
find /usr/bin -lname '*pg_wrapper' -delete
echo "Red Hat Enterprise Linux release $release" >/etc/redhat-release
printf 'ID=rhel\\nVERSION_ID=%s\\nPLATFORM_ID=platform:el%s\\n' "$release" "$major" >/etc/os-release
userdel --remove postgres 2>/dev/null; groupadd --non-unique --gid 26 postgres
useradd --uid 26 --gid postgres --home-dir /var/lib/pgsql postgres; install -d -o postgres -g postgres -m 700 /var/lib/pgsql
chown 26:26 /run/postgresql; rm -rf /var/lib/postgresql /var/log/postgresql
echo 'd /run/postgresql 0755 postgres postgres' >/usr/lib/tmpfiles.d/postgresql-common.conf
mkdir -p /etc/yum.repos.d /etc/dnf/vars; echo "$major" >/etc/dnf/vars/releasever
printf '[local]\\nname=local\\nbaseurl=file:///srv/rpms\\ngpgcheck=0\\n' >/etc/yum.repos.d/local.repo
useradd --create-home anna; cp -r /root/.ssh /home/anna; chown -R anna: /home/anna; usermod --password '*' anna
echo 'anna ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/anna
echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/00-root.conf; systemctl daemon-reload; systemctl reload ssh`;

/** Afterwards the node has no programs of PostgreSQL, and only `anna` can log in. */
export async function reshapeNode(stage: Stage, node: string, shape: Shape): Promise<void> {
  installPackages({ rpm: '/usr/bin/rpmbuild', 'createrepo-c': '/usr/bin/createrepo_c' });
  const { root } = nodeFiles(stage.testbed.layout, node);
  await must('sh', ['-euc', buildRepository, 'repository', root, String(shape.version)], { input: formatSpec(shape) });
  await offered(stage, node, ['dnf', 'rpm', 'gawk', 'firewalld']);
  const values = [dirname(shape.programs), shape.version, shape.release.major, shape.release.minor].map(String);
  await stage.must(node, ['sh', '-euc', reshape, 'reshape', ...values], { timeoutMs: 600_000 });
}
