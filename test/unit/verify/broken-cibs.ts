// Changes of the recorded CIB, each of which breaks one check.

/** Another PostgreSQL resource in the same cluster, with the same tmpdir. */
const twin =
  '<primitive id="other" class="ocf" provider="heartbeat" type="pgsql"><instance_attributes id="o"><nvpair id="o1" name="pgdata" value="/other"/><nvpair id="o2" name="rep_mode" value="async"/><nvpair id="o3" name="tmpdir" value="/var/lib/postgresql/tmp"/></instance_attributes></primitive>';

/** A replacement in the recorded CIB that breaks the check. */
export const inCib: Readonly<Record<string, readonly [from: string | RegExp, to: string]>> = {
  FENCING_ENABLED: ['name="stonith-enabled" value="true"', 'name="stonith-enabled" value="false"'],
  FENCING_EVERY_NODE: ['db1:dc1-db1-vm;db2:dc1-db2-vm', 'db1:dc1-db1-vm'],
  FENCING_DISTINCT: ['db2:dc1-db2-vm', 'db2:dc1-db1-vm'],
  FENCING_OPTIONS: ['name="username" value="cfha"', 'name="pcmk_reboot_action" value="status"'],
  FENCING_MONITORED: ['<op name="monitor" interval="60s"', '<op name="monitor" interval="0s"'],
  FENCING_SECRET: ['name="password_script" value="/etc/cfha/fencing-password"', 'name="password" value="secret"'],
  FENCING_RACE: ['name="priority-fencing-delay" value="5s"', 'name="priority-fencing-delay" value="0"'],
  FENCING_TIMEOUT: ['name="stonith-enabled" value="true"', 'name="stonith-timeout" value="10s"'],
  FENCING_ATTEMPTS: ['name="stonith-max-attempts" value="INFINITY"', 'name="stonith-max-attempts" value="10"'],
  FENCING_ACTION: ['name="stonith-enabled" value="true"', 'name="stonith-action" value="off"'],
  FENCING_DEVICE: [/(fencing_monitor_60000" operation="monitor".*?)rc-code="0"/, '$1rc-code="1"'],
  QUORUM_POLICY: ['name="stonith-enabled" value="true"', 'name="no-quorum-policy" value="ignore"'],
  QUORUM_NOW: ['have-quorum="1"', 'have-quorum="0"'],
  CLONE_PROMOTABLE: ['name="promotable" value="true"', 'name="promotable" value="false"'],
  CLONE_NOTIFY: ['name="notify" value="true"', 'name="notify" value="false"'],
  CLONE_ONE_PRIMARY: ['name="promoted-max" value="1"', 'name="promoted-max" value="2"'],
  CLONE_EVERYWHERE: ['name="clone-max" value="2"', 'name="clone-max" value="1"'],
  OPERATION_TIMEOUTS: ['interval="3s" timeout="60s"', 'interval="3s" timeout="1s"'],
  OPERATION_MONITORS: ['name="monitor" interval="3s"', 'name="monitor" interval="4s"'],
  OPERATION_STOP: [
    'name="stop" interval="0s" timeout="60s"',
    'name="stop" interval="0s" timeout="60s" on-fail="block"',
  ],
  PARAMETERS_VALID: ['name="pgport" value="5432"', 'name="pgport" value="many"'],
  PARAMETERS_REPLICATION: ['name="rep_mode" value="async"', 'name="rep_mode" value="none"'],
  PARAMETERS_NODES: ['name="node_list" value="db1 db2"', 'name="node_list" value="db1"'],
  PARAMETERS_SECRET: ['value="passfile=/var', 'value="password=secret passfile=/var'],
  RESTART_ON_PROMOTE: ['name="restart_on_promote" value="false"', 'name="restart_on_promote" value="yes"'],
  STICKINESS: ['name="resource-stickiness" value="100"', 'name="resource-stickiness" value="0"'],
  VIP_RESOURCE: ['name="ip" value="10.77.0.100"', 'name="ip" value="10.77.0.101"'],
  VIP_MONITORED: ['<op name="monitor" interval="10s"', '<op name="meta-data" interval="10s"'],
  VIP_RESTARTS: ['name="resource-stickiness"', 'name="migration-threshold"'],
  VIP_COLOCATION: ['with-rsc-role="Promoted"', 'with-rsc-role="Unpromoted"'],
  VIP_AFTER_PROMOTE: ['first-action="promote"', 'first-action="start"'],
  VIP_AFTER_DEMOTE: ['first-action="demote"', 'first-action="stop"'],
  CONSTRAINTS_LEFT_OVER: [
    '<constraints>',
    '<constraints><rsc_location id="cli-ban-postgresql-clone-on-db2" rsc="postgresql-clone" node="db2" score="-INFINITY"/>',
  ],
  CONSTRAINTS_PREFERENCE: [
    '<constraints>',
    '<constraints><rsc_location id="mine" rsc="postgresql-clone" node="db1" score="200"/>',
  ],
  MAINTENANCE: ['name="stonith-enabled" value="true"', 'name="maintenance-mode" value="true"'],
  NODES_ONLINE: ['uname="db2" in_ccm="true"', 'uname="db2" in_ccm="false"'],
  PRIMARY: ['name="postgresql-status" value="PRI"', 'name="postgresql-status" value="HS:alone"'],
  TIMELINE_RECORDS: [
    'name="postgresql-status" value="PRI"/>',
    'name="postgresql-status" value="PRI"/><nvpair id="stale" name="postgresql-timeline" value="0000000A-1"/>',
  ],
  STANDBYS_STREAM: ['STREAMING|ASYNC', 'DISCONNECT'],
  FAILURES: ['name="master-postgresql" value="100"', 'name="fail-count-postgresql#monitor_4000" value="1"'],
  VIP_PLACE: [/(pgvip_start_0" operation="start".*?)rc-code="0"[^]*?(<\/lrm_resource>)/, '$1rc-code="7"/>$2'],
  DIRECTORIES_OWN: ['</resources>', `${twin}</resources>`],
  WORDS_LEFT_OVER: ['name="master-postgresql" value="100"', 'name="postgresql-accept-loss" value="all"'],
};
