// Every problem that `cfha status` can report, by its code, with its meaning and remedy. The output of `cfha status` adds the affected node
// or resource, and the exact command.

/** `text`: the problem. `remedy`: what to do, in Markdown. */
export type ProblemText = readonly [text: string, remedy: string];

export const statusProblems = {
  CHANGE_UNDER_WAY: [
    'Pacemaker is handling a failure or a request: a failover, a promotion or a restart is not finished',
    'Follow `cfha status`: it names the current step, and a remedy once that step is overdue.',
  ],
  NETWORK_LOSSY: [
    'a link of Corosync keeps losing packets, so a failover may take minutes',
    'Check the cables, interfaces and switches between the named nodes, and their load.',
  ],
  QUORUM_LOST: [
    'this node is in a partition of the cluster without quorum, so Pacemaker promotes and starts nothing',
    'Start the other nodes, or repair the network between them. See [Only one node returns](troubleshoot/operations.md#only-one-node-returns).',
  ],
  PROMOTED_BY_HAND: [
    'a server runs as a primary that Pacemaker has not promoted; Pacemaker stops it when the region leaves maintenance mode',
    'Save what was written on that server, stop it, then run `cfha resume`.',
  ],
  MAINTENANCE: [
    'the region is paused or in maintenance mode, so Pacemaker does not react to failures',
    'End the pause: `cfha resume`, or the command that `cfha status` prints.',
  ],
  PRIMARY_MISSING: [
    'no node is promoted, so clients cannot write',
    'Follow `cfha status`: wait for the election, or choose a node with `cfha failover`.',
  ],
  PRIMARIES_SEVERAL: [
    'Pacemaker reports more than one node as promoted',
    'Run `cfha explain` on each promoted node. Pacemaker demotes all but one.',
  ],
  PRIMARY_FAILED: [
    'the last operation on the primary has failed, although Pacemaker still reports the node as promoted',
    'Wait for the failover. If no failover starts, repair the cause in the exit reason.',
  ],
  PRIMARY_NOT_READY: [
    'the promoted node has not marked its server as the primary in its node attributes yet',
    'Wait for its next monitor. If this lasts, run `cfha explain` on that node.',
  ],
  PRIMARY_READ_ONLY: [
    'the primary refuses writes, because `default_transaction_read_only` is on',
    "Remove the setting from its file, and reload. `select sourcefile from pg_settings where name = 'default_transaction_read_only'` names the file.",
  ],
  COMMITS_WAIT: [
    'commits wait for a synchronous standby that does not acknowledge them',
    'Bring that standby back, or wait until the primary continues without it. The primary continues only when that standby can no longer be promoted, for example after fencing.',
  ],
  COMMIT_FAILS: [
    'a test commit on the primary has failed, or has waited for more than five seconds',
    'Read the error or the wait event in the message. A wait event that begins with `WAL` means the disk of `pg_wal`.',
  ],
  CONNECTIONS_FULL: [
    'the primary refuses new clients, because all connections are in use',
    'Close connections of the application, or raise `max_connections`. `pg_stat_activity` lists the connections.',
  ],
  WRITE_UNTESTED: [
    'it is unknown whether clients can write, because this node could not make a test commit',
    'Run `cfha status` on the primary. A standby needs the login of the replication user in the database `postgres`. See [The test commit](concepts/storage.md#the-test-commit).',
  ],
  STORAGE_STALLED: [
    'a write to the data directory, `pg_wal` or a tablespace of the node does not complete',
    'Repair the disk or the file server. A standby with working storage replaces such a primary. See [Storage that hangs](concepts/storage.md).',
  ],
  VIP_ELSEWHERE: [
    'the virtual IP of the clients is not on the node of the primary',
    'Read the last failure of the IP resource: `crm_mon -1f`. Then `cfha cleanup`.',
  ],
  SERVER_SILENT: [
    'PostgreSQL or the whole node does not answer on its port, although Pacemaker reports the server as running',
    'Check the node and its firewall. If Pacemaker starts no recovery, run `cfha explain` on that node.',
  ],
  NODE_OFFLINE: [
    'the node is not in the cluster, so a failover to it is impossible',
    'Power the node on, or run `pcs cluster start NODE`.',
  ],
  NODE_IN_STANDBY: ['the node is in standby and runs no resources', 'Run `cfha unstandby NODE`.'],
  NODE_REJOINING: ['the node is being rewound or cloned', 'Wait. `cfha status` shows the progress.'],
  FORMER_PRIMARY_LOCKED: [
    'the node was the primary, and the agent cannot prove that the current primary has all its WAL',
    'Run `cfha unlock NODE`, which shows the WAL that would be lost. See [A former primary does not start](troubleshoot/operations.md#a-former-primary-does-not-start).',
  ],
  SERVER_FAILED: [
    'PostgreSQL has failed on the node, and Pacemaker does not run it there now',
    'Repair the cause in the exit reason, then run `cfha cleanup NODE`.',
  ],
  SERVER_STOPPED: [
    'PostgreSQL does not run on the node, because the configuration of the cluster prevents it',
    'Run the command that `cfha status` prints.',
  ],
  AGENT_LOCKED_OUT: [
    'the server runs, but gives the agent no session: such a standby is not promoted, and such a primary admits no standby',
    'Run the command that `cfha status` prints. See [The agent cannot log in](troubleshoot/operations.md#the-agent-cannot-log-in).',
  ],
  STANDBY_HINDERED: [
    'the standby runs but cannot be promoted: its replay is paused, or a configured setting overrides the agent’s value',
    'Run the command that `cfha status` prints.',
  ],
  REPLAY_SLOW: [
    'at its measured rate, the standby needs more than 30 s to replay its WAL, and a failover would take that long',
    'Reduce the writes, or give that standby faster storage. See [A long recovery](concepts/long-recovery.md#a-standby-with-a-backlog).',
  ],
  STANDBY_DISCONNECTED: [
    'the standby does not stream from the primary, so a failover would lose data',
    'Run `cfha explain` on that node.',
  ],
  DATA_DAMAGED: [
    '`cfha scan` has found a damaged page, index or WAL file on the node; a failover would serve the damage to clients',
    'Run `cfha scan` on the primary. If that finds nothing, run `cfha rejoin NODE --clone`, then `cfha scan` on the node. See [Damage](operate/maintenance.md#damage-on-a-standby).',
  ],
  FENCING_OFF: [
    'fencing is disabled: a failover risks two primaries',
    'Run `pcs property set stonith-enabled=true`. If the cluster has `fencing-enabled`, set that property instead.',
  ],
  FENCE_DEVICE_MISSING: [
    'the cluster has no fence device',
    'Create a fence device with `pcs stonith create`, or with `cfha apply`.',
  ],
  FENCE_DEVICE_FAILED: [
    'a fence device does not answer, so a lost node cannot be fenced and nothing is promoted',
    'Find the cause in pacemaker.log and repair it, then run `pcs stonith cleanup DEVICE`.',
  ],
  FENCE_DEVICE_UNUSABLE: [
    'no other node can fence a node: its device is disabled, is banned from the other nodes, or does not know the node',
    'Run the command that `cfha status` prints, or `cfha apply REGION.yaml`.',
  ],
  FENCE_PROOF_FAILED: [
    'a node’s test of fencing has failed: a fence device does not report a running node as on, or too slowly for Pacemaker’s timeout',
    'Correct the device, its password, the name of the machine or the network. Then repeat the test with the command that `cfha status` prints. A slow device needs a longer `pcmk_reboot_timeout`; a slow IPMI board may only need the option `cipher`.',
  ],
  FENCE_DRILL_FAILED: [
    'in the last drill `fence`, a fence device with its present options has not switched the right node off and on',
    'Correct the address of the board, the name of the machine, the outlets or the rights of the account. Then run `cfha verify REGION.yaml --only fence`.',
  ],
  FENCING_FAILED: [
    'the last fencing of a node has failed; while that node is lost, the cluster promotes nothing',
    'If the node is lost, make sure that it is off, then run `cfha confirm-off NODE`. Repair the device, then run `pcs stonith history cleanup NODE`. See [The fence device is down](troubleshoot/lost-host.md).',
  ],
  CERTIFICATE_EXPIRES: [
    'the TLS certificate of the server, or its CA, expires within 30 days; after expiry, standbys cannot verify the server',
    'Renew the certificate: `cfha certificates REGION.yaml --renew`, then `cfha apply REGION.yaml`.',
  ],
  SLOTS_UNLIMITED: [
    'replication slots retain WAL without a limit, so an absent standby can fill the disk of the primary',
    'Set `max_slot_wal_keep_size` on each node.',
  ],
  SLOTS_UNUSED: [
    'logical slots of a former primary retain WAL on a standby',
    "Drop them if no client reads them: `select pg_drop_replication_slot('NAME')`.",
  ],
  CLONE_IMPOSSIBLE: [
    'the node cannot be cloned, although the parameter `rejoin` allows it',
    'Move the data into a subdirectory of the mount point, with `pg_wal` inside it, so that the agent can rename the data directory. Or set `rejoin=rewind`.',
  ],
  DISK_FULL: [
    'a disk that PostgreSQL or the cluster needs has no free space or no free inodes',
    'Free space or enlarge the disk; never delete files in `pg_wal`. If PostgreSQL has failed, run `cfha cleanup NODE`.',
  ],
  DISK_READ_ONLY: [
    'a file system that PostgreSQL or the cluster needs is read-only',
    'Read `dmesg` on that node. Repair the file system, and mount it again.',
  ],
  SOFTWARE_MISSING: [
    'a standby lacks a library, an extension, a locale, a text-search file or a program that it needs as the primary',
    'Install on that node what `cfha status` names.',
  ],
  COLLATIONS_DIFFER: [
    'a standby sorts text with another version of glibc or ICU than the primary, so its indexes may miss rows',
    'Install the same version on all nodes. If the version of the primary changes, rebuild the indexes on text.',
  ],
  SETTINGS_UNFIT: [
    'with its settings or its pg_hba.conf, a standby would not start again, or would not serve the clients of the primary',
    'Correct what `cfha status` names, and reload the server.',
  ],
  PROMOTION_BLOCKED: [
    'Pacemaker would not promote a standby, or could not start the virtual IP there',
    'Run the command that `cfha status` prints.',
  ],
  CONFIGURATION_UNSAFE: [
    'a critical check of the cluster’s configuration fails, so a failover may go wrong',
    'Run the command that `cfha status` prints. `cfha explain` with the named check has the reason.',
  ],
  QUORUM_FRAGILE: [
    'the quorum device gives no vote, or the loss of one node would end the quorum and stop PostgreSQL',
    'Start `corosync-qnetd` on the quorum host, and open its port 5403. `corosync-quorumtool -s` shows the votes.',
  ],
  VIP_DUPLICATED: [
    'a second node has the virtual IP, so clients may reach a standby',
    'The watcher removes that copy. Otherwise run the `ip address del` that `cfha status` prints.',
  ],
  DATABASE_UNUSABLE: [
    'every login to a database fails on the node, as after the loss of a file',
    'On the primary: switch over to a standby whose copy opens. On a standby: run `cfha rejoin NODE --clone`.',
  ],
  APPLICATION_LOCKED_OUT: [
    'a role of the application cannot log in or write: because of its password, a limit, a privilege, a setting or `pg_hba.conf`',
    'Run the statement that `cfha status` prints. If that login is retired, drop the role, or restart the watcher of the primary.',
  ],
  REPLICATION_REFUSED: [
    'a new replication login fails, so no standby could reconnect or follow a new primary',
    'Run the statement that `cfha status` prints, or `cfha apply REGION.yaml`.',
  ],
  NOT_MEASURED: [
    'a node has not measured something that a failover needs, so it is unknown whether a failover works',
    'Follow `cfha status`. A node [without the watcher](concepts/readiness.md#without-the-watcher) needs `cfha watcher --install`; one with an older cfha needs an upgrade.',
  ],
  LEFTOVER_IN_CIB: [
    'Pacemaker keeps the record of a failed start, or the attribute of a killed command, which would act later',
    'For a record, run `cfha cleanup NODE`. For an attribute, make sure that its command has ended, then run the command that `cfha status` prints.',
  ],
  CONSTRAINTS_LEFT: [
    'location constraints keep PostgreSQL or its promotion away from a node',
    'Run `pcs constraint delete ID`.',
  ],
} as const satisfies Readonly<Record<string, ProblemText>>;

/** The code in `not_writable` that means "unknown" instead of "no". */
export const unknownWriteCode = 'WRITE_UNTESTED' satisfies ProblemCode;

export type ProblemCode = keyof typeof statusProblems;

export const quorumRemedy =
  'start the missing nodes: power them on, check the network and its firewalls, or run pcs cluster start --all. Only if you have made sure that all of them are off: pcs quorum unblock';
