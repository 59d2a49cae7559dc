// What `cfha status` reads besides the view of the region.
import type { Votes } from '../../lib/pacemaker/corosync/votes.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import type { StorageReports } from '../judge/cluster/storage-rules.ts';
import type { Warning } from '../judge/finding.ts';
import type { CibFacts } from './cib-facts.ts';
import type { CommitResult } from './commit.ts';
import type { Forecast } from './forecast.ts';
import type { Measurements } from './topic.ts';
import type { FencingFacts } from '../judge/fencing/problems.ts';
import type { ServerStates } from '../judge/cluster/pause-end.ts';
import type { WorkFacts } from './topics/changes.ts';
import type { StepTimes } from './topics/steps.ts';
import type { BacklogFacts } from '../judge/nodes/backlog.ts';
import type { CorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';

/**
 * The WAL that a standby does not have on disk, and the time that a commit needs to get there. Only the primary knows
 * that time.
 */
export type StandbyLag = { readonly node: string; readonly bytes: number; readonly seconds?: number | undefined };

/** The facts for `cfha status` that the view of the region lacks. A field is undefined if it could not be read. */
export type StatusFacts = FencingFacts & {
  /** The node on which the facts were read. */
  readonly node?: string | undefined;
  /** Why a base backup cannot replace the data of this node; set only if the parameter `rejoin` allows a clone. */
  readonly copyObstacle?: string | undefined;
  readonly corosync?: CorosyncConf | undefined;
  /** The state of PostgreSQL on this node. */
  readonly local: HealthState | undefined;
  /** When the TLS certificate of that server expires; null if it has none. */
  readonly certificateExpiry?: Date | null | undefined;
  /** The lag of every standby; undefined if no server could be queried. */
  readonly lags?: readonly StandbyLag[] | undefined;
  /** The nodes whose PostgreSQL does not answer, although Pacemaker lists it as running. The values are the reasons. */
  readonly silent?: Readonly<Record<string, string>> | undefined;
  /** The role of PostgreSQL on each node; read in maintenance mode only. */
  readonly servers?: ServerStates | undefined;
  readonly warnings?: readonly Warning[] | undefined;
  /** The settings of the region file that another file overrides on this node. */
  readonly drift?: readonly string[] | undefined;
  /** What each node has measured about itself; undefined if the caller has not asked. */
  readonly measurements?: Measurements | undefined;
  readonly work?: WorkFacts | undefined;
  readonly steps?: StepTimes | undefined;
  /** The result of the test commit; undefined if the caller judges the CIB alone. */
  readonly commit?: CommitResult | undefined;
  readonly storage?: StorageReports | undefined;
  readonly backlogs?: BacklogFacts['backlogs'];
  /**
   * The configuration in the CIB, the scheduler's answers and Corosync's votes. Each is undefined if it was not asked
   * for.
   */
  readonly cib?: CibFacts | undefined;
  readonly forecast?: Forecast | undefined;
  readonly votes?: Votes | { readonly failure: string } | undefined;
  readonly now: Date;
};
