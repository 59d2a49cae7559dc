// Decides whether this node must be rewound or cloned before its server may start. docs/decisions/0008 and 0010.
import type { RejoinMethod } from '../../../meta/parameter-types.ts';
import { findBaseBackupObstacle } from '../../../lib/postgres/data/disk-space.ts';
import type { AgentCall } from '../../invocation.ts';
import { exit, exitAfter, lookAgainAfter, type RuleArguments, type Decision } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { findPromotedNode, hasPromotedNode, type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute, readAttribute } from '../attributes.ts';
import { hasRogueData } from '../election/timeline-record.ts';
import { mustAwaitPrimary } from '../recovery/recovering-peer.ts';
import {
  measureLoss,
  describeEvidence,
  buildPreservedWalName,
  describeLocalOnlyWal,
  formatEvidenceAttribute,
  type DivergenceEvidence,
} from './divergence.ts';
import { awaitPrimaryAnswer } from './lost-primary.ts';

type DivergedEvidence = Extract<DivergenceEvidence, { verdict: 'diverged' }>;

/**
 * The methods by which this node may become a standby again. The list comes from the parameter rejoin. With
 * `byConsent`, the list comes instead from a node attribute that an administrator has set by a command such as
 * `cfha rejoin`. `accept`: the exact loss, in bytes of WAL, that the administrator has accepted.
 */
type AllowedRejoinMethods = {
  readonly methods: readonly RejoinMethod[];
  readonly byConsent: boolean;
  readonly accept: string | undefined;
};

/**
 * Returns the methods, rewind or clone, that are allowed now. An administrator's request takes precedence over the
 * parameter rejoin.
 */
export function readAllowedRejoinMethods({ snapshot, call }: RuleArguments): AllowedRejoinMethods {
  const consent = readAttribute(snapshot, call, { node: call.node, key: 'rejoinConsent' });
  const [, list = '', accept] = /^([a-z,]+)(?: accept (\d+))?$/.exec(consent ?? '') ?? [];
  const methods = list.split(',').filter((one): one is RejoinMethod => one === 'rewind' || one === 'clone');
  return methods.length > 0
    ? { methods, byConsent: true, accept }
    : { methods: call.parameters.rejoin, byConsent: false, accept: undefined };
}

/**
 * Returns true if the data must be compared with the primary's before a start. The comparison takes a second or two.
 * The agent always compares the data of a former primary (PGSQL.lock) or of a primary that the cluster has not promoted
 * (a rogue). Other data are compared only if a rejoin is allowed and Pacemaker has promoted a node. If an administrator
 * has requested the rejoin, no promoted node is needed. The primary at master_ip may then be outside this cluster, in
 * another site.
 */
export function needsDivergenceEvidence(action: string, snapshot: Snapshot, call: AgentCall): boolean {
  if (action !== 'start' || snapshot.postmaster !== undefined || isDataIncomplete(snapshot)) return false;
  if (mustAwaitPrimary({ snapshot, call })) return false;
  return snapshot.lock || hasRogueData({ snapshot, call }) || isRejoinPossible({ snapshot, call });
}

function isRejoinPossible(context: RuleArguments): boolean {
  const { methods, byConsent } = readAllowedRejoinMethods(context);
  return byConsent || (methods.length > 0 && hasPromotedNode(context.snapshot));
}

/**
 * Returns true if the data directory is empty or incomplete, is half rewound, or is about to be replaced by a base
 * backup.
 */
function isDataIncomplete({ rewinding, missing, copy }: Snapshot): boolean {
  return rewinding !== undefined || missing !== undefined || copy?.whole === true;
}

/** Returns true if a base backup may be needed. The agent then queries the size of the primary's data. */
export function mayNeedBaseBackup(snapshot: Snapshot, call: AgentCall): boolean {
  const { methods, byConsent } = readAllowedRejoinMethods({ snapshot, call });
  if (!methods.includes('clone') || snapshot.copy?.whole === true) return false;
  return (
    byConsent || isDataIncomplete(snapshot) || snapshot.evidence?.verdict === 'diverged' || isWalMissing(snapshot, call)
  );
}

function isWalMissing(snapshot: Snapshot, call: AgentCall): boolean {
  return findMissingWalError(snapshot, call) !== undefined;
}

/**
 * Returns the primary's error message if the primary has removed WAL that this standby needs, and there is no
 * restore_command; undefined otherwise.
 */
export function findMissingWalError({ evidence }: Snapshot, call: AgentCall): string | undefined {
  if (evidence?.verdict !== 'same history' || call.parameters.restore_command.trim() !== '') return undefined;
  return evidence.walGone;
}

/**
 * Returns the decision that rewinds or clones this node, or refuses the start; undefined if the data are ready for a
 * start.
 */
export function prepareDataForStart(snapshot: Snapshot, call: AgentCall): Decision | undefined {
  if (snapshot.copy?.whole === true) return lookAgainAfter(...replaceDataSteps);
  if (mustAwaitPrimary({ snapshot, call })) return lookAgainAfter({ do: 'await primary' });
  if (snapshot.missing !== undefined) return cloneOrRefuseMissingData(snapshot.missing, { snapshot, call });
  return snapshot.rewinding === undefined
    ? prepareComparedData(snapshot.evidence, { snapshot, call })
    : resumeRewind(snapshot.rewinding, { snapshot, call });
}

function prepareComparedData(evidence: DivergenceEvidence | undefined, context: RuleArguments): Decision | undefined {
  switch (evidence?.verdict) {
    case 'foreign system':
      return refuseStart(evidence, { code: 'FOREIGN_DATA', local: evidence.local, primary: evidence.primary }, context);
    case 'diverged':
      return resolveDivergence(evidence, context);
    case 'same history':
      return context.snapshot.unarchivedWal === true
        ? lookAgainAfter({ do: 'keep unarchived WAL', end: evidence.end })
        : cloneIfRequired(context);
    case 'unknown':
      return evidence.sameSystem === true && isOnlyCloneRequested(context)
        ? cloneNode([], evidence.because, context)
        : undefined;
    default:
      return undefined;
  }
}

/** Returns true if an administrator has requested a base backup and no other method. */
function isOnlyCloneRequested(context: RuleArguments): boolean {
  const { methods, byConsent } = readAllowedRejoinMethods(context);
  return byConsent && methods.every((method) => method === 'clone');
}

/** Fails the start, and publishes the result of the comparison with the primary in the attribute `evidence`. */
function refuseStart(evidence: DivergenceEvidence, because: Reason, { snapshot, call }: RuleArguments): Decision {
  const record = setOwnAttribute(snapshot, call, { key: 'evidence', value: formatEvidenceAttribute(evidence) });
  return exitAfter(evidence.verdict === 'foreign system' ? 'installed' : 'generic', record, because);
}

function cloneOrRefuseMissingData(
  missing: 'empty' | 'incomplete',
  { snapshot, call }: RuleArguments,
): Decision | undefined {
  return readAllowedRejoinMethods({ snapshot, call }).methods.includes('clone')
    ? cloneNode([], `${call.parameters.pgdata} is ${missing}`, { snapshot, call })
    : exit('installed', { code: 'DATA_MISSING', directory: call.parameters.pgdata, what: missing });
}

/**
 * Decides whether data that have not diverged are still cloned: on an administrator's request, or because the primary
 * has removed needed WAL. Returns undefined if no clone is needed or allowed.
 */
function cloneIfRequired({ snapshot, call }: RuleArguments): Decision | undefined {
  if (isOnlyCloneRequested({ snapshot, call }))
    return cloneNode([], 'an administrator requested it', { snapshot, call });
  const gone = findMissingWalError(snapshot, call);
  if (gone === undefined || !readAllowedRejoinMethods({ snapshot, call }).methods.includes('clone')) return undefined;
  return cloneNode([], gone, { snapshot, call });
}

/** Decides how diverged data are replaced. The WAL that only this node has is always preserved first. */
function resolveDivergence(evidence: DivergedEvidence, { snapshot, call }: RuleArguments): Decision {
  const { methods, accept } = readAllowedRejoinMethods({ snapshot, call });
  const next =
    accept === undefined || accept === evidence.bytes ? chooseRejoinMethod(evidence, methods, snapshot) : undefined;
  if (next === 'rewind') return decideRewindPreparation(evidence, { snapshot, call });
  if (next === undefined) {
    const { bytes, fork, end, primary } = evidence;
    return refuseStart(
      evidence,
      {
        code: 'DIVERGED',
        only: describeLocalOnlyWal(evidence),
        bytes,
        fork,
        end,
        primary,
        values: measureLoss(evidence),
      },
      { snapshot, call },
    );
  }
  const preserveSteps: readonly Step[] =
    snapshot.preservedWal?.complete === true ? [] : [buildPreserveStep(evidence, 'clone')];
  return cloneNode(preserveSteps, describeEvidence(evidence), { snapshot, call }, evidence);
}

/**
 * Returns the first allowed method by which this node can rejoin; undefined if there is none. A failed rewind is
 * repeated only if no other method is allowed.
 */
export function chooseRejoinMethod(
  { rewindable }: DivergedEvidence,
  methods: readonly RejoinMethod[],
  { preservedWal }: Snapshot,
): RejoinMethod | undefined {
  const skipRewind = preservedWal?.noRewind !== undefined && methods.includes('clone');
  return methods.find((method) => method === 'clone' || (rewindable && !skipRewind));
}

function buildPreserveStep(evidence: DivergedEvidence, before: RejoinMethod): Step {
  const { timeline, fork, end } = evidence;
  return { do: 'preserve diverged WAL', folder: buildPreservedWalName(evidence), before, timeline, fork, end };
}

/**
 * Returns the first preparation for a rewind that is not done yet. The order is: crash recovery, saving the diverged
 * WAL, writing the file `rejoin`. While that file exists, the data count as partly rewound, and the server must not
 * start.
 */
function decideRewindPreparation(evidence: DivergedEvidence, { snapshot, call }: RuleArguments): Decision {
  const { preservedWal } = snapshot;
  const name = buildPreservedWalName(evidence);
  const because: Reason = {
    code: 'REWINDING',
    only: describeLocalOnlyWal(evidence),
    primary: evidence.primary,
    folder: name,
    values: measureLoss(evidence),
  };
  const isPreserved =
    preservedWal?.complete === true && preservedWal.noRewind === undefined && evidence.crashed !== true;
  const steps: readonly Step[] = isPreserved
    ? [{ do: 'write file', file: 'rejoin', content: `${name}\n` }]
    : buildStepsBeforeRewind(evidence, { snapshot, call });
  return { ...lookAgainAfter(...steps), because, otherwise: buildRewindFailure(preservedWal?.noRewind) };
}

/**
 * Returns the steps before a rewind. After a crash the server recovers first, which extends the local WAL but adds no
 * transaction. A loss that an administrator has accepted thus stays the same, but its number of bytes would no longer
 * match. So the first step removes that number from the attribute `rejoinConsent`.
 */
function buildStepsBeforeRewind(evidence: DivergedEvidence, { snapshot, call }: RuleArguments): readonly Step[] {
  if (evidence.crashed !== true) return [buildPreserveStep(evidence, 'rewind')];
  const { methods, accept } = readAllowedRejoinMethods({ snapshot, call });
  const consent =
    accept === undefined ? [] : setOwnAttribute(snapshot, call, { key: 'rejoinConsent', value: methods.join(',') });
  return [...consent, { do: 'recover server' }];
}

function buildRewindFailure(message = 'the attempt changed nothing'): NonNullable<Decision['otherwise']> {
  return { exit: 'generic', because: { code: 'REJOIN_FAILED', step: 'rewind', message } };
}

/**
 * The rule for a start while the file `rejoin` marks a rewind as unfinished. Runs or repeats the rewind, or else clones
 * the node. The server must not start on partly rewound data.
 */
function resumeRewind(folder: string, { snapshot, call }: RuleArguments): Decision {
  const { methods } = readAllowedRejoinMethods({ snapshot, call });
  const { rewound, noRewind } = snapshot.preservedWal ?? {};
  if (rewound === true) return lookAgainAfter({ do: 'remove file', file: 'rejoin' });
  if (methods.includes('rewind') && (noRewind === undefined || !methods.includes('clone')))
    return rewindIfPrimaryAnswers(folder, { snapshot, call });
  if (methods.includes('clone'))
    return cloneNode(
      [],
      `a rewind was started and did not finish: ${noRewind ?? 'the parameter rejoin no longer allows a rewind'}`,
      {
        snapshot,
        call,
      },
    );
  return exit('generic', { code: 'REWIND_UNFINISHED', folder });
}

function rewindIfPrimaryAnswers(folder: string, context: RuleArguments): Decision {
  const { evidence, preservedWal } = context.snapshot;
  if (evidence?.verdict !== 'no primary')
    return { ...lookAgainAfter({ do: 'rewind', folder }), otherwise: buildRewindFailure(preservedWal?.noRewind) };
  const { because } = buildRewindFailure(describeEvidence(evidence));
  return awaitPrimaryAnswer(because, context) ?? exit('generic', because);
}

/**
 * The steps that replace the data by a complete base backup. The file `rejoin` is removed first, so that the new data
 * are not rewound with the preserved WAL of the old data.
 */
const replaceDataSteps: readonly Step[] = [
  { do: 'remove file', file: 'rejoin' },
  { do: 'put base backup in place' },
  { do: 'remove file', file: 'PGSQL.lock' },
];

/**
 * The agent takes no further base backup after two failures with the same error. A damaged page makes every attempt
 * fail, and each attempt first copies all data before that page.
 */
const maxIdenticalBackupFailures = 2;

/**
 * Refuses another base backup after two failures with the same error and the same primary. Each new request of an
 * administrator (`cfha rejoin`) allows one more attempt.
 */
function refuseRepeatedBackup({ snapshot, call }: RuleArguments): Decision | undefined {
  const { failedCopy: failed } = snapshot;
  if (
    failed === undefined ||
    failed.count < maxIdenticalBackupFailures ||
    failed.primary !== findPromotedNode(snapshot)
  )
    return undefined;
  if (readAllowedRejoinMethods({ snapshot, call }).byConsent && !failed.byConsent) return undefined;
  const { primary, words, count } = failed;
  const deletion = setOwnAttribute(snapshot, call, { key: 'rejoinConsent', value: undefined });
  const steps: readonly Step[] = [...deletion, ...(failed.byConsent ? [{ do: 'end consent' } as const] : [])];
  return exitAfter('generic', steps, { code: 'COPY_FAILS', primary, node: call.node, count, words });
}

/**
 * Returns the decision to replace the data by a base backup, or to refuse the start if no backup can be taken.
 * `preserveSteps`: the steps that save diverged WAL first. `why`: why the backup is needed, for the log.
 */
function cloneNode(
  preserveSteps: readonly Step[],
  why: string,
  { snapshot, call }: RuleArguments,
  diverged?: DivergedEvidence,
): Decision {
  const again = refuseRepeatedBackup({ snapshot, call });
  if (again !== undefined) return again;
  const source = getBaseBackupFacts(snapshot);
  const because: Reason = { code: 'CLONE_IMPOSSIBLE', why, because: findBackupSourceObstacle(source) ?? '' };
  if ('unknown' in source) return awaitPrimaryAnswer(because, { snapshot, call }) ?? exit('generic', because);
  if (findBackupSourceObstacle(source) !== undefined) return exit('generic', because);
  return {
    // The last step deletes the administrator's request, because it was for this base backup only.
    ...lookAgainAfter(
      ...preserveSteps,
      buildBaseBackupStep(source.bytes, { snapshot, call }),
      ...replaceDataSteps,
      ...setOwnAttribute(snapshot, call, { key: 'rejoinConsent', value: undefined }),
    ),
    because: { code: 'CLONING', why, values: measureLoss(diverged) },
  };
}

function buildBaseBackupStep(bytes: number, { snapshot, call }: RuleArguments): Step {
  const from = findPromotedNode(snapshot);
  const about = {
    ...(from === undefined ? {} : { from }),
    ...(readAllowedRejoinMethods({ snapshot, call }).byConsent ? ({ byConsent: true } as const) : {}),
  };
  return { do: 'take base backup', bytes, ...about };
}

function getBaseBackupFacts({ source }: Snapshot): NonNullable<Snapshot['source']> {
  return source ?? { unknown: 'the primary was not queried' };
}

/** Returns why this node cannot take a base backup of the primary; undefined if it can. */
export function findCloneObstacle(snapshot: Snapshot): string | undefined {
  return findBackupSourceObstacle(getBaseBackupFacts(snapshot));
}

/** Returns why no base backup can be taken; undefined if one can. */
function findBackupSourceObstacle(source: NonNullable<Snapshot['source']>): string | undefined {
  return 'unknown' in source ? source.unknown : findBaseBackupObstacle(source);
}
