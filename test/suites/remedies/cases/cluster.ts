// Faults of the cluster: its nodes, its roles, its quorum and its records.
import { logins } from '../../../harness/outages/faults/logins.ts';
import { storage } from '../../../harness/outages/faults/storage.ts';
import { findFault, repairByHand, waitFor } from '../faults.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

const pause = 'cfha pause --for 30m --why test --yes';
const stopServer = 'runuser -u postgres -- "$bin/pg_ctl" stop -m fast -D "$data"';
const frozenDisk = findFault(storage, 'disk-frozen');

const ofManagement: readonly RegionRemedyCase[] = [
  {
    name: 'the region and a node are left in maintenance mode',
    level: 'release',
    breaks: ['region_managed', 'nodes_managed'],
    on: 'standby',
    provoke: 'pcs node maintenance "$node"; pcs property set maintenance-mode=true',
    names: /db\d is in maintenance/,
  },
  {
    name: 'a move and a killed command leave a ban, an attribute and a record behind',
    breaks: ['no_constraints_left', 'no_attributes_left', 'timeline_records', 'resources_placeable'],
    on: 'standby',
    provoke: `crm_resource --ban --resource postgresql-clone --node "$node" --promoted
      crm_resource --ban --resource pgvip --node "$node"
      attrd_updater --name cfha-site-switchover --update yes
      crm_attribute --node "$node" --name postgresql-timeline --update 00000063-1`,
    names: /cli-ban-postgresql-clone/,
  },
  {
    name: 'PostgreSQL is disabled',
    breaks: ['primary_ready', 'one_primary', 'nodes_in_service'],
    provoke: 'pcs resource disable postgresql-clone --wait=80',
    names: /the resource is disabled/,
  },
  {
    name: 'the primary is stopped during a pause',
    breaks: ['primary_answers'],
    provoke: `${pause}; ${stopServer}`,
  },
  {
    name: 'the synchronous standby is stopped during a pause',
    breaks: ['commits_acknowledged', 'test_commit_succeeds'],
    on: 'standby',
    provoke: `${pause}; ${stopServer}`,
  },
  {
    name: 'the only standby of a strict region is left in standby mode',
    breaks: ['commits_acknowledged'],
    on: 'standby',
    provoke: `pcs node standby "$node" --wait=40; pcs resource update postgresql go_alone=never`,
    names: /commits wait for a second copy/,
    ends: 'otherwise',
  },
  {
    name: 'the standby is promoted by hand during a pause',
    breaks: ['no_manual_promotion'],
    on: 'standby',
    provoke: `${pause}; runuser -u postgres -- "$bin/pg_ctl" promote -D "$data"`,
    names: /the server on db\d runs as a primary/,
    ends: 'otherwise',
  },
  {
    name: 'the record of a failed start outlives a change of the parameters',
    breaks: ['no_restart_loop'],
    on: 'standby',
    provoke: `count='fail-count-postgresql#start_0'
      chmod 777 "$data"; kill -QUIT "$(postmaster)"
      ${waitFor('attrd_updater --query --name "$count" 2>/dev/null | grep -q INFINITY')}
      chmod 700 "$data"
      for one in $(cibadmin --query | grep -o 'name="fail-count-postgresql#[^"]*' | cut -c7-); do
        attrd_updater --delete --name "$one"
      done
      pcs resource update postgresql monitor_sql='select 2'`,
    ends: 'otherwise',
  },
];

const ofNodes: readonly RegionRemedyCase[] = [
  {
    name: 'the primary loses its power',
    level: 'release',
    breaks: ['roles_settled'],
    provoke: ({ testbed }, node) => testbed.power('off', node),
    names: /fenced/,
  },
  {
    name: 'only one node is started after both were stopped',
    breaks: ['quorum_present'],
    provoke: async (stage, node) => {
      await stage.must(node, ['pcs', 'cluster', 'stop', stage.otherThan(node), '--force']);
      await stage.must(node, ['sh', '-ec', 'pcs cluster stop --force; pcs cluster start']);
    },
  },
  {
    name: 'Corosync has lost two_node',
    breaks: ['quorum_survives'],
    on: 'all',
    provoke: `sed -i 's/two_node: 1/two_node: 0/' /etc/corosync/corosync.conf; corosync-cfgtool -R`,
    byHand: { words: /two_node/, repair: `sed -i 's/two_node: 0/two_node: 1/' /etc/corosync/corosync.conf` },
  },
  {
    name: 'the agent of the standby needs a password',
    breaks: ['agents_log_in'],
    on: 'standby',
    provoke: findFault(logins, 'local-password').cause,
    names: /pg_hba\.conf/,
  },
  {
    name: 'Pacemaker could not write its CIB once',
    breaks: ['cib_saved'],
    on: 'standby',
    provoke: `chmod u-w /var/lib/pacemaker/cib; crm_attribute --name last-lrm-refresh --update "$(date +%s)"
      ${waitFor(`grep -qi 'disabling.*writes' /var/log/pacemaker/pacemaker.log`)}
      chmod u+w /var/lib/pacemaker/cib`,
  },
  {
    name: 'the disk of the standby hangs',
    breaks: ['storage_works'],
    from: 'on-data-disks',
    on: 'standby',
    ...repairByHand(frozenDisk, /repair the disk/),
  },
  {
    name: 'the disk of the primary hangs',
    breaks: ['primary_storage_works'],
    from: 'on-data-disks',
    provoke: frozenDisk.cause,
    names: /the storage of db\d hangs/,
    ends: 'otherwise',
  },
];

export const clusterRemedies: Remedies<RegionRemedyCase> = { cases: [...ofManagement, ...ofNodes] };
