// The root filesystem with Debian 12's Redmine, Zabbix, PgBouncer and PostgreSQL, built once.
import type { Say } from '../../../harness/region/stage.ts';
import { ensureRootfs } from '../../../harness/testbed/disks/rootfs.ts';

const packages = 'redmine redmine-pgsql puma zabbix-server-pgsql pgbouncer postgresql locales procps sudo tzdata';

// The databases are created afterwards, with a locale that does not exist yet.
const answers = `
set -eu
mkdir -p "$1/etc/postgresql-common"
echo 'create_main_cluster = false' >"$1/etc/postgresql-common/createcluster.conf"
echo 'redmine redmine/instances/default/dbconfig-install boolean false' | chroot "$1" debconf-set-selections
`;

export const ensurePackages = (say: Say): Promise<string> =>
  ensureRootfs('bookworm', say, (suite) => [
    '--mode=root',
    '--variant=minbase',
    '--format=directory',
    '--aptopt=Apt::Install-Recommends "false"',
    ...['man', 'doc', 'locale', 'info'].map((folder) => `--dpkgopt=path-exclude=/usr/share/${folder}/*`),
    '--dpkgopt=force-confold',
    '--dpkgopt=force-unsafe-io',
    `--include=${packages.replaceAll(' ', ',')}`,
    `--essential-hook=${answers}`,
    suite,
  ]);
