// The form of the plans of `cfha stop`, `cfha start` and `cfha remove`.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { ConnectedRegion } from '../region.ts';

/** `present`: the nodes that answer over ssh. `silent`: the others, each with its error. */
export type ReachedRegion = ConnectedRegion & {
  readonly present: readonly string[];
  readonly silent: ReadonlyMap<string, string>;
};

/** Adds a line to the result that the command prints at its end. */
export type AddResult = (line: string) => void;

export type Step = { readonly says: string; readonly run: (addResult: AddResult) => Promise<unknown> };

export type StepPlan = {
  readonly summary: string;
  readonly steps: readonly Step[];
  readonly wait: string;
  readonly warnings: readonly string[];
  readonly loses?: boolean;
};

/** Changes nothing. Throws `OperationalError` for a refusal. */
export type Planner = (region: ReachedRegion) => Promise<StepPlan | { readonly nothing: string }>;

export function failIf(holds: boolean, because: string): void {
  if (holds) throw new OperationalError(because);
}
