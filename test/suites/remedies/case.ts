// A case of the suite: a fault that breaks conditions of the status, and that the advice of the status must heal.
import type { Act } from '../../harness/outages/fault.ts';
import type { Level } from '../../harness/suite/entry.ts';

export type RemedyCase = Readonly<{
  name: string;
  /** `full` by default. The gate has one case for each kind of fault. */
  level?: Level;
  /** The names of the conditions. The status must show a finding of each one. */
  breaks: readonly [string, ...string[]];
  /** Where the acts of the case run: on the primary by default. The roles are those before the fault. */
  on?: 'primary' | 'standby' | 'all';
  provoke: Act;
  /** The culprit, which the text of the status must name. */
  names?: RegExp;
  /** The repair that only an administrator can do. It is done when `To do:` has the words, before the command of that line. */
  byHand?: Readonly<{ words: RegExp; repair: Act }>;
  /** Removes what the fault has left in a healed region, such as a table. */
  tidy?: Act;
  /** The limit for the fault to show, and again for the healing; 180 by default. */
  seconds?: number;
}>;

/** A condition that no case can provoke on a testbed. */
export type Mark = Readonly<{ condition: string; reason: string }>;

/** The cases and the marks of one subject. */
export type Remedies<Case extends RemedyCase = RemedyCase> = Readonly<{
  cases: readonly Case[];
  marks?: readonly Mark[];
}>;
