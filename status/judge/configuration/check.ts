// The types of a static check, which only reads and causes no failure, and of its verdict. The table of checks in
// docs/reference/checks.md is generated from values of type `Check`.
import type { CibFacts } from '../../facts/cib-facts.ts';

/** How serious a failed check is. `advice` does not change the exit code. */
export type Severity = 'critical' | 'warning' | 'advice';

/**
 * The facts that a check needs. `configuration`: a saved CIB. `status`: a CIB with its status section. `nodes`: access
 * to the nodes. `region`: the region file.
 */
export type RequiredFacts = 'configuration' | 'status' | 'nodes' | 'region';

/** The result of a check. `held`: passed. `broken`: failed. `evidence`: the values that the check has found. */
export type CheckVerdict =
  | { readonly verdict: 'held' | 'broken'; readonly evidence: readonly string[] }
  /** `unknown`: facts are missing. `without object`: the check does not apply. */
  | { readonly verdict: 'unknown' | 'without object'; readonly evidence: readonly string[] };

export type Check<Facts> = {
  readonly code: string;
  readonly severity: Severity;
  readonly asks: RequiredFacts;
  /** The condition that must hold. */
  readonly says: string;
  /**
   * Why the condition matters, or the document, tool or bug report from which the check comes. `NAME#123` is an issue
   * of that project.
   */
  readonly source: string;
  readonly judge: (facts: Facts) => CheckVerdict;
  readonly remedy: string;
};

export type CibCheck = Check<{ readonly cib: CibFacts }> & {
  /** The remedy as a command for this cluster, if `remedy` is none after its placeholders are filled. */
  readonly repair?: (cib: CibFacts) => string;
};

/** A check together with its verdict. */
export type JudgedCheck = Omit<Check<never>, 'judge'> & CheckVerdict;

/** Returns the verdict `held`, which means that the check has passed. */
export function passCheck(...evidence: readonly string[]): CheckVerdict {
  return { verdict: 'held', evidence };
}

/** Returns the verdict `broken` with the problems as its evidence; the verdict `held` if there are no problems. */
export function failIfProblems(problems: readonly string[], ...evidence: readonly string[]): CheckVerdict {
  return problems.length > 0 ? { verdict: 'broken', evidence: problems } : passCheck(...evidence);
}

export function passIf(holds: boolean, evidence: string): CheckVerdict {
  return { verdict: holds ? 'held' : 'broken', evidence: [evidence] };
}

export function createUnknownVerdict(because: string): CheckVerdict {
  return { verdict: 'unknown', evidence: [because] };
}

export function createInapplicableVerdict(because: string): CheckVerdict {
  return { verdict: 'without object', evidence: [because] };
}

/**
 * Returns the verdict `held` if all nodes have the same value; otherwise `broken`. `values`: pairs of node and value.
 */
export function passIfEqual(what: string, values: readonly (readonly [string, string])[]): CheckVerdict {
  const different = new Set(values.map(([, value]) => value)).size;
  const all = values.map(([node, value]) => `${node}: ${value === '' ? 'none' : value}`);
  return different > 1 ? { verdict: 'broken', evidence: all } : passCheck(`${what} ${values[0]?.[1] ?? 'none'}`);
}
