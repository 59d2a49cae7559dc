// Changes of the recorded CIB, each of which plants one fault.

/** Another PostgreSQL resource in the same cluster, with the same tmpdir. */
const twin =
  '<primitive id="other" class="ocf" provider="heartbeat" type="pgsql"><instance_attributes id="o"><nvpair id="o1" name="pgdata" value="/other"/><nvpair id="o2" name="rep_mode" value="async"/><nvpair id="o3" name="tmpdir" value="/var/lib/postgresql/tmp"/></instance_attributes></primitive>';

/** A replacement in the recorded CIB, by the wish that it violates. */
export const inCib: Readonly<Record<string, readonly [from: string | RegExp, to: string]>> = {
  fencing_enabled: ['name="stonith-enabled" value="true"', 'name="stonith-enabled" value="false"'],
  fencing_every_node: ['db1:dc1-db1-vm;db2:dc1-db2-vm', 'db1:dc1-db1-vm'],
  fencing_distinct: ['db2:dc1-db2-vm', 'db2:dc1-db1-vm'],
  fencing_options: ['name="username" value="cfha"', 'name="pcmk_reboot_action" value="status"'],
  fencing_monitored: ['<op name="monitor" interval="60s"', '<op name="monitor" interval="0s"'],
  fencing_secret: ['name="password_script" value="/etc/cfha/fencing-password"', 'name="password" value="secret"'],
  fencing_race: ['name="priority-fencing-delay" value="5s"', 'name="priority-fencing-delay" value="0"'],
  fencing_timeout: ['name="stonith-enabled" value="true"', 'name="stonith-timeout" value="10s"'],
  fencing_attempts: ['name="stonith-max-attempts" value="INFINITY"', 'name="stonith-max-attempts" value="10"'],
  fencing_action: ['name="stonith-enabled" value="true"', 'name="stonith-action" value="off"'],
  fencing_device: [/(fencing_monitor_60000" operation="monitor".*?)rc-code="0"/, '$1rc-code="1"'],
  quorum_policy: ['name="stonith-enabled" value="true"', 'name="no-quorum-policy" value="ignore"'],
  quorum_now: ['have-quorum="1"', 'have-quorum="0"'],
  clone_promotable: ['name="promotable" value="true"', 'name="promotable" value="false"'],
  clone_notify: ['name="notify" value="true"', 'name="notify" value="false"'],
  clone_one_primary: ['name="promoted-max" value="1"', 'name="promoted-max" value="2"'],
  clone_everywhere: ['name="clone-max" value="2"', 'name="clone-max" value="1"'],
  operation_timeouts: ['interval="3s" timeout="60s"', 'interval="3s" timeout="1s"'],
  operation_monitors: ['name="monitor" interval="3s"', 'name="monitor" interval="4s"'],
  operation_stop: [
    'name="stop" interval="0s" timeout="60s"',
    'name="stop" interval="0s" timeout="60s" on-fail="block"',
  ],
  parameters_valid: ['name="pgport" value="5432"', 'name="pgport" value="many"'],
  parameters_replication: ['name="rep_mode" value="async"', 'name="rep_mode" value="none"'],
  parameters_nodes: ['name="node_list" value="db1 db2"', 'name="node_list" value="db1"'],
  parameters_secret: ['value="passfile=/var', 'value="password=secret passfile=/var'],
  restart_on_promote: ['name="restart_on_promote" value="false"', 'name="restart_on_promote" value="yes"'],
  stickiness: ['name="resource-stickiness" value="100"', 'name="resource-stickiness" value="0"'],
  vip_resource: ['name="ip" value="10.77.0.100"', 'name="ip" value="10.77.0.101"'],
  vip_monitored: ['<op name="monitor" interval="10s"', '<op name="meta-data" interval="10s"'],
  vip_restarts: ['name="resource-stickiness"', 'name="migration-threshold"'],
  vip_colocation: ['with-rsc-role="Promoted"', 'with-rsc-role="Unpromoted"'],
  vip_after_promote: ['first-action="promote"', 'first-action="start"'],
  vip_after_demote: ['first-action="demote"', 'first-action="stop"'],
  constraints_left_over: [
    '<constraints>',
    '<constraints><rsc_location id="cli-ban-postgresql-clone-on-db2" rsc="postgresql-clone" node="db2" score="-INFINITY"/>',
  ],
  constraints_preference: [
    '<constraints>',
    '<constraints><rsc_location id="mine" rsc="postgresql-clone" node="db1" score="200"/>',
  ],
  maintenance: ['name="stonith-enabled" value="true"', 'name="maintenance-mode" value="true"'],
  nodes_online: ['uname="db2" in_ccm="true"', 'uname="db2" in_ccm="false"'],
  primary: ['name="postgresql-status" value="PRI"', 'name="postgresql-status" value="HS:alone"'],
  timeline_records: [
    'name="postgresql-status" value="PRI"/>',
    'name="postgresql-status" value="PRI"/><nvpair id="stale" name="postgresql-timeline" value="0000000A-1"/>',
  ],
  standbys_stream: ['STREAMING|ASYNC', 'DISCONNECT'],
  failures: ['name="master-postgresql" value="100"', 'name="fail-count-postgresql#monitor_4000" value="1"'],
  vip_place: [/(pgvip_start_0" operation="start".*?)rc-code="0"[^]*?(<\/lrm_resource>)/, '$1rc-code="7"/>$2'],
  directories_own: ['</resources>', `${twin}</resources>`],
  words_left_over: ['name="master-postgresql" value="100"', 'name="postgresql-accept-loss" value="all"'],
};
