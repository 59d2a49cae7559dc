<cib crm_feature_set="3.6.1" validate-with="pacemaker-3.5" epoch="10" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-max-attempts" name="stonith-max-attempts" value="INFINITY"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="10000%"/>
        <nvpair id="cib-bootstrap-options-priority-fencing-delay" name="priority-fencing-delay" value="5s"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_vmware_soap">
        <instance_attributes id="fencing-instance_attributes">
          <nvpair id="fencing-instance_attributes-ip" name="ip" value="10.77.0.1"/>
          <nvpair id="fencing-instance_attributes-password_script" name="password_script" value="/etc/cfha/fencing-password"/>
          <nvpair id="fencing-instance_attributes-pcmk_host_map" name="pcmk_host_map" value="db1:dc1-db1-vm;db2:dc1-db2-vm"/>
          <nvpair id="fencing-instance_attributes-ssl_insecure" name="ssl_insecure" value="1"/>
          <nvpair id="fencing-instance_attributes-username" name="username" value="cfha"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="60s" timeout="60s" id="fencing-monitor-interval-60s"/>
        </operations>
      </primitive>
      <primitive id="pgvip" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="pgvip-instance_attributes">
          <nvpair id="pgvip-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="pgvip-instance_attributes-ip" name="ip" value="10.77.0.100"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="10s" timeout="20s" id="pgvip-monitor-interval-10s"/>
          <op name="start" timeout="20s" interval="0s" id="pgvip-start-interval-0s"/>
          <op name="stop" timeout="20s" interval="0s" id="pgvip-stop-interval-0s"/>
        </operations>
      </primitive>
      <clone id="postgresql-clone">
        <primitive id="postgresql" class="ocf" type="cfpgsql" provider="custom">
          <instance_attributes id="postgresql-instance_attributes">
            <nvpair id="postgresql-instance_attributes-check_wal_receiver" name="check_wal_receiver" value="false"/>
            <nvpair id="postgresql-instance_attributes-config" name="config" value="/var/lib/postgresql/15/main/postgresql.conf"/>
            <nvpair id="postgresql-instance_attributes-demote_to" name="demote_to" value="standby"/>
            <nvpair id="postgresql-instance_attributes-election" name="election" value="published"/>
            <nvpair id="postgresql-instance_attributes-master_ip" name="master_ip" value="10.77.0.100"/>
            <nvpair id="postgresql-instance_attributes-node_list" name="node_list" value="db1 db2"/>
            <nvpair id="postgresql-instance_attributes-password_auth" name="password_auth" value="scram-sha-256"/>
            <nvpair id="postgresql-instance_attributes-pgctl" name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
            <nvpair id="postgresql-instance_attributes-pgdata" name="pgdata" value="/var/lib/postgresql/15/main"/>
            <nvpair id="postgresql-instance_attributes-pgport" name="pgport" value="5432"/>
            <nvpair id="postgresql-instance_attributes-primary_conninfo_opt" name="primary_conninfo_opt" value="passfile=/var/lib/postgresql/.cfha/replication.pgpass connect_timeout=10 keepalives_idle=10 keepalives_interval=3 keepalives_count=3"/>
            <nvpair id="postgresql-instance_attributes-psql" name="psql" value="/usr/lib/postgresql/15/bin/psql"/>
            <nvpair id="postgresql-instance_attributes-rejoin" name="rejoin" value="rewind"/>
            <nvpair id="postgresql-instance_attributes-rep_mode" name="rep_mode" value="async"/>
            <nvpair id="postgresql-instance_attributes-repuser" name="repuser" value="replicator"/>
            <nvpair id="postgresql-instance_attributes-restart_on_promote" name="restart_on_promote" value="false"/>
            <nvpair id="postgresql-instance_attributes-tmpdir" name="tmpdir" value="/var/lib/postgresql/tmp"/>
          </instance_attributes>
          <meta_attributes id="postgresql-meta_attributes">
            <nvpair id="postgresql-meta_attributes-failure-timeout" name="failure-timeout" value="60s"/>
            <nvpair id="postgresql-meta_attributes-migration-threshold" name="migration-threshold" value="1"/>
            <nvpair id="postgresql-meta_attributes-priority" name="priority" value="10"/>
          </meta_attributes>
          <operations>
            <op name="demote" interval="0s" timeout="60s" on-fail="restart" id="postgresql-demote-interval-0s"/>
            <op name="methods" timeout="5s" interval="0s" id="postgresql-methods-interval-0s"/>
            <op name="monitor" interval="4s" timeout="60s" on-fail="restart" id="postgresql-monitor-interval-4s"/>
            <op name="monitor" interval="3s" timeout="60s" on-fail="restart" role="Master" id="postgresql-monitor-interval-3s"/>
            <op name="notify" interval="0s" timeout="60s" id="postgresql-notify-interval-0s"/>
            <op name="promote" interval="0s" timeout="60s" on-fail="restart" id="postgresql-promote-interval-0s"/>
            <op name="start" interval="0s" timeout="60s" on-fail="restart" id="postgresql-start-interval-0s"/>
            <op name="stop" interval="0s" timeout="60s" id="postgresql-stop-interval-0s"/>
          </operations>
        </primitive>
        <meta_attributes id="postgresql-clone-meta_attributes">
          <nvpair id="postgresql-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
          <nvpair id="postgresql-clone-meta_attributes-clone-node-max" name="clone-node-max" value="1"/>
          <nvpair id="postgresql-clone-meta_attributes-notify" name="notify" value="true"/>
          <nvpair id="postgresql-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="postgresql-clone-meta_attributes-promoted-max" name="promoted-max" value="1"/>
          <nvpair id="postgresql-clone-meta_attributes-promoted-node-max" name="promoted-node-max" value="1"/>
        </meta_attributes>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation rsc="pgvip" with-rsc="postgresql-clone" score="INFINITY" rsc-role="Started" with-rsc-role="Master" id="colocation-pgvip-postgresql-clone-INFINITY"/>
      <rsc_order first="postgresql-clone" then="pgvip" kind="Mandatory" first-action="promote" then-action="start" symmetrical="false" id="order-postgresql-clone-pgvip-Mandatory"/>
      <rsc_order first="postgresql-clone" then="pgvip" kind="Optional" first-action="demote" then-action="stop" symmetrical="false" id="order-postgresql-clone-pgvip-Optional"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
