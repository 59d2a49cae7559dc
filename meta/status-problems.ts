// Every problem that `cfha status` can report, by its code, with its meaning and remedy. The output of `cfha status` adds the affected node
// or resource, and the exact command.

/** `text`: the problem. `remedy`: what to do, in Markdown. */
type ProblemText = readonly [text: string, remedy: string];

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
  FENCING_OFF: ['fencing is disabled: a failover risks two primaries', 'Run `pcs property set stonith-enabled=true`.'],
  FENCE_DEVICE_MISSING: [
    'the cluster has no fence device',
    'Create a fence device with `pcs stonith create`, or with `cfha bootstrap`.',
  ],
  FENCE_DEVICE_FAILED: [
    'a fence device does not answer, so a lost node cannot be fenced and nothing is promoted',
    'Find the cause in pacemaker.log and repair it, then run `pcs stonith cleanup DEVICE`.',
  ],
  FENCE_DEVICE_UNUSABLE: [
    'no other node can fence a node: its device is disabled, is banned from the other nodes, or does not know the node',
    'Run the command that `cfha status` prints, or `cfha bootstrap REGION.yaml`.',
  ],
  FENCE_PROOF_FAILED: [
    'a node’s test of fencing has failed: a fence device does not report a running node as on',
    'Correct the device, its password, the name of the machine or the network. Then repeat the test with the command that `cfha status` prints.',
  ],
  FENCING_FAILED: [
    'the last fencing of a node has failed; while that node is lost, the cluster promotes nothing',
    'If the node is lost, make sure that it is off, then run `cfha confirm-off NODE`. Repair the device, then run `pcs stonith history cleanup NODE`. See [The fence device is down](troubleshoot/lost-host.md).',
  ],
  CERTIFICATE_EXPIRES: [
    'the TLS certificate of the server expires within 30 days; after expiry, standbys cannot verify the server',
    'Renew the certificate: `cfha certificates REGION.yaml --renew`, then `cfha bootstrap REGION.yaml`.',
  ],
  SLOTS_UNLIMITED: [
    'replication slots retain WAL without a limit, so an absent standby can fill the disk of the primary',
    'Set `max_slot_wal_keep_size` on each node.',
  ],
  SLOTS_UNUSED: [
    'logical slots of a former primary retain WAL on a standby',
    'Drop them if no client reads them: `select pg_drop_replication_slot(NAME)`.',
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
  NOT_MEASURED: [
    'a node has not measured something that a failover needs, so it is unknown whether a failover works',
    'Follow `cfha status`. A node [without the watcher](concepts/readiness.md#without-the-watcher) needs `cfha watcher --install`; one with an older cfha needs an upgrade.',
  ],
  CONSTRAINTS_LEFT: [
    'location constraints keep PostgreSQL or its promotion away from a node',
    'Run `pcs constraint delete ID`.',
  ],
} as const satisfies Readonly<Record<string, ProblemText>>;

/** The code in `not_writable` that means "unknown" instead of "no". */
export const unknownWriteCode = 'WRITE_UNTESTED' satisfies ProblemCode;

export type ProblemCode = keyof typeof statusProblems;

/** Conditions that need an administrator, although clients can write and a failover works. With any of them, `cfha status` exits with 3. */
export const statusWarnings = {
  ARCHIVE_FAILING: [
    'the primary cannot archive WAL, which fills its disk',
    'Read the error in the log of the server. Free space in the archive, mount it again, or repair the access to its S3 server. If the log has no error, look for an archive_command that hangs.',
  ],
  BACKUP_OLD: [
    'there is no backup yet, the last one has failed, or the newest one is older than 36 hours',
    'Read `journalctl -u cfha-backup` on each node and repair the cause, then run `cfha backup take`.',
  ],
  BACKUP_DAMAGED: [
    'a backup or its WAL is damaged or missing, so some points in time cannot be restored',
    'Run `cfha backup take --full` at once. See [A damaged backup](operate/backup.md#a-damaged-backup).',
  ],
  RESTORE_UNPROVEN: [
    'the last trial restore of a backup has failed, or is older than nine days',
    'Run `cfha backup prove` on a standby, and repair what it reports.',
  ],
  SCAN_FAILED: [
    'the last daily scan of a standby has failed, so damage there may be unknown',
    'Read `journalctl -u cfha-scan` on that node and repair the cause, then run `cfha scan` there.',
  ],
  READERS_VIP_MISPLACED: [
    'the virtual IP for readers is on no node, is on an unsuitable standby, or has failed on a node',
    'Repair what `pcs status` shows for that resource, then follow `cfha status`. During a pause the address does not move.',
  ],
  RETURNS_STOPPED: [
    'cfha has stopped returning the primary to the preferred node, because three returns have not lasted a day',
    'Repair what `cfha history` shows, then run `cfha switchover --to NODE`.',
  ],
  FENCING_DEGRADED: [
    'a fence device does not work, so a fencing depends on another level, and takes longer',
    'Repair the device as `cfha status` describes.',
  ],
  SLOT_LOST: [
    'WAL that the client of a replication slot needs has been removed',
    'For logical replication into the global database, run `cfha feed repair`. Drop a slot without a client: `select pg_drop_replication_slot(NAME)`.',
  ],
  SLOT_NEARLY_LOST: [
    'a replication slot is close to `max_slot_wal_keep_size`',
    'Start the client of the slot, or raise the limit if the disk has room.',
  ],
  STANDBY_LAGGING: [
    'a standby has much WAL to replay, so its promotion takes long',
    'Look for long queries, a slow disk or a slow network on that standby.',
  ],
  READER_UNFIT: [
    'a reader is absent, does not follow the primary, or lacks its replay delay; a failover does not need it',
    'Run the command that `cfha status` prints. See [Readers](build/node-roles.md).',
  ],
  FEED_STOPPED: [
    'no subscriber reads a logical slot of the primary',
    'Run `cfha feed status`, which names the cause: a lost connection, a conflict, or a table with a different schema.',
  ],
  FEED_REPAIR_STOPPED: [
    'the repair service of a node does not run, or hangs, so a failover may stop a feed',
    'Read `journalctl -u cfha-feed` on that node, then run `systemctl restart cfha-feed` there.',
  ],
  FEED_REPAIR_FAILING: [
    'the repair service of a node cannot check or repair a feed, so the global database may lack rows',
    'Remove the cause that `cfha status` names. After a change of the feed file or its passwords, run `cfha bootstrap REGION.yaml`.',
  ],
  DISK_NEARLY_FULL: [
    'a disk that PostgreSQL or the cluster needs has less than 10 % of free space or inodes',
    'Free space or enlarge the disk; never delete files in `pg_wal`.',
  ],
  CIB_NOT_SAVED: [
    'Pacemaker has stopped saving the CIB on a node after a failed write, so a power loss would bring old records back',
    'Make `/var/lib/pacemaker/cib` writable. Then run `pkill -PIPE -x pacemaker-based` on that node. The next change is saved.',
  ],
  PRIMARY_UNFIT: [
    'the primary runs, but would not start again, admits no standby, or lacks software or a client rule that a standby has',
    'Correct what `cfha status` names.',
  ],
  RESTART_PENDING: ['a changed setting takes effect only at a restart', 'Run `cfha restart NODE`.'],
  SETTINGS_DRIFT: [
    'another file overrides settings of the region file on this node',
    'Move the values into `postgres.settings`, then run `cfha bootstrap REGION.yaml --remove-foreign`.',
  ],
  EVENTS_WAIT: [
    'the command or the URL of `monitoring.events` does not accept an event, so later events wait',
    'Repair that command or URL; `journalctl -t cfha-status` has its error. `systemctl restart cfha-status` tries again at once.',
  ],
  NODE_REPORTS: [
    'another node has found a problem that is visible only there, such as a failing archive on the primary',
    'Run `cfha status` on that node, which has the details and the remedy.',
  ],
  ENDPOINT_SILENT: [
    'the HTTP health endpoint of a node does not answer: the node is off, `cfha serve` does not run, ssh fails, or the host was not named',
    'Run `systemctl status cfha-serve` on that node.',
  ],
  CLUSTER_SILENT: [
    'the HTTP health endpoint of a node gets no status from Pacemaker',
    'Run `systemctl status pacemaker cfha-status` on that node.',
  ],
} as const satisfies Readonly<Record<string, ProblemText>>;

/** CERTIFICATE_EXPIRES is a problem if a standby verifies the certificate, and otherwise a warning. */
export type WarningCode = keyof typeof statusWarnings | 'CERTIFICATE_EXPIRES';

/** The smallest acceptable safe_wal_size of a replication slot, for the warning and for its alert. */
export const minSlotSafeBytes: number = 512 * 1024 ** 2;

export const quorumRemedy =
  'start the missing nodes: power them on, check the network and its firewalls, or run pcs cluster start --all. Only if you have made sure that all of them are off: pcs quorum unblock';
