// Decides which results count for a release.
import type { Entry } from '../../harness/suite/entry.ts';
import type { Result } from './results.ts';

/** The checkout that is to be released. */
export type Candidate = Readonly<{
  /** The time of the release before it. */
  since: string;
  /** Returns true if a commit builds the same product. Only tests and pages may differ. */
  isSameBuild: (commit: string) => boolean;
  /** Returns true if a commit also has the same tests and pages. */
  isSameCheckout: (commit: string) => boolean;
}>;

/**
 * No result from before the last release counts. A default case counts only for the checkout that it has passed on, and
 * a case of safety, which is one with a label, only for that build. A failure counts until the case has passed.
 */
export function isCounted({ level, labels = [] }: Entry, result: Result, candidate: Candidate): boolean {
  if (result.at < candidate.since) return false;
  if (result.verdict !== 'passed') return true;
  if (level === 'default') return candidate.isSameCheckout(result.commit);
  return labels.length === 0 || candidate.isSameBuild(result.commit);
}
