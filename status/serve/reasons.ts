// The values of `reason` in an answer of the health endpoint, each with its meaning and its remedy.
export const healthReasons = {
  OTHER_ROLE: {
    text: 'the server works, but the request asks for another role or `sync_state`, or for a standby without a replay delay',
    remedy: 'Nothing, if another node answers 200; otherwise run `cfha status`. `/read-only` admits the primary too.',
  },
  STARTING: {
    text: 'PostgreSQL is starting or shutting down',
    remedy: 'If that lasts, run `cfha status`, which shows the progress of a recovery.',
  },
  REFUSED: {
    text: 'the endpoint cannot log in to PostgreSQL',
    remedy: 'Correct the role or the rule of pg_hba.conf. The field `says` has the cause.',
  },
  FAILED: { text: 'the check has failed with another error', remedy: 'Read the field `says`, and the server’s log.' },
  BAD_REQUEST: {
    text: 'the request is malformed, or has an unknown path, method or parameter, or asks for a tag of Patroni',
    remedy: 'Correct the request as the field `says` describes. See [health.md](operate/health.md).',
  },
} as const;

/** The reasons that the status or the agent declares. */
export const sharedHealthReasons = [
  'CLUSTER_SILENT',
  'COMMIT_FAILS',
  'CONNECTIONS_FULL',
  'GATE_CLOSED',
  'NOT_RUNNING',
  'PRIMARY_READ_ONLY',
  'PROMOTED_BY_HAND',
  'SERVER_SILENT',
  'STANDBY_DISCONNECTED',
  'STANDBY_LAGGING',
] as const;

export type HealthReason = keyof typeof healthReasons | (typeof sharedHealthReasons)[number];
