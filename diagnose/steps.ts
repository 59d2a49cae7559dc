// The steps of `cfha diagnose`, as data, in the order of the troubleshooting guide in Red Hat's reference architecture
// for CloudForms databases (Appendix C). Each step lists problem codes of `cfha status` and `cfha verify`. The step
// fails if one of these codes is reported.
import { listStatusCodes } from '../meta/status/codes.ts';
import type { DiagnosisTopic } from '../meta/status/declaration.ts';

export type DiagnosisStep = {
  /**
   * The section of the troubleshooting guide (Appendix C) in Red Hat's CloudForms reference architecture; `-` if the
   * appendix has no such step.
   */
  readonly section: string;
  /** The condition that must hold. */
  readonly says: string;
  /** Codes of `cfha verify` and `cfha status` that show that the condition does not hold. */
  readonly codes: readonly string[];
  /**
   * The command to suggest if `cfha status` recommends no command for the step's problems. NODE, CLONE and REGION are
   * placeholders for the actual names.
   */
  readonly command: string;
};

/** `codes`: those of `cfha verify`. A code of the status names its step where it is declared. */
const stepsByTopic: Readonly<Record<DiagnosisTopic, DiagnosisStep>> = {
  servers: {
    section: 'C.1',
    says: 'PostgreSQL answers on every node',
    codes: ['NODES_ANSWER', 'NODES_ONLINE', 'SERVERS_ANSWER'],
    command: 'cfha explain --on NODE',
  },
  replication: {
    section: 'C.1',
    says: 'every standby receives and replays the primary’s WAL',
    codes: ['STANDBYS_STREAM', 'REPLAY', 'APPLY_DELAY', 'HOT_STANDBY', 'WAL_SENDERS'],
    command: 'cfha explain --on NODE',
  },
  wal: {
    section: 'C.1',
    says: 'the WAL that a standby requests exists, in a slot or in the archive',
    codes: [
      'ARCHIVE_WORKS',
      'ARCHIVE_READABLE',
      'SLOTS_ACTIVE',
      'SLOTS_LIMITED',
      'SLOTS_OF_STANDBYS',
      'WAL_KEPT',
      'FEED_REPAIR',
    ],
    command: 'cfha check archive --on NODE',
  },
  writing: {
    section: 'C.1',
    says: 'exactly one server accepts writes, at the virtual IP',
    codes: ['PRIMARY', 'READ_ONLY', 'VIP_PLACE', 'VIP_ONCE'],
    command: 'cfha status',
  },
  management: {
    section: 'C.2',
    says: 'Pacemaker manages PostgreSQL, and no constraint bans a node',
    codes: ['CONSTRAINTS_LEFT_OVER'],
    command: 'pcs resource clear CLONE',
  },
  failures: {
    section: 'C.2',
    says: 'Pacemaker has recorded no failure of PostgreSQL',
    codes: ['FAILURES'],
    command: 'cfha cleanup NODE',
  },
  network: {
    section: 'C.3',
    says: 'the nodes reach each other: links, firewalls and names',
    codes: ['COROSYNC_LINKS', 'PORTS_OPEN', 'NAMES'],
    command: 'cfha bootstrap REGION --check',
  },
  logins: {
    section: 'C.3',
    says: 'pg_hba.conf and the replication password admit every node',
    codes: ['REPLICATION_LOGIN'],
    command: 'cfha apply REGION',
  },
  settings: {
    section: 'C.3',
    says: 'the nodes have the same settings, and PostgreSQL has loaded them',
    codes: ['CONFIGURATION_LOADS', 'SETTINGS_ALIKE', 'SETTINGS_OUTRANKED', 'SETTINGS_RUNNING'],
    command: 'cfha bootstrap REGION --check',
  },
  lock: {
    section: 'C.3',
    says: 'no PGSQL.lock prevents the start of a former primary',
    codes: ['LOCK'],
    command: 'cfha unlock NODE',
  },
  data: {
    section: 'C.4',
    says: 'every standby has the primary’s data, and can be cloned again',
    codes: ['SAME_DATA', 'TIMELINE_RECORDS', 'COPY_POSSIBLE'],
    command: 'cfha rejoin NODE',
  },
  damage: {
    section: 'C.4',
    says: 'no scan has found damaged data',
    codes: [],
    command: 'cfha scan --on NODE',
  },
  fencing: {
    section: 'C.5',
    says: 'the cluster has quorum, and every node can be fenced',
    codes: [
      'QUORUM_NOW',
      'FENCING_ENABLED',
      'FENCING_EVERY_NODE',
      'FENCING_DISTINCT',
      'FENCING_OPTIONS',
      'FENCING_DEVICE',
      'FENCING_ANSWERS',
    ],
    command: 'pcs stonith status, on NODE',
  },
  disks: {
    section: '-',
    says: 'disks have free space',
    codes: ['DISKS'],
    command: 'df -h, on NODE',
  },
  clocks: {
    section: '-',
    says: 'clocks agree',
    codes: ['CLOCKS', 'CLOCKS_SYNCHRONISED'],
    command: 'chronyc makestep, on NODE',
  },
  certificates: {
    section: '-',
    says: 'certificates are valid for 30 days or longer',
    codes: ['CERTIFICATES'],
    command: 'cfha certificates REGION --renew',
  },
};

export const diagnosisSteps: readonly DiagnosisStep[] = Object.entries(stepsByTopic).map(([topic, step]) => ({
  ...step,
  codes: [...step.codes, ...listStatusCodes(({ diagnosis }) => diagnosis === topic)],
}));

/** The last diagnosis step. This step covers every problem code that is not listed in `diagnosisSteps`. */
export const stepForOtherCodes: Omit<DiagnosisStep, 'codes'> = {
  section: '-',
  says: 'all other checks of cfha verify hold',
  command: 'cfha verify --static, which names each remedy',
};
