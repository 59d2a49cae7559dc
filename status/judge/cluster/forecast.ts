// Whether Pacemaker's scheduler would replace the primary, and move the addresses along. Pure.
import { getNodeName } from '../../../lib/pacemaker/cib/region-view.ts';
import { isServed, type Outcome } from '../../facts/forecast.ts';
import { configurationConditions } from '../configuration-conditions.ts';
import { act, actIfLasting, type Problem, type Remedy } from '../finding.ts';
import type { Region } from '../region.ts';

const lossNames = { node: 'the loss of', server: 'a crash of PostgreSQL on' } as const;

export function findFailingForecasts(region: Region): readonly Problem[] {
  const { forecast, primary } = region;
  if (forecast === undefined) return [];
  if ('failure' in forecast) {
    const says = `Pacemaker's scheduler could not be asked: ${forecast.failure}`;
    return [{ code: 'NOT_MEASURED', answer: 'unknown', says, todo: actIfLasting('crm_verify --live-check --verbose') }];
  }
  const failing = forecast.outcomes.filter((one) => !isServed(one));
  return failing
    .filter((one) => one === failing.find(({ successor }) => successor === one.successor))
    .map((one) => ({
      code: 'PROMOTION_BLOCKED',
      node: one.successor,
      answer: 'no',
      says: `after ${lossNames[one.loss]} ${getNodeName(primary)}, Pacemaker would ${describeOutcome(one)} (crm_simulate)`,
      todo: findRemedy(region, one),
    }));
}

/** The scheduler names no cause. An unsafe configuration is the likely one. */
function findRemedy(region: Region, { successor }: Outcome): Remedy {
  const [violation] = configurationConditions.flatMap(({ find }) => find(region));
  return (
    violation?.todo ??
    act(`remove the constraint, rule or option that holds ${successor} back; pcs config shows them all`)
  );
}

function describeOutcome({ successor, primary, strandedAddresses }: Outcome): string {
  return primary === undefined
    ? `not promote ${successor}`
    : `promote ${primary} without ${strandedAddresses.join(' and ')}`;
}

/** Of the scheduler's answers, only an address that stays behind concerns a planned change too. */
export function findStrandedAddresses(region: Region): readonly Problem[] {
  const { forecast } = region;
  if (forecast === undefined || 'failure' in forecast) return [];
  const outcomes = forecast.outcomes.filter(({ primary, successor }) => primary === successor);
  return findFailingForecasts({ ...region, forecast: { outcomes } });
}
