// The status of a pair, as one pretended site judges it.
import type { Facts } from '../../../sites/rules/facts.ts';
import { buildPairAnswers, type PairAnswers } from '../../../sites/status/answers.ts';
import { judgeSiteAlone } from '../../../sites/status/judge/judgement.ts';
import type { SiteReport, SiteView } from '../../../sites/status/judge/site-view.ts';
import { buildSiteView, type Measurements } from '../../../sites/status/own-view.ts';

export const unmeasured: Measurements = { here: undefined, there: undefined, lag: undefined, seconds: undefined };

export const toReport = (status: SiteView): SiteReport => ({ host: status.here.host, status });

/** Returns the site's report with the answers that follow from it. */
export function judgeSite(facts: Facts, seen = unmeasured): SiteView & PairAnswers {
  const view = buildSiteView(facts, seen);
  return { ...view, ...buildPairAnswers(judgeSiteAlone(view)) };
}
