// A cluster after the ClusterLabs wiki: two addresses in a group, a network for replication, postgres with trust, and
// no fencing.
import { untilHealthy, type Stage } from '../region/stage.ts';
import { addressOf, vipAddress } from '../testbed/layout.ts';
import { archive, asPostgres, prepareByHand, shell, tmpdir } from './by-hand.ts';

export const replicationAddress = '10.77.2.100';

function addReplicationNetwork(node: string): string {
  const command = `ip address replace ${addressOf(node).replace('.0.', '.2.')}/24 dev eth0`;
  return `${command}; mkdir -p /etc/systemd/system/corosync.service.d
    printf '[Service]\\nExecStartPre=${command}\\n' >/etc/systemd/system/corosync.service.d/network.conf; systemctl daemon-reload`;
}

function makeDatabase({ region: { passwords }, paths: { programs, data } }: Stage): string {
  return `${asPostgres(`${programs}/initdb -kN -D ${data} -E UTF8 --locale=C.UTF-8 -A trust >/dev/null`)}
    cat >>${data}/postgresql.conf <<'END'
listen_addresses = '*'
wal_level = hot_standby
archive_mode = on
archive_command = 'cp %p ${archive}/%f'
max_wal_senders = 5
wal_keep_size = 512MB
restart_after_crash = off
max_standby_streaming_delay = -1
hot_standby_feedback = on
END
    printf 'host %s all 10.77.0.0/16 trust\\n' all replication >>${data}/pg_hba.conf
    ${asPostgres(`${programs}/pg_ctl -D ${data} -w -l /dev/null start`)}
    ${asPostgres(`psql -c "create role cloudforms login password '${passwords.cloudforms.secret}'" -c 'create database vmdb_production owner cloudforms'`)}`;
}

/** pcs no longer writes the element `master`, which a cluster keeps from an earlier release. */
function makeCluster({ nodes, paths: { programs, data } }: Stage): string {
  return `${asPostgres(`${programs}/pg_ctl -D ${data} -w stop`)}
    echo by-hand | pcs host auth -u hacluster ${nodes.join(' ')}
    pcs cluster setup dc1 ${nodes.join(' ')} totem token=8000 --start --enable --wait=120
    cd /root; pcs cluster cib cib; cp cib before; p() { pcs -f cib "$@"; }
    p property set no-quorum-policy=ignore stonith-enabled=false load-threshold=10000% --force
    p resource defaults update resource-stickiness=INFINITY migration-threshold=1
    vip='ocf:heartbeat:IPaddr2 nic=eth0 cidr_netmask=24' monitor='op monitor timeout=60s on-fail=restart'
    p resource create vip-master $vip ip=${vipAddress} $monitor interval=10s op stop timeout=60s on-fail=block
    p resource create vip-rep $vip ip=${replicationAddress} meta migration-threshold=0 \
      op start timeout=60s on-fail=stop $monitor interval=10s op stop timeout=60s on-fail=ignore
    p resource group add master-group vip-master vip-rep
    p resource create postgresql ocf:heartbeat:pgsql pgctl=${programs}/pg_ctl pgdata=${data}/ tmpdir=${tmpdir} rep_mode=sync \
      node_list='${nodes.join(' ')}' restore_command='cp ${archive}/%f %p' primary_conninfo_opt=keepalives_idle=60 \
      master_ip=${replicationAddress} restart_on_promote=true $monitor interval=4s $monitor interval=3s role=Promoted \
      op demote timeout=60s on-fail=stop op stop timeout=60s on-fail=block
    p resource promotable postgresql msPostgresql meta master-max=1 master-node-max=1 clone-max=2 clone-node-max=1 notify=true
    p constraint colocation add master-group with Promoted msPostgresql INFINITY
    p constraint order promote msPostgresql then start master-group symmetrical=false score=INFINITY
    p constraint order demote msPostgresql then stop master-group symmetrical=false score=0
    sed -i -E 's,(</?)clone,\\1master,; s,<nvpair [^>]*name="promotable"[^>]*>,,; s,"Promoted","Master",' cib
    pcs cluster cib-push cib diff-against=before`;
}

export async function buildAfterWiki(stage: Stage): Promise<void> {
  const [first, second] = stage.nodes;
  const { programs, data } = stage.paths;
  await stage.testbed.load('bare');
  await Promise.all(
    stage.nodes.map((node) => shell(stage, node, `${prepareByHand(stage)}\n${addReplicationNetwork(node)}`)),
  );
  await shell(stage, first, makeDatabase(stage));
  await shell(stage, second, asPostgres(`${programs}/pg_basebackup -N -h ${first} -D ${data} -c fast`));
  await shell(stage, first, makeCluster(stage));
  await untilHealthy(stage, 240);
}
