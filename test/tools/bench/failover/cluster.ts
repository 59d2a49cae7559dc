// What the bench needs of a booted subject.
import type { Stage } from '../../../harness/region/stage.ts';
import type { Subject, Work } from './rows.ts';

export type Cluster = Readonly<{
  stage: Stage;
  subject: Subject;
  /** The subject's periodic checks run a whole number of times in this window. */
  idleMs: number;
  /** Waits until the subject is healthy and idle, sets it up for the work, and returns its primary. */
  prepare: (work: Work) => Promise<string>;
  /** Waits for the moment of an unplanned fault. */
  waitForMoment?: (primary: string) => Promise<void>;
  switchOver: (primary: string) => Promise<unknown>;
  crash: (primary: string) => Promise<unknown>;
  /**
   * Whether the subject would promote this streaming standby. Undefined if its former primary never returns as one by
   * itself.
   */
  isEligible?: (standby: string) => Promise<boolean>;
}>;
