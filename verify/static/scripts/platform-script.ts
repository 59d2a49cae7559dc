// The scripts that collect facts of the operating system: libraries, collations, tablespaces, systemd's services and
// automatic updates.
import { automaticUpdatesScript } from '../../../bootstrap/look/automatic-updates.ts';

export const platformScript = `
echo "library glibc $(getconf GNU_LIBC_VERSION 2>/dev/null | cut -d ' ' -f 2)"
echo "library ICU $(timeout 10 ldd "$bindir/postgres" 2>/dev/null | sed -n 's/.*libicuuc\\.so\\.\\([0-9.]*\\) .*/\\1/p' | head -n 1)"
[ ! -e "/run/log/journal/$(cat /etc/machine-id)/system.journal" ] || echo 'journal volatile'
if systemctl --quiet is-active systemd-networkd; then
  timeout 10 networkctl status --all --no-pager --full 2>/dev/null | sed -n 's|^ *Network File: /.*/||p' | sort -u | while IFS= read -r name; do
    keeps=$(systemd-analyze cat-config "systemd/network/$name" | tr -d ' ' | sed -n 's/^KeepConfiguration=//p' | tail -n 1)
    echo "networkd \${keeps:-no} $name"
  done
fi
${automaticUpdatesScript}`;

/**
 * Selects the collations of a database whose recorded version differs from the version in this node's libraries.
 * Collations that no object uses are left out. The second SELECT checks the database's default collation. That SELECT
 * fails before PostgreSQL 15, and its error is ignored.
 */
export const collationQuery = `SELECT json_agg(one) FROM (
  SELECT json_build_object('database', current_database(), 'collation', quote_ident(nspname) || '.' || quote_ident(collname),
    'recorded', collversion, 'actual', pg_collation_actual_version(c.oid)) AS one
  FROM pg_collation c JOIN pg_namespace n ON n.oid = collnamespace
  WHERE collversion IS DISTINCT FROM pg_collation_actual_version(c.oid) AND collversion IS NOT NULL
    AND EXISTS (SELECT FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND refobjid = c.oid)
  LIMIT 20) s;
SELECT json_agg(json_build_object('database', datname, 'recorded', datcollversion, 'actual', pg_database_collation_actual_version(oid)))
  FROM pg_database WHERE datname = current_database() AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid) AND datcollversion IS NOT NULL;
`;

/**
 * Runs `collationQuery` in each database, because every database has its own catalogue of collations. The database's
 * name is passed in PGDATABASE, because libpq could parse a name given with -d as a connection string.
 */
export const collationScript = `
  postgres timeout 10 env "$options" PGCLIENTENCODING=SQL_ASCII "$bindir/psql" -XAtq \${socket:+-h "$socket"} -p "$port" -d postgres -c 'SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1 LIMIT 50' 2>/dev/null |
    while IFS= read -r database; do
      printf '%s' "$collations" | feed_user "$user" env "$options" PGDATABASE="$database" timeout 5 "$bindir/psql" -XAtq \${socket:+-h "$socket"} -p "$port" -f - 2>/dev/null |
        while IFS= read -r line; do [ -n "$line" ] && echo "collation $(printf '%s' "$line" | base64 -w0)"; done
    done
`;

/**
 * Prints the state of each tablespace directory on this node. The state `ours` means that a link in pg_tblspc refers to
 * the directory.
 */
export const tablespaceStateScript = `
printf '%s\\n' "$directories" | while IFS= read -r directory; do
  if [ ! -d "$directory" ]; then state=missing
  elif [ "$(stat -c %U "$directory")" != "$user" ]; then state="owned by $(stat -c %U "$directory")"
  elif [ -z "$(ls -A "$directory")" ]; then state=empty
  else
    state=foreign
    for link in "$pgdata"/pg_tblspc/*; do [ "$(readlink -f "$link")" = "$(readlink -f "$directory")" ] && state=ours; done
  fi
  echo "tablespace $(printf '%s' "$directory" | base64 -w0) $state"
done
echo end
`;
