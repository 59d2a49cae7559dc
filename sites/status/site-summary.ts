// Summarises the report of one site for its health endpoint. Pure.
import type { SiteSummary } from '../../lib/pair/site-record.ts';
import type { SiteProblem } from '../../meta/status/site-problems.ts';
import { removeRepeatedFindings } from '../../status/judge/finding.ts';
import { wordFinding } from '../../status/report/wording.ts';
import { buildPairAnswers } from './answers.ts';
import { describeObstacle, isInDoubt, judgeSiteAlone, type PairJudgement } from './judge/judgement.ts';
import type { SiteView } from './judge/site-view.ts';

/** Returns all findings but those that only say what a host cannot see, or what the administrator has chosen. */
function listSiteProblems({ verdicts, pair }: PairJudgement): readonly SiteProblem[] {
  return removeRepeatedFindings(verdicts.flatMap(({ findings }) => findings))
    .filter(({ isTolerated, todo }) => isTolerated !== true || todo !== undefined)
    .map((one) => ({ ...wordFinding(one), says: one.says, node: one.node ?? pair.leader?.name ?? '' }));
}

/** Returns what the health endpoint publishes. `addresses`: those of all witnesses. */
export function summarizeSite(status: SiteView, addresses: readonly string[]): SiteSummary {
  const judgement = judgeSiteAlone(status);
  const answers = buildPairAnswers(judgement);
  return {
    writable: isSeenWritable(judgement, status),
    isFailoverReady: judgement.code === 0,
    lossBytes: answers.loss_bytes,
    todo: describeObstacle(judgement) ?? null,
    problems: listSiteProblems(judgement),
    backups: answers.backups,
    epoch: status.here.epoch,
    voters: summarizeVoters(status, addresses),
    status: answers,
  };
}

/** Null if a test has left that open, or if it depends on the gate of the other site. */
function isSeenWritable(judgement: PairJudgement, { evidence }: SiteView): boolean | null {
  if (isInDoubt(judgement)) return null;
  if (judgement.code === 4) return false;
  return evidence.admits === 'here' || evidence.admits === 'peer' ? true : null;
}

function summarizeVoters({ here, witnesses, lease }: SiteView, addresses: readonly string[]): SiteSummary['voters'] {
  if (witnesses === undefined) return null;
  const { epoch, needed, silent = [] } = witnesses;
  return {
    holdsLease: lease?.holder === (here.region?.name ?? here.host),
    epoch,
    needed,
    witnesses: addresses.map((address) => ({ address, answers: !silent.includes(address) })),
  };
}
