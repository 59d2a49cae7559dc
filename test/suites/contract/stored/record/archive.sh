#!/bin/sh
# archive.sh BINDIR: fills /mnt/node/archive with the executable /mnt/cfha.
set -eu
bindir=$1
cd /mnt/node
as_postgres() { runuser -u postgres -- env -i PATH="$bindir:/usr/bin:/bin" PGHOST=/mnt/node "$@"; }
sql() { as_postgres psql -XAtq -v ON_ERROR_STOP=1 -c "$1"; }

hostname db1
as_postgres initdb -kN --no-locale -E UTF8 -A trust --wal-segsize=1 data >/dev/null
cat >data/postgresql.conf <<'SETTINGS'
listen_addresses = ''
unix_socket_directories = '/mnt/node'
archive_mode = on
archive_command = '/mnt/cfha wal archive %p %f --directory /mnt/node/archive --compression zstd'
SETTINGS
as_postgres /mnt/cfha wal init --directory /mnt/node/archive --data /mnt/node/data
as_postgres pg_ctl start -s -D /mnt/node/data -l log
sql 'create table rows as select generate_series(1, 100) as n'

/mnt/cfha backup take --settings /mnt/node/jobs.json

sql 'insert into rows select generate_series(101, 200)'
last=$(sql 'select pg_walfile_name(pg_switch_wal())')
until [ "$(sql "select last_archived_wal >= '$last' from pg_stat_archiver")" = t ]; do sleep 0.2; done
as_postgres pg_ctl stop -s -m immediate -D /mnt/node/data
rm -r data log
