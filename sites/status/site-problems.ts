// Finds the problems in the status that one site has reported, and summarises that status for the health endpoint. The
// functions have no side effects.
import type { SiteSummary } from '../../lib/pair/site-record.ts';
import type { SiteProblem } from '../../meta/status/site-problems.ts';
import { removeRepeatedFindings } from '../../status/judge/finding.ts';
import { wordFinding } from '../../status/report/wording.ts';
import type { PairStatus } from '../rules/pair-status.ts';
import { buildPairAnswers, toStatusObject } from './answers.ts';
import { isInDoubt, judgePair, type PairJudgement } from './judge/judgement.ts';
import { derivePair } from './judge/pair.ts';

/** Returns all findings but those that only say what a host cannot see, or what the administrator has chosen. */
export function listSiteProblems({ verdicts, pair }: PairJudgement): readonly SiteProblem[] {
  return removeRepeatedFindings(verdicts.flatMap(({ findings }) => findings))
    .filter(({ isTolerated, todo }) => isTolerated !== true || todo !== undefined)
    .map((one) => ({ ...wordFinding(one), says: one.says, node: one.node ?? pair.leader?.name ?? '' }));
}

/** Returns what the health endpoint publishes. `addresses`: those of all witnesses. */
export function summarizeSite(status: PairStatus, addresses: readonly string[]): SiteSummary {
  const { here, writable, todo } = status;
  const judgement = judgePair(derivePair([{ host: here.host, status }]));
  const answers = buildPairAnswers(judgement);
  return {
    writable: writable === 'there, if its gate is open' || isInDoubt(judgement) ? null : writable !== 'nowhere',
    isFailoverReady: judgement.code === 0,
    lossBytes: answers.loss_bytes,
    todo: todo === 'nothing' ? null : todo,
    problems: listSiteProblems(judgement),
    backups: answers.backups,
    epoch: here.epoch,
    voters: summarizeVoters(status, addresses),
    status: toStatusObject(answers),
  };
}

function summarizeVoters({ here, witnesses, lease }: PairStatus, addresses: readonly string[]): SiteSummary['voters'] {
  if (witnesses === undefined) return null;
  const { epoch, needed, silent = [] } = witnesses;
  return {
    holdsLease: lease?.holder === (here.region?.name ?? here.host),
    epoch,
    needed,
    witnesses: addresses.map((address) => ({ address, answers: !silent.includes(address) })),
  };
}
