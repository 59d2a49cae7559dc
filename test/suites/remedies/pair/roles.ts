// The roles of the two servers, their stream and their storage.
import { dropPackets, perform, type Act } from '../../../harness/outages/fault.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { near } from '../../../harness/outages/pairs/kinds.ts';
import type { Remedies } from '../case.ts';
import { findFault, type PairRemedyCase } from './pair-case.ts';

const pause = 'cfha pause --for 10m --why work --yes';
const stopServer = 'systemctl stop cfha-postgresql';

const thaw: Act = ({ testbed }, node) => dataDiskOf(testbed, node).thaw();
const frozenDisk = { provoke: findFault('disk-frozen').cause, byHand: { words: /repair the disk/, repair: thaw } };

/** ssh still works, so the status sees both primaries. */
const cutLink = dropPackets('link', `ip saddr ${addressOf('db2')} tcp dport 5432`);

export const roles: Remedies<PairRemedyCase> = {
  cases: [
    {
      name: 'roles: the primary of a paused pair was stopped',
      breaks: ['primary_answers', 'sites_managed', 'nodes_in_service', 'servers_answer'],
      provoke: `${pause}; ${stopServer}`,
    },
    {
      name: 'roles: the standby was stopped, and its password file is open to others',
      breaks: ['nodes_in_service'],
      on: 'standby',
      provoke: `${stopServer}; chmod 644 "$home/.cfha/pair.pgpass"`,
    },
    {
      name: 'roles: the standby crashes, and its data let it start no more',
      breaks: ['nodes_in_service'],
      on: 'standby',
      provoke: 'rm -r "$data/pg_notify"; kill -KILL "$(postmaster)"',
      names: /does not run on db2: .*pg_notify/,
    },
    {
      name: 'roles: the standby lacks WAL that the primary has removed',
      breaks: ['standby_streams'],
      on: 'standby',
      provoke: findFault('wal-removed').cause,
    },
    {
      name: 'storage: the disk of the primary hangs',
      breaks: ['primary_storage_works', 'storage_works'],
      ...frozenDisk,
    },
    {
      name: 'roles: a cut link has left two primaries',
      level: 'release',
      kind: { ...near, name: 'no-witnesses', witnesses: [], failover: { failures: 2, interval: 2 } },
      breaks: ['one_primary', 'takeover_automatic'],
      provoke: async (stage, node) => {
        await perform(stage, node, cutLink.cause);
        await perform(stage, node, `nft add rule inet link arriving ip saddr ${addressOf('db2')} tcp sport 5432 drop`);
      },
      byHand: { words: /repair the network to it/, repair: cutLink.repair },
      seconds: 240,
    },
  ],
};
