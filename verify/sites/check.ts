// The types of a check of a pair, and of its verdict.
import type { Severity } from '../../status/judge/condition.ts';

/** The result of a check. `held`: passed. `broken`: failed. `evidence`: the values that the check has found. */
export type CheckVerdict =
  | { readonly verdict: 'held' | 'broken'; readonly evidence: readonly string[] }
  /** `unknown`: facts are missing. `without object`: the check does not apply. */
  | { readonly verdict: 'unknown' | 'without object'; readonly evidence: readonly string[] };

export type Check<Facts> = {
  readonly code: string;
  readonly severity: Severity;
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

/** Returns the verdict `held`, which means that the check has passed. */
function passCheck(...evidence: readonly string[]): CheckVerdict {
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
