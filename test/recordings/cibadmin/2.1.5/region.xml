<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="9" num_updates="2" admin_epoch="0" cib-last-written="Tue Nov 24 19:25:08 2026" update-origin="db1" update-client="crm_attribute" update-user="root" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="dc1"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-max-attempts" name="stonith-max-attempts" value="INFINITY"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="10000%"/>
        <nvpair id="cib-bootstrap-options-priority-fencing-del" name="priority-fencing-delay" value="5s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="db1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-postgresql-data-status" name="postgresql-data-status" value="LATEST"/>
          <nvpair id="nodes-1-cfha-fenced-by-fencing" name="cfha-fenced-by-fencing" value="proved 1796000000 b0f14193c2e2"/>
        </instance_attributes>
      </node>
      <node id="2" uname="db2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-postgresql-data-status" name="postgresql-data-status" value="STREAMING|ASYNC"/>
          <nvpair id="nodes-2-cfha-fenced-by-fencing" name="cfha-fenced-by-fencing" value="proved 1796000000 1eb5ede10e6d"/>
        </instance_attributes>
      </node>
    </nodes>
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
          <nvpair id="pgvip-instance_attributes-iflabel" name="iflabel" value="pgvip"/>
          <nvpair id="pgvip-instance_attributes-ip" name="ip" value="10.77.0.100"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="10s" timeout="20s" id="pgvip-monitor-interval-10s"/>
          <op name="start" interval="0s" timeout="20s" id="pgvip-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="pgvip-stop-interval-0s"/>
        </operations>
      </primitive>
      <clone id="postgresql-clone">
        <primitive id="postgresql" class="ocf" type="cfpgsql" provider="custom">
          <instance_attributes id="postgresql-instance_attributes">
            <nvpair id="postgresql-instance_attributes-check_wal_receiver" name="check_wal_receiver" value="false"/>
            <nvpair id="postgresql-instance_attributes-config" name="config" value="/var/lib/postgresql/15/main/postgresql.conf"/>
            <nvpair id="postgresql-instance_attributes-demote_to" name="demote_to" value="standby"/>
            <nvpair id="postgresql-instance_attributes-rejoin" name="rejoin" value="rewind"/>
            <nvpair id="postgresql-instance_attributes-election" name="election" value="published"/>
            <nvpair id="postgresql-instance_attributes-master_ip" name="master_ip" value="10.77.0.100"/>
            <nvpair id="postgresql-instance_attributes-node_list" name="node_list" value="db1 db2"/>
            <nvpair id="postgresql-instance_attributes-password_auth" name="password_auth" value="scram-sha-256"/>
            <nvpair id="postgresql-instance_attributes-pgctl" name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
            <nvpair id="postgresql-instance_attributes-pgdata" name="pgdata" value="/var/lib/postgresql/15/main"/>
            <nvpair id="postgresql-instance_attributes-pgport" name="pgport" value="5432"/>
            <nvpair id="postgresql-instance_attributes-primary_conninfo_opt" name="primary_conninfo_opt" value="passfile=/var/lib/postgresql/.cfha/replication.pgpass connect_timeout=10 keepalives_idle=10 keepalives_interval=3 keepalives_count=3"/>
            <nvpair id="postgresql-instance_attributes-psql" name="psql" value="/usr/lib/postgresql/15/bin/psql"/>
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
            <op name="methods" interval="0s" timeout="5s" id="postgresql-methods-interval-0s"/>
            <op name="monitor" interval="4s" timeout="60s" on-fail="restart" id="postgresql-monitor-interval-4s"/>
            <op name="monitor" interval="3s" timeout="60s" on-fail="restart" role="Promoted" id="postgresql-monitor-interval-3s"/>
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
      <rsc_colocation rsc="pgvip" with-rsc="postgresql-clone" score="INFINITY" rsc-role="Started" with-rsc-role="Promoted" id="colocation-pgvip-postgresql-clone-INFINITY"/>
      <rsc_order first="postgresql-clone" then="pgvip" kind="Mandatory" first-action="promote" then-action="start" symmetrical="false" id="order-postgresql-clone-pgvip-Mandatory"/>
      <rsc_order first="postgresql-clone" then="pgvip" kind="Optional" first-action="demote" then-action="stop" symmetrical="false" id="order-postgresql-clone-pgvip-Optional"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="db1" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-1-postgresql-status" name="postgresql-status" value="PRI"/>
          <nvpair id="status-1-master-postgresql" name="master-postgresql" value="1000"/>
          <nvpair id="status-1-postgresql-master-baseline" name="postgresql-master-baseline" value="00000000040000A0"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fencing" type="fence_vmware_soap" class="stonith">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;7:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1795548285" exec-time="257" queue-time="0" op-digest="76e47a117a2134eac267769117ad8279" op-secure-params="  password passwd  " op-secure-digest="76e47a117a2134eac267769117ad8279"/>
            <lrm_rsc_op id="fencing_monitor_60000" operation_key="fencing_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;8:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="7" rc-code="0" op-status="0" interval="60000" last-rc-change="1795548285" exec-time="259" queue-time="0" op-digest="17dbf609600ebb7503ed8c3a069ea488" op-secure-params="  password passwd  " op-secure-digest="17dbf609600ebb7503ed8c3a069ea488"/>
          </lrm_resource>
          <lrm_resource id="pgvip" type="IPaddr2" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="pgvip_last_0" operation_key="pgvip_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:8:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;5:8:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="24" rc-code="0" op-status="0" interval="0" last-rc-change="1795548305" exec-time="53" queue-time="0" op-digest="111a4bcdc41f817d53be86b84246e2c6"/>
            <lrm_rsc_op id="pgvip_monitor_10000" operation_key="pgvip_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="6:8:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;6:8:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="25" rc-code="0" op-status="0" interval="10000" last-rc-change="1795548305" exec-time="28" queue-time="1" op-digest="19453b3f2146f1bd07b2d8deca88ef0f"/>
          </lrm_resource>
          <lrm_resource id="postgresql" type="cfpgsql" class="ocf" provider="custom">
            <lrm_rsc_op id="postgresql_last_0" operation_key="postgresql_promote_0" operation="promote" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="10:7:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;10:7:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1795548304" exec-time="305" queue-time="0" op-digest="5e6ae963dbc67e61df7e3f4ec3d65cc6"/>
            <lrm_rsc_op id="postgresql_monitor_3000" operation_key="postgresql_monitor_3000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:8:8:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:8;11:8:8:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db1" call-id="26" rc-code="8" op-status="0" interval="3000" last-rc-change="1795548305" exec-time="127" queue-time="0" op-digest="2007ad8aca44bf5e646e171f2217676c"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="db2" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-2-postgresql-status" name="postgresql-status" value="HS:async"/>
          <nvpair id="status-2-master-postgresql" name="master-postgresql" value="100"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fencing" type="fence_vmware_soap" class="stonith">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="4:1:7:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:7;4:1:7:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db2" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1795548285" exec-time="6" queue-time="0" op-digest="76e47a117a2134eac267769117ad8279" op-secure-params="  password passwd  " op-secure-digest="76e47a117a2134eac267769117ad8279"/>
          </lrm_resource>
          <lrm_resource id="pgvip" type="IPaddr2" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="pgvip_last_0" operation_key="pgvip_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:1:7:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:7;5:1:7:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db2" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1795548286" exec-time="46" queue-time="0" op-digest="111a4bcdc41f817d53be86b84246e2c6"/>
          </lrm_resource>
          <lrm_resource id="postgresql" type="cfpgsql" class="ocf" provider="custom">
            <lrm_rsc_op id="postgresql_last_0" operation_key="postgresql_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;9:1:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db2" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1795548286" exec-time="459" queue-time="0" op-digest="5e6ae963dbc67e61df7e3f4ec3d65cc6"/>
            <lrm_rsc_op id="postgresql_monitor_4000" operation_key="postgresql_monitor_4000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:4:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" transition-magic="0:0;9:4:0:83e4c6a3-889f-4a3d-8490-ff515f5d35ad" exit-reason="" on_node="db2" call-id="18" rc-code="0" op-status="0" interval="4000" last-rc-change="1795548288" exec-time="197" queue-time="0" op-digest="2007ad8aca44bf5e646e171f2217676c"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
