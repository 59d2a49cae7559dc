// Combines the facts of both sites into the verdict of one check. Pure.
import { getOwn } from '../../lib/own-property.ts';
import { combineSiteReports } from '../../sites/status/pair-report.ts';
import type { Check, CheckVerdict } from '../../status/judge/configuration/check.ts';
import { passIfEqual, failIfProblems, createUnknownVerdict } from '../../status/judge/configuration/check.ts';
import { buildConditionChecks } from '../static/checks/conditions.ts';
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

/** Returns the conditions of the status as checks; none unless both sites report their evidence. */
export function listConditionChecks(facts: PairFacts): readonly Check<PairFacts>[] {
  const sites = listAnsweringSites(facts).filter(({ status }) => status.evidence !== undefined);
  // The check ROLES judges the direction, and `failover.automatic: false` is no fault.
  const conditions = combineSiteReports(sites).conditions.filter(({ name }) => name !== 'takeover_automatic');
  return sites.length < 2 ? [] : buildConditionChecks(() => conditions);
}
