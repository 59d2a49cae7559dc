// What an administrator does about each message of the agent. `cfha explain CODE` and docs/messages.md print this text. Links are relative
// to docs/.
import { defectReportAdvice } from '../meta/defect-report.ts';
import type { reasons } from './reasons.ts';

const correctParameter =
  'Correct the parameter in the message (`pcs resource update`, [parameters.md](parameters.md)).';
const setNodeList = 'Set node_list to the names that `crm_node -l` prints.';
const provideFile = 'Install, mount or `chown` on that node what the message names, then `cfha cleanup`.';
const readAboutMissingPrimary =
  'See [No primary, and each node is out](operations.md#no-primary-and-each-node-is-out).';
const readAboutFormerPrimary = 'See [A former primary does not start](operations.md#a-former-primary-does-not-start).';
const removeForeignHistory =
  "Move the message's `.history` file and its timeline's WAL out of the archive, then `cfha cleanup`. A copy of this database was promoted with the same archive (a trial restore, a promotion by hand): give copies their own. `cfha wal restore` withholds such files from standbys ([WAL archive](wal.md#timelines-that-are-not-the-primarys)).";
const readServerLog = "Read the server's own log (`PGDATA/log`). The usual causes are a full disk and a wrong setting.";
const readClusterLog = 'Run `crm_mon -1` and read the log of pacemaker-based: Pacemaker did not answer the agent.';
const waitForElection = 'Nothing: an election takes three monitors of the standby.';
const waitForRejoin = 'Nothing: `cfha status` shows the progress, `journalctl -u cfpgsql-rejoin-postgresql` the work.';
const repeatStep = 'Do the step in the message by hand, to see why it fails.';

/** The remedy for each message code, in Markdown. */
export const remedies: Readonly<Record<keyof typeof reasons, string>> = {
  PARAMETERS_WRONG: correctParameter,
  USAGE: correctParameter,
  UNKNOWN_ACTION: correctParameter,
  REP_MODE_UNKNOWN: correctParameter,
  DEMOTE_TO_UNKNOWN: correctParameter,
  PASSWORD_WITHOUT_USER: correctParameter,
  MASTER_IP_REQUIRED: correctParameter,
  SLOT_NAME_WRONG: correctParameter,
  EXTERNAL_NEEDS_SYNC: correctParameter,
  EXTERNAL_NO_QUORUM: correctParameter,
  PROMOTABLE_SLAVE: correctParameter,
  NOT_PROMOTABLE_CLONE: correctParameter,
  SOCKETDIR_REQUIRED: correctParameter,
  SLOT_NAMES_WRONG:
    "Shorten `replication_slot_name` or the node names: a slot's name has both, must be unique, and has at most 63 bytes.",
  TMPDIR_TAKEN:
    "Give the resource its own `tmpdir`. If the other resource was renamed or removed: run the message's `rm` on each node, then `pcs resource cleanup`.",
  NODE_LIST_REQUIRED: setNodeList,
  NODE_NOT_LISTED: setNodeList,
  NODES_UNKNOWN: setNodeList,
  PASSFILE_UNUSABLE: '`chown postgres: FILE; chmod 600 FILE`.',
  NO_SUCH_USER: provideFile,
  PROGRAM_MISSING: provideFile,
  CONFIG_MISSING: provideFile,
  DATA_NOT_WRITABLE: provideFile,
  DIRECTORY_NOT_MADE: provideFile,
  NOT_ALLOWED: provideFile,
  VERSION_UNSUPPORTED:
    'Upgrade with `pg_upgrade`: replication needs PostgreSQL 13 or later. `rep_mode=none` takes any version.',
  ROGUE_PRIMARY:
    'Find what started or promoted PostgreSQL there: a unit enabled at boot (`cfha verify --static`: `OTHER_STARTERS`), an administrator, a `recovery_target_action`. Pacemaker stops the server, and the start makes it a standby as `rejoin` allows, within about a minute (failure-timeout 60 s). If the record is wrong (restored backup, renamed node), `cfha verify` reports `TIMELINE_RECORDS` with the command.',
  ROGUE_TIMELINE: readAboutMissingPrimary,
  INCOMPLETE: readAboutMissingPrimary,
  COMPLETE: readAboutMissingPrimary,
  ISOLATED: readAboutMissingPrimary,
  COMPARE_FIRST: readAboutMissingPrimary,
  TAKEN_BACK:
    'Nothing: a promotion failed before it happened, and the other nodes have their former records. The exit reason of `promote` has the cause.',
  TIMELINE_UNRECORDED:
    'Nothing, unless the next monitor repeats the message. A repeated message means that Pacemaker accepts no attributes: read the lines of pacemaker-attrd and the CIB manager in its log.',
  TAKEOVER_UNRECORDED:
    'Nothing, unless the next probe repeats the message. Treat a repeated message as `TIMELINE_UNRECORDED`, then run `cfha cleanup NODE` for a new probe.',
  LOCKED: readAboutFormerPrimary,
  DIVERGED: readAboutFormerPrimary,
  FOREIGN_DATA: readAboutFormerPrimary,
  REWINDING:
    'Nothing: the node becomes a standby. TMPDIR/kept has the diverged WAL of the node and a list of the transactions (`record.json`).',
  REJOIN_FAILED:
    "Remove the message's cause; the next start tries again. If the rewind cannot succeed, allow a copy (`rejoin=rewind,clone`) or make one as for `DIVERGED`.",
  REWIND_UNFINISHED:
    'Set `rejoin=rewind` again, or make a copy as for `DIVERGED` and remove `/var/lib/cfha/cfpgsql/rejoin/RESOURCE/rejoin`.',
  UNLOCKED: 'Nothing: a former primary starts again. The message has the evidence.',
  ARCHIVE_SILENT:
    'Repair the archive: the server continues without it ([why](decisions/0015-recovery-without-its-archive.md)). A standby uses the archive again after `cfha restart NODE`.',
  FOREIGN_HISTORY: removeForeignHistory,
  HISTORY_ASIDE: removeForeignHistory,
  COPY_FAILS:
    "Repair the message's page or file on the primary (`pg_amcheck`, a restore of the table, `chown postgres:`), then `cfha rejoin NODE --clone`: two copies failed in the same way. A new primary is copied without that.",
  STOP_RELEASED:
    'Run `cfha wal status`: the archive may have a gap, which no recovery from an earlier base backup passes. Close the gap by `cfha switchover --to NODE` back to this node, before a rewind or copy removes its `pg_wal`; or take a new base backup. The shutdown was clean, but ended a receiver outside the cluster after 5 s, or the archiver after 10 s. This node archives its remaining WAL only as the primary, and the new primary archives from its promotion on.',
  UNANSWERED: readServerLog,
  SERVER_DIED: readServerLog,
  NOT_RUNNING: readServerLog,
  TABLESPACE_MISSING:
    '`install -d -o postgres -m 700 DIRECTORY` on that node (on the intended volume), then `cfha cleanup`. Create it on every node before `CREATE TABLESPACE`, which otherwise ends each standby (`cfha verify`: `TABLESPACES`).',
  SYNC_NAMES_UNREAD:
    'Restore the include line of `rep_mode.conf` at the end of `postgresql.conf`, and remove `ALTER SYSTEM` settings of `synchronous_standby_names`: commits do not wait for the standby.',
  FULL: 'Find the client that leaks connections, or raise max_connections. The agent does not touch the server.',
  RUNS_AS_PRIMARY:
    "Stop the server (`pg_ctl stop -D PGDATA`), or `cfha cleanup NODE`: that probe accepts it as the region's primary or reports `ROGUE_PRIMARY`. Pacemaker has the resource as stopped, and `start` touches no running server.",
  SYNC_NAMES_SET: 'Remove synchronous_standby_names from the configuration: the agent sets it.',
  SYNC_NAMES_PLACED:
    'Delete synchronous_standby_names at the file and line in the message, then `cfha cleanup`. If the server runs: `alter system reset synchronous_standby_names`.',
  SETTINGS_OVERRULED:
    "Remove the settings at the message's files and lines, at any time: the agent's values are on the server's command line, which a reload cannot change ([why](decisions/0016-what-outranks-the-settings.md)).",
  CONNINFO_OUTRANKED:
    "Remove primary_conninfo at the message's file and line (`alter system reset primary_conninfo` for postgresql.auto.conf), or move the password to `passfile`; then `cfha cleanup`.",
  OTHER_DATA_DIRECTORY: 'Set `pgdata` and data_directory in the configuration file to the same directory.',
  SETTINGS_UNREADABLE:
    'Repair the file in the message: an included file is not a regular file, larger than 1 MB, or includes itself.',
  REPLAY_PAUSED:
    '`select pg_wal_replay_resume()` on that standby. Until then it falls behind, and `cfha switchover` refuses it; a failover resumes replay first.',
  LIMITS_BELOW:
    "`cfha restart NODE`: the start takes the primary's settings. Afterwards set the same values in the node's own files. Do not resume replay, which ends the server. With `rejoin=rewind` or `clone` the monitor restarts the standby; a failover always does.",
  SETTING_OUTRANKS:
    'Remove the setting at the file and line in the message, then `select pg_reload_conf()`; or `cfha restart NODE`, which overrides it.',
  SESSIONS_ENDED:
    'Nothing: these sessions read on a promoted standby, and replay waited for them (`max_standby_streaming_delay`).',
  MONITOR_SQL_FAILED: 'Run the query of monitor_sql by hand: it fails on a server that answers.',
  MONITOR_BLIND: '`grant pg_monitor to USER`, on the primary.',
  CLUSTER_UNREADABLE: readClusterLog,
  ATTRIBUTE_NOT_WRITTEN: readClusterLog,
  COUNTING: waitForElection,
  POSITIONS_CHANGED: waitForElection,
  ELECTED: waitForElection,
  OUTVOTED:
    "Nothing if the other node is promoted. If the other node cannot be promoted, decide whether to use this node's older data.",
  OUT_OF_DATE:
    'Nothing while there is a primary. If there is no primary, bring the other node back: this node lacks acknowledged commits. To use its data and lose the difference: `cfha failover --to NODE --accept-loss all`.',
  PROMOTING:
    'Nothing: the message has the possible loss, in asynchronous mode in bytes only with `maximum_lag_on_failover`, with which the primary records its position.',
  SETTLING:
    'Nothing: commits wait for a standby again. The standby counts as synchronous when it has all earlier commits.',
  REJOINING: waitForRejoin,
  CLONING: waitForRejoin,
  CLONE_REFUSED:
    'Remove the obstacle in the message (make room on the file system of PGDATA, or copy by hand as for `DIVERGED`), then `cfha cleanup`.',
  DATA_MISSING:
    'Find the data: is a volume not mounted? To copy the primary, set `rejoin=rewind,clone`, or copy by hand as for `DIVERGED`.',
  CANNOT_FOLLOW: 'Nothing: the node restarts, and is rewound or copied. `cfha status` shows the progress.',
  WAL_GONE: 'Give the standby an archive (restore_command), or copy the primary: it runs and does not follow.',
  LOGICAL_SLOTS_DROPPED:
    "Create new slots on the primary for the message's subscribers ([why](decisions/0018-logical-slots.md)). Make room for WAL, or set `max_slot_wal_keep_size`.",
  UNPROVEN:
    "Fence the message's lost node (`pcs stonith fence NODE`), or make sure yourself that the node is off, then `pcs stonith confirm NODE`. If a member “has not confirmed the record”, restart its Pacemaker or fence it. If only Pacemaker was stopped there (`systemctl stop pacemaker`): `pcs cluster stop NODE`, which also stops Corosync. While commits wait, `RESOURCE-waits-for` has the same cause.",
  BEHIND_TIMELINE:
    "Start the message's node, which was promoted last: this node has not followed it. If that node is gone for good, delete its attribute `RESOURCE-timeline`, and lose what only that node had.",
  FOREIGN_SYSTEM:
    'Make a base backup of the primary: the data directory is not of this cluster. If the database was created again on purpose, delete the attribute in the message.',
  TOO_FAR_BEHIND: 'Bring the lost primary back, or accept the loss: `cfha failover --to NODE --accept-loss BYTES`.',
  VOTERS_MISSING:
    'Start one of the nodes in the message: only one of them is certain to have every acknowledged commit.',
  HANDOVER_INCOMPLETE:
    'Nothing: the old primary is promoted again. If a constraint prevents that: `pcs resource clear RESOURCE-clone`.',
  NEWER_THAN_PROMOTED:
    'Compare the positions in the message before you remove the ban: two nodes disagree about which is ahead.',
  LOGICAL_SLOTS_UNSUPPORTED:
    'Upgrade PostgreSQL to 17, or set `logical_slots=keep`. Before 17 a subscriber stops after a failover ([why](decisions/0024-logical-replication-waits-for-standbys.md)).',
  LOGICAL_SLOTS_LOST:
    'Compare each subscriber with the region, repair the differences, and create its slot again. The new primary was a standby that had not synchronised these slots. While the former primary still has the slots, `cfha switchover` back to that node restores the subscribers, too.',
  LOGICAL_WAIT:
    "Fence the message's node, or start it: subscribers outside the region receive no changes until then. Commits in the region do not wait for that node.",
  LOGICAL_WAIT_PLACED:
    "Delete the message's line, then `select pg_reload_conf()`. The next monitor sets the agent's value.",
  NO_LSN: "Copy the primary's data: the standby has no WAL at all.",
  STOP_ESCALATED:
    'Look for clients or a checkpoint that delayed the stop. stop_escalate_in_slave and the timeout of stop set the limit.',
  DEADLINE: 'Raise the timeout of the action if the machine is that slow.',
  STEP_FAILED: repeatStep,
  NO_PROGRESS: repeatStep,
  BUG: `The agent has a defect. ${defectReportAdvice} [Report a defect](install.md#report-a-defect) has the commands.`,
};
