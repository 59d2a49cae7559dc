// Why a standby site could not serve the application, for a planned change of the primary. Pure.
import { serverConditions } from '../../../status/judge/server-conditions.ts';
import { readCause } from '../../../status/report/wording.ts';
import type { JudgedSiteStatus } from '../../rules/pair-status.ts';

const fitnessConditions = [
  'storage_works',
  'gates_usable',
  'standbys_fit',
  serverConditions.disksUsable.name,
  serverConditions.standbysAdmitApplication.name,
];

/** Only a measured and certain fault of this host counts. A fault of the primary is a reason to switch over. */
export function refuseUnfitSite({ here, conditions }: JudgedSiteStatus): string | undefined {
  const fault = conditions
    .filter(({ name }) => fitnessConditions.includes(name))
    .flatMap(({ findings }) => findings)
    .find(({ answer, node }) => answer === 'no' && node === here.host);
  return (
    fault &&
    `the next primary could not serve the application: ${readCause(fault)}. To do: ${fault.todo}; or switch over anyway: cfha sites switchover --force`
  );
}
