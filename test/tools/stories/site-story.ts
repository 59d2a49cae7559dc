// The story of a site: its facts, and the decision of the rules that keep two sites from being open.
import { findSituation } from '../../../sites/rules/classification.ts';
import type { Facts, Step } from '../../../sites/rules/facts.ts';
import { decideSiteSteps } from '../../../sites/rules/situations.ts';
import { aPrimary, aStandby } from '../../unit/sites/pretend-sites.ts';

/** The facts that differ from those of a healthy pair: the first site is the primary, the second its standby. */
export type SiteFacts = Pick<Facts, 'site'> &
  Partial<Omit<Facts, 'state'>> &
  Readonly<{ state?: Partial<Facts['state']> }>;

function stepText({ do: what, ...details }: Step): string {
  const values = Object.entries(details).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return [what, ...values].join(' ').replaceAll('"', '');
}

export function tellSiteStory({ state, ...changes }: SiteFacts): readonly string[] {
  const healthy = changes.site === 'first' ? aPrimary : aStandby;
  const facts: Facts = { ...healthy, ...changes, state: { ...healthy.state, ...state } };
  const { exit, steps, log } = decideSiteSteps(facts);
  return [
    `situation: ${findSituation(facts)}`,
    ...log.map(([level, text]) => `  ${level}: ${text}`),
    ...steps.map((step) => `  ${stepText(step)}`),
    `  exits with ${exit}`,
  ];
}
