// Redmine and Zabbix before the move, with their databases in Debian's cluster 15/main. Built once.
import { hash } from 'node:crypto';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Say } from '../../../harness/region/stage.ts';
import { whileLocked } from '../../../harness/testbed/host/lock.ts';
import { cacheRoot } from '../../../harness/testbed/layout.ts';
import { withHost } from './host.ts';
import { ensurePackages } from './packages.ts';

export const [oldAddress, applicationsAddress] = ['10.77.0.50', '10.77.0.60'];
export const redmineKey = 'a'.repeat(40);
export const zabbixItem = 990_001;

/** The passwords of the roles, as the page has them. */
export const passwords = {
  postgres: 'POSTGRES_PASSWORD',
  redmine: 'REDMINE_PASSWORD',
  zabbix: 'ZABBIX_PASSWORD',
  cfha: 'POOLER_PASSWORD',
} as const;

export const asUser = (user: string): string => `setpriv --reuid=${user} --regid=${user} --init-groups`;
export const bundleExec = `${asUser('www-data')} env -C /usr/share/redmine RAILS_ENV=production REDMINE_INSTANCE=default REDMINE_LANG=en SCHEMA=/dev/null bundle exec`;

const createServer = `
echo '127.0.0.1 localhost' >/etc/hosts
: >/etc/resolv.conf
localedef -i en_US -f UTF-8 en_US.UTF-8
pg_createcluster --locale en_US.UTF-8 -o 'listen_addresses=*' --start 15 main
echo 'host all all ${applicationsAddress}/32 scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
sudo -u postgres psql -qv ON_ERROR_STOP=1 <<END
ALTER ROLE postgres PASSWORD '${passwords.postgres}';
CREATE ROLE redmine LOGIN PASSWORD '${passwords.redmine}';
CREATE ROLE zabbix LOGIN PASSWORD '${passwords.zabbix}';
CREATE DATABASE redmine OWNER redmine;
CREATE DATABASE zabbix OWNER zabbix;
END`;

// 10084 is the host "Zabbix server". Type 2 is a trapper item, and value type 3 an unsigned number.
const installZabbix = `
install -d -o zabbix -g zabbix /run/zabbix /var/log/zabbix-server
mkdir -p /etc/zabbix/zabbix_server.conf.d
printf '%s\\n' DBHost=${oldAddress} DBPassword=${passwords.zabbix} >/etc/zabbix/zabbix_server.conf.d/database.conf
zcat /usr/share/zabbix-server-pgsql/{schema,images,data}.sql.gz | sudo -u zabbix psql -qv ON_ERROR_STOP=1
sudo -u zabbix psql -qv ON_ERROR_STOP=1 <<END
INSERT INTO items (itemid, hostid, type, value_type, name, key_) VALUES (${zabbixItem}, 10084, 2, 3, 'Count', 'count');
INSERT INTO item_rtdata (itemid) VALUES (${zabbixItem});
END`;

const installRedmine = `
echo 'production: { adapter: postgresql, host: 127.0.0.1, database: redmine, username: redmine, password: ${passwords.redmine} }' >/etc/redmine/default/database.yml
install -d -o www-data -g www-data /var/lib/redmine/default/public/plugin_assets /var/log/redmine/default /var/cache/redmine/default/tmp
echo "gem 'puma'" >/usr/share/redmine/Gemfile.local
env -C /usr/share/redmine bundle install --local --quiet
${bundleExec} rake db:migrate
${bundleExec} ruby bin/rails runner "
  Redmine::DefaultData::Loader.load('en')
  Setting.rest_api_enabled = 1
  Setting.notified_events = []
  User.update_all(must_change_passwd: false)
  Token.create!(user: User.find_by!(login: 'admin'), action: 'api').update_column(:value, '${redmineKey}')
  Project.create!(name: 'Move', identifier: 'move')"
sed -i s/127.0.0.1/${oldAddress}/ /etc/redmine/default/database.yml`;

const scripts = [createServer, installZabbix, installRedmine, 'pg_ctlcluster 15 main stop'];

/** Returns the layers of a host that has both applications and their server. */
export async function ensureInstallation(say: Say): Promise<readonly string[]> {
  const packages = await ensurePackages(say);
  const layer = join(cacheRoot, `applications-${hash('sha256', [packages, ...scripts].join()).slice(0, 12)}`);
  await whileLocked(join(cacheRoot, 'applications.lock'), async () => {
    if (existsSync(layer)) return;
    say('creating the databases of Redmine and Zabbix: 1 to 3 minutes, once');
    const unfinished = `${layer}.unfinished`;
    rmSync(unfinished, { recursive: true, force: true });
    await withHost([packages], unfinished, async ({ shell }) => {
      for (const script of scripts) await shell(script);
    });
    renameSync(join(unfinished, 'changes'), layer);
    rmSync(unfinished, { recursive: true });
  });
  return [layer, packages];
}
