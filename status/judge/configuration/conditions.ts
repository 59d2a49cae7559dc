// Makes a condition of each critical check of the CIB, so that the status and `cfha verify` cannot disagree about it.
// Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { nameClusterOption } from '../../../lib/pacemaker/cib/values.ts';
import type { CibFacts } from '../../facts/cib-facts.ts';
import { findVip } from '../../facts/cib-queries.ts';
import type { Condition } from '../condition.ts';
import { act, type Problem } from '../finding.ts';
import type { Region } from '../region.ts';
import type { CibCheck } from './check.ts';
import { ownDirectoriesCheck, quorumPolicyCheck } from './cluster.ts';
import { constraintChecks } from './constraints.ts';
import { resourceChecks } from './resource.ts';
import { distinctMachinesCheck, safeOptionsCheck } from './fence-devices.ts';

/** Returns the remedy of a check with the names of this cluster. */
export function nameRemedy({ remedy, repair }: Pick<CibCheck, 'remedy' | 'repair'>, cib: CibFacts): string {
  const names = { CLONE: cib.view.clone, RESOURCE: cib.view.resource, pgvip: findVip(cib)?.id };
  const spelled = remedy.replaceAll(/\bstonith-[a-z-]+/g, (name) => nameClusterOption(cib.properties, name));
  return repair?.(cib) ?? spelled.replaceAll(/\b(CLONE|RESOURCE|pgvip)\b/g, (word) => getOwn(names, word) ?? word);
}

/** A region that follows another site has that site's address as its master_ip. */
function findViolations(check: CibCheck, { cib, view }: Region): readonly Problem[] {
  if (cib === undefined || view.siteRole === 'following') return [];
  const { verdict, evidence } = check.judge({ cib });
  if (verdict !== 'broken') return [];
  const says = `${evidence.join('; ')} (check ${check.code})`;
  return [{ code: 'CONFIGURATION_UNSAFE', answer: 'unsure', says, todo: act(nameRemedy(check, cib)) }];
}

/** A constraint that is left over has a condition of its own, which knows whether a command still needs it. */
export const configurationConditions: readonly Condition<Region, Problem>[] = [
  ...constraintChecks.filter(({ code }) => code !== 'CONSTRAINTS_LEFT_OVER'),
  ...resourceChecks,
  quorumPolicyCheck,
  distinctMachinesCheck,
  safeOptionsCheck,
  ownDirectoriesCheck,
]
  .filter(({ severity }) => severity === 'critical')
  .map((check) => ({
    name: check.code.toLowerCase(),
    needs: ['cib'],
    find: (region) => findViolations(check, region),
  }));
