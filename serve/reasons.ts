// The values of `reason` in an answer of the health endpoint, each with its meaning and its remedy.
export const healthReasons = {
  STANDBY: {
    text: 'the server is a standby, and the request asks for another role',
    remedy: 'Nothing, if another node answers 200. Otherwise run `cfha status`.',
  },
  PRIMARY: {
    text: 'the server is a primary, and the request asks for another role',
    remedy: 'Nothing. To send readers to the primary too, ask `/read-only`.',
  },
  READ_ONLY: {
    text: 'transactions of the primary are read-only',
    remedy: 'Find out who has set `default_transaction_read_only`, and why. Then turn it off.',
  },
  NOT_WRITTEN: {
    text: 'the test write on the primary has not succeeded',
    remedy: 'If that lasts, run `cfha status` on the primary.',
  },
  PROMOTED_BY_HAND: {
    text: 'the server is a primary, but Pacemaker, in maintenance mode, lists another node as the primary',
    remedy: 'Run `cfha status` before maintenance mode ends, because Pacemaker then stops this server.',
  },
  GATE_CLOSED: {
    text: 'the packet filter (gate) of this site blocks clients',
    remedy: 'Run `cfha sites status`, which names the next step.',
  },
  LAGGING: {
    text: 'the standby is further behind than the request allows',
    remedy: 'Look for long queries, a slow disk or a slow network, or raise `lag` in the request.',
  },
  LAG_UNKNOWN: {
    text: 'the request limits the lag, which is unknown because the standby does not stream',
    remedy: 'Run `cfha status`, and read the standby’s log.',
  },
  DELAYED: {
    text: 'the server is a reader with a replay delay, so its data are old',
    remedy: 'Nothing. `/health` shows whether it runs.',
  },
  NOT_STREAMING: {
    text: 'the standby does not stream from a primary',
    remedy: 'Run `cfha status`, and read the standby’s log.',
  },
  NO_TAGS: {
    text: 'the request asks for a tag of Patroni, and cfha has no tags',
    remedy: 'Remove `tag_…` from the request.',
  },
  ABSENT: { text: 'PostgreSQL does not run', remedy: 'Run `cfha status`.' },
  STARTING: {
    text: 'PostgreSQL is starting or shutting down',
    remedy: 'If that lasts, run `cfha status`, which shows the progress of a recovery.',
  },
  FULL: {
    text: 'PostgreSQL has no free connection',
    remedy: 'Find the client that leaks connections, or raise `max_connections`.',
  },
  HUNG: {
    text: 'PostgreSQL does not answer in time, or the test write does not complete',
    remedy: 'Run `cfha status`. Look for a stalled disk, a high load or a missing synchronous standby.',
  },
  REFUSED: {
    text: 'the endpoint cannot log in to PostgreSQL',
    remedy: 'Correct the role or the rule of pg_hba.conf. The field `says` has the cause.',
  },
  FAILED: { text: 'the check has failed with another error', remedy: 'Read the field `says`, and the server’s log.' },
  SYNC_UNKNOWN: {
    text: 'this host has no current status of the cluster, so the standby’s `sync_state` is unknown',
    remedy: 'Run `cfha serve --install`, and check cfha-status.service.',
  },
  OTHER_SYNC: {
    text: 'the standby has another `sync_state` than the request asks for, or does not stream',
    remedy: 'Nothing, if `cfha status` reports no problem.',
  },
  NO_CLUSTER: {
    text: 'the endpoint gets no current status from Pacemaker',
    remedy: 'Check pacemaker.service and cfha-status.service on this node.',
  },
  BAD_REQUEST: {
    text: 'the request is malformed, or has an unknown path, method or parameter',
    remedy: 'Correct the request as the field `says` describes. See [health.md](operate/health.md).',
  },
} as const;

export type HealthReason = keyof typeof healthReasons;
