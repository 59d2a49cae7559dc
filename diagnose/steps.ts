// The steps of `cfha diagnose`, as data, in the order of the troubleshooting guide in Red Hat's reference architecture for CloudForms
// databases (Appendix C). Each step lists problem codes of `cfha status` and `cfha verify`. The step fails if one of these codes is
// reported.

export type DiagnosisStep = {
  /**
   * The section of the troubleshooting guide (Appendix C) in Red Hat's CloudForms reference architecture; `-` if the appendix has no such
   * step.
   */
  readonly section: string;
  /** The condition that must hold. */
  readonly says: string;
  /** Codes of `cfha verify` and `cfha status` that show that the condition does not hold. */
  readonly codes: readonly string[];
  /**
   * The command to suggest if `cfha status` recommends no command for the step's problems. NODE, CLONE and REGION are placeholders for the
   * actual names.
   */
  readonly command: string;
};

export const diagnosisSteps: readonly DiagnosisStep[] = [
  {
    section: 'C.1',
    says: 'PostgreSQL answers on every node',
    codes: [
      'NODES_ANSWER',
      'NODES_ONLINE',
      'SERVERS_ANSWER',
      'SERVER_SILENT',
      'SERVER_FAILED',
      'SERVER_STOPPED',
      'NODE_OFFLINE',
      'NODE_IN_STANDBY',
      'NODE_REJOINING',
      'NOT_MEASURED',
    ],
    command: 'cfha explain --on NODE',
  },
  {
    section: 'C.1',
    says: 'every standby receives and replays the primary’s WAL',
    codes: [
      'STANDBYS_STREAM',
      'REPLAY',
      'APPLY_DELAY',
      'HOT_STANDBY',
      'WAL_SENDERS',
      'STANDBY_DISCONNECTED',
      'STANDBY_HINDERED',
      'AGENT_LOCKED_OUT',
      'STANDBY_LAGGING',
      'REPLAY_SLOW',
    ],
    command: 'cfha explain --on NODE',
  },
  {
    section: 'C.1',
    says: 'the WAL that a standby requests exists, in a slot or in the archive',
    codes: [
      'ARCHIVE_WORKS',
      'ARCHIVE_READABLE',
      'SLOTS_ACTIVE',
      'SLOTS_LIMITED',
      'SLOTS_OF_STANDBYS',
      'WAL_KEPT',
      'SLOTS_UNLIMITED',
      'SLOTS_UNUSED',
      'ARCHIVE_FAILING',
      'SLOT_LOST',
      'SLOT_NEARLY_LOST',
      'FEED_STOPPED',
      'FEED_REPAIR',
      'FEED_REPAIR_STOPPED',
      'FEED_REPAIR_FAILING',
    ],
    command: 'cfha check archive --on NODE',
  },
  {
    section: 'C.1',
    says: 'exactly one server accepts writes, at the virtual IP',
    codes: [
      'PRIMARY',
      'READ_ONLY',
      'VIP_PLACE',
      'VIP_ONCE',
      'PRIMARY_MISSING',
      'PRIMARIES_SEVERAL',
      'PRIMARY_FAILED',
      'PRIMARY_NOT_READY',
      'PRIMARY_READ_ONLY',
      'COMMITS_WAIT',
      'COMMIT_FAILS',
      'CONNECTIONS_FULL',
      'WRITE_UNTESTED',
      'STORAGE_STALLED',
      'VIP_ELSEWHERE',
      'VIP_DUPLICATED',
      'DATABASE_UNUSABLE',
      'APPLICATION_LOCKED_OUT',
      'CHANGE_UNDER_WAY',
    ],
    command: 'cfha status',
  },
  {
    section: 'C.2',
    says: 'Pacemaker manages PostgreSQL, and no constraint bans a node',
    codes: [
      'MAINTENANCE',
      'PROMOTED_BY_HAND',
      'CONSTRAINTS_LEFT_OVER',
      'CONSTRAINTS_LEFT',
      'LEFTOVER_IN_CIB',
      'PROMOTION_BLOCKED',
      'CONFIGURATION_UNSAFE',
    ],
    command: 'pcs resource clear CLONE',
  },
  {
    section: 'C.2',
    says: 'Pacemaker has recorded no failure of PostgreSQL',
    codes: ['FAILURES'],
    command: 'cfha cleanup NODE',
  },
  {
    section: 'C.3',
    says: 'the nodes reach each other: links, firewalls and names',
    codes: ['COROSYNC_LINKS', 'PORTS_OPEN', 'NAMES'],
    command: 'cfha bootstrap REGION --check',
  },
  {
    section: 'C.3',
    says: 'pg_hba.conf and the replication password admit every node',
    codes: ['REPLICATION_LOGIN', 'REPLICATION_REFUSED', 'PASSWORD_EXPIRES'],
    command: 'cfha apply REGION',
  },
  {
    section: 'C.3',
    says: 'the nodes have the same settings, and PostgreSQL has loaded them',
    codes: [
      'CONFIGURATION_LOADS',
      'SETTINGS_ALIKE',
      'SETTINGS_OUTRANKED',
      'SETTINGS_RUNNING',
      'SETTINGS_DRIFT',
      'COMMITS_UNPROTECTED',
      'SETTINGS_UNFIT',
      'PRIMARY_UNFIT',
      'RESTART_PENDING',
      'SOFTWARE_MISSING',
      'VERSION_UNKNOWN',
      'COLLATIONS_DIFFER',
    ],
    command: 'cfha bootstrap REGION --check',
  },
  {
    section: 'C.3',
    says: 'no PGSQL.lock prevents the start of a former primary',
    codes: ['LOCK', 'FORMER_PRIMARY_LOCKED'],
    command: 'cfha unlock NODE',
  },
  {
    section: 'C.4',
    says: 'every standby has the primary’s data, and can be cloned again',
    codes: ['SAME_DATA', 'TIMELINE_RECORDS', 'COPY_POSSIBLE', 'CLONE_IMPOSSIBLE'],
    command: 'cfha rejoin NODE',
  },
  {
    section: 'C.4',
    says: 'no scan has found damaged data',
    codes: ['DATA_DAMAGED'],
    command: 'cfha scan --on NODE',
  },
  {
    section: 'C.5',
    says: 'the cluster has quorum, and every node can be fenced',
    codes: [
      'QUORUM_NOW',
      'QUORUM_LOST',
      'QUORUM_FRAGILE',
      'NETWORK_LOSSY',
      'FENCING_ENABLED',
      'FENCING_EVERY_NODE',
      'FENCING_DISTINCT',
      'FENCING_OPTIONS',
      'FENCING_DEVICE',
      'FENCING_ANSWERS',
      'FENCING_OFF',
      'FENCE_DEVICE_MISSING',
      'FENCE_DEVICE_FAILED',
      'FENCE_DEVICE_UNUSABLE',
      'FENCING_DEGRADED',
      'FENCE_PROOF_FAILED',
      'FENCE_DRILL_FAILED',
      'FENCING_FAILED',
    ],
    command: 'pcs stonith status, on NODE',
  },
  {
    section: '-',
    says: 'disks have free space',
    codes: ['DISKS', 'DISK_FULL', 'DISK_NEARLY_FULL', 'CIB_NOT_SAVED', 'DISK_READ_ONLY'],
    command: 'df -h, on NODE',
  },
  {
    section: '-',
    says: 'clocks agree',
    codes: ['CLOCKS', 'CLOCKS_SYNCHRONISED'],
    command: 'chronyc makestep, on NODE',
  },
  {
    section: '-',
    says: 'certificates are valid for 30 days or longer',
    codes: ['CERTIFICATES', 'CERTIFICATE_EXPIRES'],
    command: 'cfha certificates REGION --renew',
  },
];

/** The last diagnosis step. This step covers every problem code that is not listed in `diagnosisSteps`. */
export const stepForOtherCodes: Omit<DiagnosisStep, 'codes'> = {
  section: '-',
  says: 'all other checks of cfha verify hold',
  command: 'cfha verify --static, which names each remedy',
};
