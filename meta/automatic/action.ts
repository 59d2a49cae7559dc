// What must be said about anything that cfha does unasked. docs/reference/automatic-actions.md is generated from these
// declarations.

/** `watch`: the services of a pair's site. `job`: a unit of its own. */
export type Runner = 'watcher' | 'agent' | 'watch' | 'job';

/** The most that one node holds for the action at a time, also while the server does not answer. */
type Bounds = {
  /** Sessions of PostgreSQL. */
  readonly sessions: number;
  readonly locks?: string;
  readonly time: string;
  readonly io?: string;
};

/**
 * `turn_off`: the key of that name takes the action's name. `except`: the cases in which safety still needs it. `key`:
 * another key that turns it off. `safety`: why nothing does.
 */
type Switch =
  | { readonly turn_off: true; readonly key?: string; readonly except?: string }
  | { readonly key: string }
  | { readonly safety: string };

/**
 * `history`: also `cfha history` and the events. `status`: the action changes nothing, and `cfha status` has its
 * result.
 */
type Trace = 'journal' | 'history' | 'status';

export type AutomaticAction = {
  readonly by: readonly Runner[];
  readonly does: string;
  /** The page with the details, relative to docs/. */
  readonly page: string;
  readonly trigger: string;
  readonly guard: string;
  readonly uses: Bounds;
  /** What keeps an attempt that has ended badly from being repeated. */
  readonly remembers: string;
  readonly record: Trace;
  readonly off: Switch;
  /** For a measurement: the names of its topics. */
  readonly topics?: readonly string[];
};

export type Declarations = Readonly<Record<string, AutomaticAction>>;
