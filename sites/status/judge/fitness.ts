// Why a standby site could not serve the application, for a planned change of the primary. Pure.
import { serverConditions } from '../../../status/judge/server-conditions.ts';
import { formatRemedy } from '../../../status/report/wording.ts';
import type { PairJudgement } from './judgement.ts';

const fitnessConditions = [
  'storage_works',
  'gates_usable',
  'standbys_fit',
  serverConditions.disksUsable.name,
  serverConditions.standbysAdmitApplication.name,
];

/** Only a measured and certain fault of this host counts. A fault of the primary is a reason to switch over. */
export function refuseUnfitSite({ verdicts }: PairJudgement, host: string): string | undefined {
  const fault = verdicts
    .filter(({ name }) => fitnessConditions.includes(name))
    .flatMap(({ findings }) => findings)
    .find(({ answer, node }) => answer === 'no' && node === host);
  return (
    fault &&
    `the next primary could not serve the application: ${fault.says}. To do: ${formatRemedy(fault.todo)}; or switch over anyway, with --force`
  );
}
