// Combines the facts of both sites into the verdict of one check. Pure.
import { getOwn } from '../../lib/own-property.ts';
import { combineSiteReports } from '../../sites/status/pair-report.ts';
import type { CheckVerdict } from './check.ts';
import { passIfEqual, failIfProblems, createUnknownVerdict } from './check.ts';
import { act } from '../../status/judge/finding.ts';
import { rateVerdict, type RatedVerdict } from '../../status/judge/severity.ts';
import { readCause } from '../../status/report/wording.ts';
import type { PairFacts, SiteAnswer, SiteFacts } from './observation.ts';

export type AnsweringSite = { readonly host: string } & SiteFacts;

const listAnsweringSites = ({ first, second }: PairFacts): readonly AnsweringSite[] =>
  [first, second].flatMap((site: SiteAnswer) => ('silent' in site ? [] : [site]));

/**
 * Returns a `judge` function that needs the facts of both sites. The verdict is `unknown` if a site does not answer.
 */
export const createBothSitesJudge =
  (judge: (first: AnsweringSite, second: AnsweringSite, facts: PairFacts) => CheckVerdict) => (facts: PairFacts) => {
    const [first, second] = listAnsweringSites(facts);
    return first === undefined || second === undefined
      ? createUnknownVerdict('a site does not answer')
      : judge(first, second, facts);
  };

/**
 * Returns a `judge` function that passes if both sites report the same value for `key`. `name` labels that value in the
 * report.
 */
export const createEqualValueJudge = (key: string, name: string) =>
  createBothSitesJudge((first, second) =>
    passIfEqual(
      name,
      [first, second].map(({ host, answers }) => [host, getOwn(answers, key) ?? '']),
    ),
  );

/** Evaluates each site separately. The check fails if `problem` returns a text for any site. */
export const judgeEachSite = (
  sites: readonly AnsweringSite[],
  problem: (site: AnsweringSite) => string | undefined,
  held: string,
): CheckVerdict =>
  failIfProblems(
    sites.flatMap((site) => {
      const text = problem(site);
      return text === undefined ? [] : [`${site.host}: ${text}`];
    }),
    held,
  );

/** Returns the verdicts of the status; none unless both sites report their evidence. */
export function listStatusVerdicts(facts: PairFacts): readonly RatedVerdict[] {
  const sites = listAnsweringSites(facts).filter(({ status }) => status.evidence !== undefined);
  // The check ROLES judges the direction, and `failover.automatic: false` is no fault.
  const conditions = combineSiteReports(sites).conditions.filter(({ name }) => name !== 'takeover_automatic');
  if (sites.length < 2) return [];
  return conditions.map(({ name, effect, state, findings }) =>
    rateVerdict({
      name,
      effect,
      state,
      findings: findings.map((one) => ({
        code: one.code,
        node: one.node ?? undefined,
        answer: one.answer ?? undefined,
        says: readCause(one),
        todo: one.todo === '' ? undefined : act(one.todo),
      })),
    }),
  );
}
