// Plans the update, upgrade or restore that a command begins or continues. Throws `OperationalError` for a refusal, and
// changes nothing.
import { commandsByKind } from '../../bootstrap/engine/procedure-guard.ts';
import { dirname } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { findNode, getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import type { ServerSettings } from '../../lib/postgres/second-server/settings.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { findDamagedNodes } from '../../status/judge/nodes/job-findings.ts';
import { expectOnlineAndUnpaused } from './cluster-steps.ts';
import { findOuterConfig } from './configuration.ts';
import { describeLogicalReplicationLosses } from './feeds/positions.ts';
import { describeFirstTasks, describeMissingBackup } from './first-backup.ts';
import { findInstallation } from './installation.ts';
import { describeAutomaticRollback, describeUpgradeRollback, listMajorUpgradeSteps } from './major.ts';
import { expectNoNodeChange, expectRollbackNodes, expectSameNodes } from './membership.ts';
import { describeStart, readProcedure, refuseIf, type Procedure, type ProcedurePlan, type Step } from './procedure.ts';
import { expectKnownVersion, listNodes, readView, runAsPostgres, type ConnectedRegion } from './region.ts';
import {
  expectRollbackPossible,
  mightHaveChangedData,
  joinTimelineAttributes,
  listAcceptSteps,
  listRollbackSteps,
  type OwnRollback,
} from './replacement.ts';
import { describeUnloggedTables, planAbandonment, planRollingSteps } from './rolling-plan.ts';
import {
  expectStreaming,
  expectSwitchoverPossible,
  listRollingSteps,
  repeatUndoneStops,
  type RollingOptions,
} from './rolling.ts';
import { expectPromotable, expectReplaceable } from './stopping/checks.ts';
import { expectUpgradable } from './stopping/upgrade-checks.ts';
import { isDisabled } from '../../lib/pacemaker/stop-record.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';

/** What `cfha backup restore-region` contributes to a procedure. */
export type Restore = {
  /** The options that select the point to restore, such as `--to`, as `cfha backup restore` takes them. */
  readonly target: readonly string[];
  /** The same options before their time was resolved. */
  readonly typedTarget: readonly string[];
  readonly listSteps: (region: ConnectedRegion, procedure: Procedure) => readonly Step[];
  readonly describeLosses: (region: ConnectedRegion, procedure: Procedure) => Promise<readonly string[]>;
  readonly describeRollback: (region: ConnectedRegion, procedure: Procedure) => OwnRollback;
};

export type ProcedureRequest = RollingOptions & {
  /** Undefined for an update. */
  readonly restore?: Restore | undefined;
  /** True for a major upgrade. */
  readonly isMajor?: boolean | undefined;
  /** The values of --set, which replace those of an earlier run. */
  readonly settings?: ServerSettings | undefined;
  /**
   * `back`: the option --back, which undoes or abandons the procedure. `accept`: --accept, which removes the former
   * data.
   */
  readonly back?: boolean | undefined;
  readonly accept?: boolean | undefined;
};

function selectKind({ restore, isMajor }: ProcedureRequest): Procedure['kind'] {
  if (restore !== undefined) return 'restore';
  return isMajor === true ? 'major upgrade' : 'rolling update';
}

/** The command that has started a restore also continues it, although its "10 minutes ago" now means a later time. */
function hasSameTarget({ target, typedTarget, awaitsAccept }: Procedure, { restore }: ProcedureRequest): boolean {
  if (restore === undefined || target.join() === restore.target.join()) return true;
  return !awaitsAccept && typedTarget?.join() === restore.typedTarget.join();
}

/**
 * Returns the plan for a new update, upgrade or restore. If the region has an unfinished one, the plan continues or
 * ends that one.
 */
export async function planProcedure(
  region: ConnectedRegion,
  request: ProcedureRequest,
  startMs = timeOfDayMs(),
): Promise<ProcedurePlan> {
  const recorded = await readProcedure(region);
  if (recorded === undefined) {
    refuseIf(
      request.back === true || request.accept === true,
      'no update or restore is in progress or waiting for --accept',
    );
    return planForward(region, await planNewProcedure(region, request, { startMs }), request);
  }
  const { kind, rolledBack, target } = recorded;
  const ends = kind === 'rolling update' ? '--back' : '--accept or --back';
  refuseIf(
    kind !== selectKind(request),
    `a ${kind} is unfinished. Continue it with ${commandsByKind[kind]}, or end it by that command with ${ends}`,
  );
  if (request.back === true) return planRollback(region, recorded, request);
  refuseIf(rolledBack !== undefined, 'a rollback is in progress. Continue it with --back');
  if (request.accept === true) return planAccept(region, recorded);
  refuseIf(
    !hasSameTarget(recorded, request),
    `a restore with ${target.join(' ')} is unfinished. Continue it, or end it with --accept or --back`,
  );
  if (await isWithoutEffect(region, recorded)) return planFreshStart(region, request, { startMs, recorded });
  if (kind !== 'rolling update') await readViewOfListedNodes(region);
  return planForward(region, recorded, request);
}

/** Returns true if nothing that the recorded attempt has done binds the next one to its nodes. */
async function isWithoutEffect(region: ConnectedRegion, recorded: Procedure): Promise<boolean> {
  const { kind, finished } = recorded;
  if (kind === 'rolling update')
    return finished.length === 0 && !(await readView(region)).nodes.some(({ standby }) => standby);
  if (mightHaveChangedData(recorded)) return false;
  // Only a running region can repeat the dry run.
  return kind === 'restore' || finished.length === 0 || !isDisabled(await readView(region));
}

/** `recorded`: an earlier attempt of the same command. */
type Attempt = { readonly startMs: number; readonly recorded?: Procedure };

/**
 * Days may have passed since the recorded attempt, so all its facts are read again. Only the administrator's choices
 * stay.
 */
async function planFreshStart(
  region: ConnectedRegion,
  request: ProcedureRequest,
  attempt: Required<Attempt>,
): Promise<ProcedurePlan> {
  const { kind, settings, target, typedTarget } = attempt.recorded;
  const fresh = await planNewProcedure(region, request, attempt);
  const plan = await planForward(region, { ...fresh, settings, target, typedTarget }, request);
  const copy = kind === 'restore' ? ' Its restored copy is replaced if that is outdated.' : '';
  return {
    ...plan,
    losses: [`An earlier attempt has changed no data, so the ${kind} starts over.${copy}`, ...plan.losses],
  };
}

/** Throws unless the cluster has exactly the nodes of the region file. */
async function readViewOfListedNodes(region: ConnectedRegion): Promise<View> {
  const view = await readView(region);
  expectNoNodeChange(view);
  expectSameNodes(view, listNodes(region));
  return view;
}

async function planNewProcedure(
  region: ConnectedRegion,
  { restore, pause, isMajor = false }: ProcedureRequest,
  { startMs, recorded }: Attempt,
): Promise<Procedure> {
  const view = await readViewOfListedNodes(region);
  expectOnlineAndUnpaused(view);
  await expectKnownVersion(region, view, listNodes(region));
  const { pgdata: data, pgctl, config, rejoin } = readAgentParameters(view);
  const from = { data, bindir: dirname(pgctl) };
  const [primary = '', ...more] = listNodes(region).filter(
    (node) => getAttribute(view, findNode(view, node), 'dataStatus') === 'LATEST',
  );
  refuseIf(
    primary === '' || more.length > 0,
    'the cluster does not record exactly one node as the last primary. See cfha status',
  );
  const common = {
    primary,
    from,
    promotions: joinTimelineAttributes(view),
    ...describeStart(startMs),
  };
  const procedure: Procedure =
    restore === undefined
      ? { ...common, ...(await describeUpdate(region, view, { primary, from, isMajor })) }
      : {
          ...common,
          kind: 'restore',
          successor: primary,
          to: from,
          target: [...restore.target],
          typedTarget: [...restore.typedTarget],
        };
  if (procedure.kind === 'rolling update') {
    await expectSwitchoverPossible(region, procedure, { pause });
    return procedure;
  }
  refuseIf(
    rejoin.length === 0,
    'the agent’s parameter rejoin allows no method, so the agent cannot clone the standbys afterwards. Set rejoin=rewind',
  );
  const replacement = { ...procedure, config: findOuterConfig(config, data) };
  expectPromotable(view, procedure.successor);
  await expectReplaceable(region, replacement, recorded?.kind === 'restore');
  if (procedure.kind === 'major upgrade') await expectUpgradable(region, procedure);
  return replacement;
}

/** Throws unless the region file names a later major version for a major upgrade, and the present one otherwise. */
async function describeUpdate(
  region: ConnectedRegion,
  view: View,
  { primary, from, isMajor }: Pick<Procedure, 'primary' | 'from'> & { readonly isMajor: boolean },
): Promise<Pick<Procedure, 'kind' | 'successor' | 'to' | 'target'>> {
  expectStreaming(view);
  refuseIf(findDamagedNodes(view).length > 0, 'cfha scan has found damaged data on a node. See cfha status');
  const present = Number(await runAsPostgres(region, primary, ['head', '-c', '3', `${from.data}/PG_VERSION`]));
  const { version = present } = region.spec.postgres;
  refuseIf(
    !(version >= present),
    `postgres.version is ${version}, but the region runs ${present}. PostgreSQL cannot be downgraded`,
  );
  refuseIf(
    isMajor && version === present,
    'the region already runs the version of its file. Raise postgres.version there',
  );
  refuseIf(
    !isMajor && version > present,
    `postgres.version is ${version}, but the region runs ${present}. For a major upgrade, run cfha upgrade-postgres`,
  );
  const successor = listNodes(region).find((node) => node !== primary && !isReader(findNode(view, node)));
  const common = { successor: successor ?? '', target: [] };
  return version === present
    ? { ...common, kind: 'rolling update', to: from }
    : { ...common, kind: 'major upgrade', to: await findInstallation(region, version) };
}

const listDataReplacementSteps = (
  region: ConnectedRegion,
  procedure: Procedure,
  { restore, pause }: ProcedureRequest,
) => restore?.listSteps(region, procedure) ?? listMajorUpgradeSteps(region, procedure, pause);

async function planRollingUpdate(
  region: ConnectedRegion,
  procedure: Procedure,
  request: ProcedureRequest,
): Promise<ProcedurePlan> {
  const steps = listRollingSteps(region, procedure, request);
  const plan = await planRollingSteps(region, { procedure, steps, user: 'postgres' });
  return { ...plan, procedure: await repeatUndoneStops(region, plan) };
}

const replaceSettings = (procedure: Procedure, { settings }: ProcedureRequest): Procedure =>
  settings === undefined
    ? procedure
    : { ...procedure, settings: Object.entries(settings).map(([name, value]) => `${name}=${value}`) };

/** Returns the plan that starts or continues a procedure, as opposed to the plans for --back and --accept. */
async function planForward(
  region: ConnectedRegion,
  recorded: Procedure,
  request: ProcedureRequest,
): Promise<ProcedurePlan> {
  const procedure = replaceSettings(recorded, request);
  if (procedure.kind === 'rolling update') return planRollingUpdate(region, procedure, request);
  const { restore } = request;
  // A continued procedure has had its consent.
  const isNew = procedure.finished.length === 0;
  const unlogged = isNew ? await describeUnloggedTables(region, procedure) : [];
  return {
    procedure,
    loses: isNew && (restore !== undefined || unlogged.length > 0),
    steps: listDataReplacementSteps(region, procedure, request),
    findProblemAtEnd: () => describeMissingBackup(region, procedure),
    losses: [
      ...(restore ? await restore.describeLosses(region, procedure) : []),
      ...unlogged,
      ...(await describeLogicalReplicationLosses(region, procedure)),
      ...describeAutomaticRollback(procedure),
    ],
    next: `${restore ? 'take a full backup' : describeFirstTasks(region)} and test the application. Then --accept removes the former data, or --back returns to them`,
  };
}

/**
 * Returns the plan for --back, which returns to the data from before an upgrade or restore, or abandons a rolling
 * update.
 */
async function planRollback(
  region: ConnectedRegion,
  recorded: Procedure,
  { restore }: ProcedureRequest,
): Promise<ProcedurePlan> {
  const procedure = { ...recorded, rolledBack: recorded.rolledBack ?? [] };
  if (procedure.kind === 'rolling update') return planAbandonment(procedure);
  refuseIf(
    procedure.finished.includes('accept'),
    'the removal of the former data has started. Continue it with --accept',
  );
  const view = await readViewOfListedNodes(region);
  expectRollbackNodes(view, procedure);
  if (!procedure.rolledBack.includes('stop-region')) await expectRollbackStartable(region, procedure, view);
  const steps = listRollbackSteps(
    region,
    procedure,
    (restore?.describeRollback ?? describeUpgradeRollback)(region, procedure),
  );
  return {
    procedure,
    steps,
    loses: mightHaveChangedData(procedure) && procedure.rolledBack.length === 0,
    losses: mightHaveChangedData(procedure)
      ? [`The region loses all commits since the ${procedure.kind} of ${procedure.stamp}.`]
      : [],
  };
}

/** Also for a continued rollback, until that has stopped the region. */
async function expectRollbackStartable(region: ConnectedRegion, procedure: Procedure, view: View): Promise<void> {
  await expectRollbackPossible(region, procedure, view);
  if (!mightHaveChangedData(procedure)) return;
  expectOnlineAndUnpaused(view);
  expectPromotable(view, procedure.primary);
}

/** Returns the plan for --accept, which deletes the data from before the upgrade or restore. */
async function planAccept(region: ConnectedRegion, procedure: Procedure): Promise<ProcedurePlan> {
  refuseIf(!procedure.awaitsAccept, `the ${procedure.kind} is unfinished. Continue it without --accept`);
  expectStreaming(await readView(region));
  const lack = procedure.finished.includes('accept') ? undefined : await describeMissingBackup(region, procedure);
  refuseIf(lack !== undefined, `--accept removes the former data. ${lack ?? ''}`);
  return { procedure, steps: listAcceptSteps(region, procedure), losses: [] };
}
