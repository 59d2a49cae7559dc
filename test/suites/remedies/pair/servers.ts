// The conditions of the servers for which a pair has other remedies than a region, or measures in another way.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { configFile } from '../../../../sites/config/site-name.ts';
import { perform, removeFile, type Act } from '../../../harness/outages/fault.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import type { Remedies } from '../case.ts';
import { forgottenTransaction } from '../cases/servers.ts';
import type { PairRemedyCase } from './pair-case.ts';

/** Signs the server's certificate again, with this many days to last. */
const signCertificate =
  (days: number): Act =>
  async (stage, node) => {
    const authority = ['ca.crt', 'ca.key'].map((name) =>
      readFileSync(join(stage.region.folder, 'global.pair-tls', name), 'utf8'),
    );
    await perform(
      stage,
      node,
      `file=$home/.cfha/server.pem; cat >/run/ca.pem <<'END'\n${authority.join('')}\nEND
      pair=$(openssl pkey -in "$file"; openssl x509 -in "$file" -x509toreq -key "$file" -copy_extensions copy |
        openssl x509 -req -copy_extensions copy -CA /run/ca.pem -set_serial 1 -days ${days})
      echo "$pair" >"$file"; rm /run/ca.pem; reload`,
    );
  };

/** Without `database.ca`, the sites check each other in clear text. */
async function stopVerifying(stage: Stage): Promise<void> {
  for (const script of [`sed -i 's/^hostssl/host/' "$data/pg_hba.conf"; reload`, `sed -i '/^ *ca: /d' ${configFile}`])
    for (const node of stage.nodes) await perform(stage, node, script);
}

/** The application's database is the newest one. */
const relationMap = '"$data/base/$(ls "$data/base" | sort -n | tail -1)/pg_filenode.map"';

export const servers: Remedies<PairRemedyCase> = {
  cases: [
    forgottenTransaction,
    {
      name: 'disk: a file fills the data disk of the primary',
      breaks: ['tables_can_grow', 'disks_usable'],
      provoke: ({ testbed }, node) => dataDiskOf(testbed, node).fill(24),
      names: /\/var\/lib\/postgresql\/ballast has \d+/,
    },
    {
      name: 'servers: the replay is paused',
      level: 'release',
      breaks: ['replay_in_time'],
      on: 'standby',
      provoke: "sql 'select pg_wal_replay_pause()'",
    },
    {
      name: 'servers: a signal has stopped the replay',
      breaks: ['replay_in_time'],
      on: 'standby',
      provoke: 'kill -STOP "$(child startup)"',
    },
    {
      name: 'servers: the password for replication was changed by hand',
      breaks: ['replication_admitted'],
      provoke: `sql "alter role replicator password 'another'"; kill "$(child walsender)"`,
    },
    {
      name: 'servers: a setting waits for a restart',
      breaks: ['settings_applied'],
      on: 'all',
      provoke: `sql 'alter system set max_files_per_process = 900'; reload`,
    },
    {
      name: 'servers: a database of the primary is damaged',
      breaks: ['databases_open'],
      provoke: removeFile(relationMap).cause,
    },
    {
      name: 'certificates: that of the primary has expired',
      breaks: ['certificate_valid'],
      provoke: signCertificate(-1),
    },
    {
      name: 'certificates: a job has replaced the key of the standby',
      breaks: ['standbys_fit'],
      on: 'standby',
      provoke: 'openssl ecparam -genkey -name prime256v1 -noout >"$home/.cfha/server.pem"; reload',
      names: /server\.pem/,
    },
    {
      name: 'certificates: that of the standby ends soon',
      breaks: ['standbys_can_return'],
      on: 'standby',
      provoke: signCertificate(3),
    },
    {
      name: 'certificates: one that the sites do not verify ends soon',
      breaks: ['certificate_lasts'],
      prepare: stopVerifying,
      provoke: signCertificate(3),
      byHand: { words: /new certificate/, repair: signCertificate(900) },
    },
  ],
};
