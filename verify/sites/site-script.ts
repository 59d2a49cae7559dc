// The scripts that read the facts and the state of a site. The scripts change nothing.
import type { SiteName } from '../../sites/config/site-name.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import { ownStatusVariable } from '../../sites/paths.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { archiveStallSql } from '../../lib/postgres/server/archiver.ts';

const archiverQuery = `SELECT archived_count || ' ' || ((last_failed_time IS NULL OR coalesce(last_archived_time > last_failed_time, false))
 AND ${archiveStallSql} IS NULL)
 FROM pg_stat_archiver`;

/** Returns the script that prints a site's facts. Each line is `key value`, and the last line is `end`. */
export function createSiteScript({ postgres, database, archive }: PairSpec, site: SiteName): string {
  const { programs, data, service, user, port } = postgres;
  const psql = `server env ${quoted(formatPgOptionsAssignment())} ${quoted(`${programs}/psql`)} -XAtq -p ${String(port)} -d postgres -c ${quoted(archiverQuery)}`;
  return `${ownerShellFunctions}server() { as_user ${quoted(user)} timeout 100 "$@"; }
cd /
echo "cfha $(cfha --version)"
echo "server $(server ${quoted(`${programs}/postgres`)} --version)"
echo "system $(server ${quoted(`${programs}/pg_controldata`)} -D ${quoted(data)} 2>/dev/null | sed -n 's/^Database system identifier: *//p')"
echo "watch $(systemctl is-active cfha-global-watch.service) $(systemctl is-enabled cfha-global-watch.service 2>/dev/null)"
echo "cron $(test -e /etc/cron.d/cfha-global && echo yes)"
echo "boot $(systemctl is-enabled ${quoted(`${service}.service`)} 2>/dev/null)"
echo "passfile $(server stat -c '%a %U' ${quoted(database.passfile)} 2>/dev/null)"
echo "archived $(${psql} 2>/dev/null)"
echo "readable $(${archive === undefined ? 'true' : `server test -r ${quoted(site === 'first' ? archive.write : archive.read)} && echo yes`})"
echo "bytes $(server du -sxk ${quoted(data)} 2>/dev/null | cut -f 1) $(df -k --output=avail ${quoted(data.slice(0, data.lastIndexOf('/')) || '/')} | awk 'NR == 2 { print $1 }')"
echo "status $(${ownStatusVariable}=1 cfha global status --json 2>/dev/null | base64 -w0)"
echo end
`;
}

/**
 * Prints what must be the same before and after the drills: running services, nftables tables, cfha's state files. The
 * unit that prunes the WAL archive and its state files are left out. A timer or a rejoin can start that unit at any
 * time, so its state may change without a fault.
 */
export const siteInventoryScript = `systemctl list-units --no-legend --plain --state=active 'cfha-global*' 'postgresql*' | awk '{ print "unit", $1 }' | grep -v cfha-global-prune
nft list tables 2>/dev/null
ls /var/lib/cfha 2>/dev/null | sed '/^global-archive[.]/d; /^changes$/d; s/^/state /'
`;
