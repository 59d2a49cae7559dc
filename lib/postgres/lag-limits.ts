// The limits above which a standby counts as lagging. Each one guards against another harm.
import { megabyte } from '../units/size.ts';

/** In bytes of WAL. A WAL segment usually has 16 MB. */
export const lagLimits = {
  /**
   * `STANDBY_LAGGING` and its alert. A promotion must replay this WAL first. A short burst of writes should cause no
   * alert.
   */
  statusWarning: 256 * megabyte,
  /** The default of `cfha check lag --warning`: a failover would lose more than one segment. */
  checkWarning: 16 * megabyte,
  /** The default of `cfha check lag --critical`: a failover would lose many segments. */
  checkCritical: 256 * megabyte,
  /** The default of `maintenance.max_lag_mb`: below `statusWarning`, so that maintenance causes no alert. */
  maintenance: 128 * megabyte,
  /** The configuration of `cfha lb` keeps readers away from a standby whose data are older. */
  readers: 16 * megabyte,
  /** Commits start to wait for a standby that lacks this much: a slow link needs a second or two for it. */
  becomingSynchronous: megabyte,
  /**
   * The loss that a failover from hung storage may cause, without maximum_lag_on_failover: small, because a hang may
   * end.
   */
  stalledStorage: 16 * megabyte,
  /** `cfha switchover` refuses a greater lag, because clients wait until the standby has received this WAL. */
  siteSwitchover: 16 * megabyte,
  /** A major upgrade waits for a smaller lag, because the standby must replay this WAL while the primary shuts down. */
  upgrade: 16 * megabyte,
  /** `cfha cutover` refuses a greater lag, because its replay would be downtime. */
  cutover: 256 * megabyte,
  /** `STANDBY_LAGGING` of `cfha verify` for a pair: a failover to the other site would lose a whole segment. */
  siteCheck: 16 * megabyte,
  /** The default of `postgres.replication.max_lag`: no standby is promoted unasked if it is known to lack more. */
  asynchronousLoss: 16 * megabyte,
  /** The default of `failover.max_loss_mb`: no site takes over by itself if it is known to lack more. */
  siteLoss: 16 * megabyte,
} as const;

/** `STANDBY_LAGGING`: a failover would lose the commits of this time, however few bytes they have. */
export const maxLagSeconds = 30;
