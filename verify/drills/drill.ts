// A drill, as data: the failure that it causes, the script that undoes it, and what must hold during and after it.
// player.ts plays drills on any system: a region, or a pair of sites.

/** The healthy system before a drill: the part that a region and a pair of sites have in common. */
export type DrillSituation = {
  readonly primary: string;
  readonly standby: string;
  readonly mode: 'async' | 'sync';
};

/** The state of each host by name; undefined: the host does not answer. */
export type HostStates<State> = Readonly<Record<string, State | undefined>>;

/** One reading of all hosts and of the client while a drill runs. */
export type DrillObservation<State> = {
  readonly states: HostStates<State>;
  /** The states when the drill started, or after its last step `healthy`. */
  readonly before: HostStates<State>;
  /** Milliseconds since the server last acknowledged a write. */
  readonly sinceAcknowledgedMs: number;
};

export type DrillStep<State> =
  | {
      readonly do: 'run';
      readonly on: string;
      readonly says: string;
      readonly script: string;
      /** What the script's output must match; undefined: its exit code must be 0. */
      readonly expects?: RegExp;
      readonly seconds?: number;
      /** This step causes a failure. The phases of the failover are measured from here. */
      readonly breaks?: true;
      /** The script's result is ignored: the node may lose its power while the script runs. */
      readonly mayFail?: true;
    }
  /** Runs the script until its output matches. */
  | {
      readonly do: 'poll';
      readonly on: string;
      readonly says: string;
      readonly script: string;
      readonly expects: RegExp;
      readonly seconds: number;
    }
  | {
      readonly do: 'wait';
      readonly says: string;
      readonly seconds: number;
      readonly until: (observation: DrillObservation<State>) => boolean;
      /** The step fails if this node, after 30 s, still answers and has not rebooted. */
      readonly leaves?: string;
    }
  /** The condition must hold in every observation for `seconds`. */
  | {
      readonly do: 'stays';
      readonly says: string;
      readonly seconds: number;
      readonly while: (observation: DrillObservation<State>) => boolean;
    }
  | { readonly do: 'undo'; readonly says: string }
  /** Waits until the system is healthy again: for drills with several failures. */
  | { readonly do: 'healthy' }
  | { readonly do: 'load'; readonly turn: 'on' | 'off' };

/** A script that undoes a failure. The script must succeed when it runs twice, and when there was no failure. */
export type UndoScript = { readonly on: string; readonly script: string };

export type ExpectedOutcome<Situation> = {
  readonly primary: 'stays' | 'moves' | 'either';
  /** The nodes that must reboot during the drill; no other node may. `any`: reboots are not judged. */
  readonly rebooted: (situation: Situation) => readonly string[] | 'any';
  /** `async`: asynchronous replication may lose the last acknowledged writes. Synchronous replication never may. */
  readonly loss: 'never' | 'async';
  /** The longest time that clients may be without an acknowledged write. */
  readonly gapSeconds: number;
};

export type Drill<Situation, State> = {
  readonly name: string;
  readonly says: string;
  readonly breaks: string;
  /** How long clients wait during the drill, in words. */
  readonly clients: string;
  readonly undone: string;
  readonly source: string;
  /** Returns why the drill cannot be played in this situation. */
  readonly refuse?: (situation: Situation) => string | undefined;
  /** The administrator has named this drill, so its refusal fails the run. */
  readonly isRequired?: boolean;
  readonly steps: (situation: Situation) => readonly DrillStep<State>[];
  readonly undo: (situation: Situation) => readonly UndoScript[];
  readonly expected: ExpectedOutcome<Situation>;
  /** Seconds within which the system must be healthy after the drill; undefined: the system's usual limit. */
  readonly seconds?: number;
};
