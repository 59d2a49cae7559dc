// The values of `reason` in an answer of the health endpoint, each with its meaning and its remedy.
export const healthReasons = {
  STANDBY: [
    'the server is a standby, and the request asks for another role',
    'Nothing, if another node answers 200. Otherwise run `cfha status`.',
  ],
  PRIMARY: [
    'the server is a primary, and the request asks for another role',
    'Nothing. To send readers to the primary too, ask `/read-only`.',
  ],
  READ_ONLY: [
    'transactions of the primary are read-only',
    'Find out who has set `default_transaction_read_only`, and why. Then turn it off.',
  ],
  NOT_WRITTEN: ['the test write on the primary has not succeeded', 'If that lasts, run `cfha status` on the primary.'],
  PROMOTED_BY_HAND: [
    'the server is a primary, but Pacemaker, in maintenance mode, lists another node as the primary',
    'Run `cfha status` before maintenance mode ends, because Pacemaker then stops this server.',
  ],
  GATE_CLOSED: [
    'the packet filter (gate) of this site blocks clients',
    'Run `cfha sites status`, which names the next step.',
  ],
  LAGGING: [
    'the standby is further behind than the request allows',
    'Look for long queries, a slow disk or a slow network, or raise `lag` in the request.',
  ],
  LAG_UNKNOWN: [
    'the request limits the lag, which is unknown because the standby does not stream',
    'Run `cfha status`, and read the standby’s log.',
  ],
  DELAYED: [
    'the server is a reader with a replay delay, so its data are old',
    'Nothing. `/health` shows whether it runs.',
  ],
  NOT_STREAMING: ['the standby does not stream from a primary', 'Run `cfha status`, and read the standby’s log.'],
  NO_TAGS: ['the request asks for a tag of Patroni, and cfha has no tags', 'Remove `tag_…` from the request.'],
  ABSENT: ['PostgreSQL does not run', 'Run `cfha status`.'],
  STARTING: [
    'PostgreSQL is starting or shutting down',
    'If that lasts, run `cfha status`, which shows the progress of a recovery.',
  ],
  FULL: ['PostgreSQL has no free connection', 'Find the client that leaks connections, or raise `max_connections`.'],
  HUNG: [
    'PostgreSQL does not answer in time, or the test write does not complete',
    'Run `cfha status`. Look for a stalled disk, a high load or a missing synchronous standby.',
  ],
  REFUSED: [
    'the endpoint cannot log in to PostgreSQL',
    'Correct the role or the rule of pg_hba.conf. The field `says` has the cause.',
  ],
  FAILED: ['the check has failed with another error', 'Read the field `says`, and the server’s log.'],
  SYNC_UNKNOWN: [
    'this host has no current status of the cluster, so the standby’s `sync_state` is unknown',
    'Run `cfha serve --install`, and check cfha-status.service.',
  ],
  OTHER_SYNC: [
    'the standby has another `sync_state` than the request asks for, or does not stream',
    'Nothing, if `cfha status` reports no problem.',
  ],
  NO_CLUSTER: [
    'the endpoint gets no current status from Pacemaker',
    'Check pacemaker.service and cfha-status.service on this node.',
  ],
  BAD_REQUEST: [
    'the request is malformed, or has an unknown path, method or parameter',
    'Correct the request as the field `says` describes. See [health.md](operate/health.md).',
  ],
} as const;

export type HealthReason = keyof typeof healthReasons;
