// The answers of a pair's status, under the keys of a region's. Pure.
import { formatSize } from '../../lib/units/size.ts';
import { describeAsynchronousLoss } from '../../status/judge/loss.ts';
import { maxReplaySeconds } from '../../status/judge/nodes/backlog.ts';
import { describeBackups, listBackupResults } from '../../status/judge/nodes/job-findings.ts';
import { describeWritablePlace } from '../../status/judge/servers/application.ts';
import { buildCondition, replaceUndefined } from '../../status/report/condition-json.ts';
import { adviseOnLoss, listLossesJson } from '../../status/report/losses.ts';
import type { ReportedLoss, StatusObject } from '../../status/report/status-object.ts';
import { describeReadyStandbys, wordFinding } from '../../status/report/wording.ts';
import { listWorkJson } from '../../status/report/work-json.ts';
import { selectJobRecords } from './judge/jobs.ts';
import { formatPairAdvice, selectPairRemedy, type PairJudgement } from './judge/judgement.ts';
import { getSiteHostName, selectLag, type Pair } from './judge/pair.ts';
import type { SiteView } from './judge/site-view.ts';

export type PairAnswers = Readonly<ReturnType<typeof buildPairAnswers>>;

/** `file`: as for `formatPairAdvice`. */
export function buildPairAnswers(judgement: PairJudgement, file?: string) {
  const { pair, code, notWritable, problems, warnings, verdicts } = judgement;
  const ready = problems.length === 0 ? pair.standbys.map(({ here }) => here.host) : [];
  const [loss, discarded] = [judgeSiteLoss(pair), listLossesJson(pair)];
  return replaceUndefined({
    code,
    primary: pair.leader?.name,
    not_writable: notWritable?.code,
    write:
      notWritable === undefined ? describeWritablePlace(pair, `${pair.leader?.name}`) : wordFinding(notWritable).says,
    write_answer: notWritable?.answer,
    ...loss,
    failover_ready: problems.length === 0,
    failover: problems.length === 0 ? [describeReadiness(pair, ready)] : problems.map((one) => wordFinding(one).says),
    brief: abridgeAnswers(judgement, ready, loss.loss_bytes),
    work: listWorkJson(pair.work),
    discarded,
    ready_standbys: ready,
    problems: problems.map(wordFinding),
    warnings: warnings.map(wordFinding),
    conditions: verdicts.map(buildCondition),
    nodes: listSiteNodes(pair),
    backups: listBackupResults(selectJobRecords(pair), pair.now),
    last_backup: describeBackups(selectJobRecords(pair))[0],
    advice: selectAdvice(judgement, discarded, file),
    remedy: selectPairRemedy(judgement),
  });
}

function selectAdvice(judgement: PairJudgement, [loss]: readonly ReportedLoss[], file: string | undefined): string {
  return judgement.code === 0 && loss !== undefined ? adviseOnLoss(loss.node) : formatPairAdvice(judgement, file);
}

const hasWitnesses = ({ views }: Pair): boolean => views.some(({ witnesses }) => witnesses);
const splitRisk = 'without witnesses, a cut link leaves two primaries';

function describeReadiness(pair: Pair, ready: readonly string[]): string {
  const votes = hasWitnesses(pair) ? 'enough voters can record a takeover' : splitRisk;
  return `${describeReadyStandbys(ready)}; ${votes}; the replay takes at most ${maxReplaySeconds} s`;
}

/** A risk is no evidence, so it stays. */
function abridgeAnswers(
  { pair, problems }: PairJudgement,
  ready: readonly string[],
  lossBytes: number | undefined,
): Record<'loss' | 'failover', string | undefined> {
  const risk = hasWitnesses(pair) ? '' : `; ${splitRisk}`;
  return {
    loss: lossBytes === undefined ? undefined : describeAsynchronousLoss(lossBytes),
    failover: problems.length === 0 ? describeReadyStandbys(ready) + risk : undefined,
  };
}

function judgeSiteLoss({ leader, views, primary, standbys }: Pair): { loss: string; loss_bytes: number | undefined } {
  if (leader === undefined) return { loss: 'unknown: no primary answers', loss_bytes: undefined };
  const lags = views.flatMap(({ lag }) => (lag?.bytes === undefined ? [] : Number(lag.bytes)));
  if (lags.length > 0) {
    const bytes = Math.max(...lags);
    return {
      loss: `${formatSize(bytes)} that the other site does not have on disk yet, and the writes during the failure itself`,
      loss_bytes: bytes,
    };
  }
  const isMeasured = primary !== undefined || standbys.length > 0;
  return {
    loss: isMeasured
      ? 'everything written since the other site last streamed'
      : 'unknown: this node does not see the stream',
    loss_bytes: undefined,
  };
}

function buildSiteNode(
  name: string,
  { server, timeline }: Pick<SiteView['here'], 'timeline'> & { readonly server: string },
  lag: SiteView['lag'],
) {
  const role = ['primary', 'standby'].find((one) => one === server);
  const own = role === 'standby' ? lag : undefined;
  return {
    name,
    role,
    timeline,
    online: true,
    answers: role !== undefined || server === 'stopped',
    in_standby: false,
    status: null,
    data_status: null,
    failures: 0,
    lag_bytes: own && Number(own.bytes),
    lag_seconds: own?.seconds,
  };
}

/** A standby within the primary's region is left to that region's status. */
function listSiteNodes({ views, silent, primary, standbys }: Pair) {
  const unseen = views.filter(({ there }) => !views.some((one) => getSiteHostName(one) === there.host));
  const nodes = [
    ...views
      .filter((one) => one === primary || standbys.includes(one))
      .map(({ here, lag, evidence }) => ({ ...buildSiteNode(here.host, here, lag), address: evidence?.address })),
    ...unseen.map(({ there }) => buildSiteNode(there.host, there, selectLag(views))),
    ...silent.map(({ host }) => buildSiteNode(host, { server: 'silent' }, undefined)),
  ];
  return nodes.filter(({ name }, n) => nodes.findIndex((one) => one.name === name) === n);
}

/** Returns the status that the presenters of a region take. */
export function toStatusObject({ advice, ...answers }: PairAnswers) {
  return {
    ...answers,
    writable: answers.not_writable === null,
    address: null,
    change: null,
    todo: advice,
  } satisfies StatusObject;
}
