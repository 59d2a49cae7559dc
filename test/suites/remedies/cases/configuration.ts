// Changes of Pacemaker's configuration by hand.
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

export const configurationRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    {
      name: 'constraints, operations and the quorum policy are edited',
      breaks: [
        'vip_colocation',
        'vip_after_promote',
        'operation_timeouts',
        'operation_monitors',
        'operation_stop',
        'quorum_policy',
      ],
      provoke: `cibadmin --delete --xpath '//rsc_colocation[@rsc="pgvip"]'
        cibadmin --delete --xpath '//rsc_order[@first-action="promote"]'
        pcs property set no-quorum-policy=ignore
        pcs resource update postgresql op stop interval=0s timeout=60s on-fail=block op promote interval=0s timeout=2s \\
          op monitor interval=4s timeout=60s enabled=false`,
    },
    {
      name: 'the resource is ruined during a maintenance',
      breaks: [
        'clone_promotable',
        'clone_notify',
        'clone_one_primary',
        'parameters_valid',
        'parameters_replication',
        'parameters_nodes',
      ],
      provoke: `pcs property set maintenance-mode=true; crm_resource --wait
        pcs resource meta postgresql-clone promotable=false notify=false promoted-max=2
        pcs resource update postgresql rep_mode=none node_list="$node" xlog_check_count=many --force`,
      names: /xlog_check_count is "many"/,
      seconds: 300,
      ends: 'otherwise',
    },
    {
      name: 'the virtual IP is deleted',
      level: 'release',
      breaks: ['vip_resource', 'address_on_primary'],
      provoke: 'pcs resource delete pgvip',
      ends: 'otherwise',
    },
    {
      name: 'the primary is tied to a resource that cannot move',
      breaks: ['scheduler_fails_over'],
      provoke: `pcs cluster cib /run/tied.xml; edit() { pcs -f /run/tied.xml "$@"; }
        edit resource create licence ocf:pacemaker:Dummy
        edit constraint location licence rule score=-INFINITY '#uname' ne "$node"
        pcs cluster cib-push /run/tied.xml --config --wait=60
        pcs constraint colocation add Promoted postgresql-clone with licence id=needs-licence`,
      names: /needs-licence/,
      tidy: 'pcs resource delete licence',
    },
    {
      name: 'a second resource has the directories of the first',
      breaks: ['directories_own'],
      statusArguments: ['postgresql'],
      provoke: `read_parameter() { crm_resource --resource postgresql --get-parameter "$1"; }
        pcs resource create twin ocf:custom:cfpgsql --disabled --force \\
          pgdata=/srv/twin pgport=5433 rep_mode=async tmpdir="$(read_parameter tmpdir)"`,
      names: /postgresql and twin share tmpdir|twin and postgresql share tmpdir/,
      byHand: { words: /directories of its own/, repair: 'pcs resource update twin tmpdir=/srv/twin-tmp --force' },
      ends: 'otherwise',
    },
    {
      name: 'the only standby is declared a reader',
      breaks: ['successor_exists'],
      on: 'standby',
      provoke: 'pcs resource meta postgresql cfha-readers="$node"',
      names: /the region has no standby/,
    },
  ],
};
