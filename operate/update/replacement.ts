// Replaces the data of a region, for a restore and for a major upgrade. The new data are built on the future primary,
// and the former data stay until --accept. On the former primary they are unchanged, and --back returns to them.
// lib/node/data/swap.ts names the directories.
import { callNode } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNode, getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { nodeFilesCall } from '../../lib/node/data/node-files.ts';
import {
  listEarlierDataSteps,
  listStartAndCloneSteps,
  createRegionStartStep,
  createRegionStopStep,
  createStepWhileStopped,
} from './cluster-steps.ts';
import { hasDirectoryCall, swapCall, type SwapStep } from './directories.ts';
import { createStep, type Procedure, type Step } from './procedure.ts';
import { callAsPostgres, listNodes, readNodeControlData, runAsPostgres, type ConnectedRegion } from './region.ts';

/** Returns the directory in which the upgraded or restored data are built. */
export const locateNextData = ({ from }: Procedure): string => `${from.data}.cfha-next`;
/** Returns the directory that holds the data from before the upgrade or restore, until --accept removes them. */
export const locateFormerData = ({ from }: Procedure): string => `${from.data}.cfha-former`;

/** Runs one step of the swap on a node. */
export function runSwapStep(
  region: ConnectedRegion,
  { from, to, stamp }: Procedure,
  { node, step }: Readonly<{ node: string; step: SwapStep }>,
): Promise<void> {
  return callAsPostgres(region, node, swapCall, { step, from: from.data, to: to.data, stamp });
}

/** Runs on each node the step that `select` returns for it. */
export async function runSwapSteps(
  region: ConnectedRegion,
  procedure: Procedure,
  select: (node: string) => SwapStep,
): Promise<void> {
  for (const node of listNodes(region)) await runSwapStep(region, procedure, { node, step: select(node) });
}

/** On the future primary, copies the present configuration files into the new data directory. */
export async function copyConfigurationFiles(
  region: ConnectedRegion,
  { successor, from }: Procedure,
  data: string,
): Promise<void> {
  const archive = `${data}.tar`;
  const where = { on: successor, user: 'postgres', seconds: Infinity };
  await callNode(region.hosts, where, nodeFilesCall, { step: 'save', data: from.data, archive });
  await callNode(region.hosts, where, nodeFilesCall, { step: 'restore', data, archive });
  await runAsPostgres(region, successor, ['rm', '--', archive]);
}

/** Returns the `timeline` attributes of all nodes as one text. Every promotion changes this text. */
export const joinTimelineAttributes = (view: View): string =>
  view.nodes.map((node) => getAttribute(view, node, 'timeline')).join();

/**
 * Returns true if the region has had another primary, or has been restarted, since the procedure began. The new data
 * might lack the commits that were made after such a change.
 */
export const wasPromotedSince = (view: View, { promotions }: Procedure): boolean =>
  joinTimelineAttributes(view) !== promotions;

/**
 * For the steps after the last check: an administrator may have started and stopped the region since an interrupted
 * run.
 */
export function expectNoPromotion(view: View, procedure: Procedure): void {
  if (wasPromotedSince(view, procedure))
    throw new OperationalError('a node was promoted since the start of the procedure. Use --back, then start again');
}

/**
 * Returns the step that renames each node's data directory to DATA.cfha-former. The future primary then gets the new
 * data, and every other node an empty directory.
 */
export function createDirectorySwapStep(region: ConnectedRegion, procedure: Procedure): Step {
  const says = 'give the data of each node the suffix .cfha-former, and put the new data in place';
  return createStepWhileStopped(region, { id: 'swap', says }, (view) => {
    expectNoPromotion(view, procedure);
    return runSwapSteps(region, procedure, () => 'replace');
  });
}

/**
 * Throws if the rollback (--back) cannot return to the former primary's data, which happens in two cases. If the data
 * directories are not renamed yet, a failover may have left later data on another node. If a restore has renamed them,
 * the WAL archive has the restored timeline, which can prevent a start with the former data.
 */
export async function expectRollbackPossible(region: ConnectedRegion, procedure: Procedure, view: View): Promise<void> {
  const { kind, finished, primary, from } = procedure;
  if (!finished.includes('swap')) {
    if (mightHaveChangedData(procedure) && getAttribute(view, findNode(view, primary), 'dataStatus') !== 'LATEST')
      throw new OperationalError(`${primary} no longer has the latest data. Run cfha switchover --to ${primary} first`);
  } else if (kind === 'restore') {
    // A server with the former data must not switch to the restored timeline during recovery. Only `cfha wal restore`
    // hides that timeline from the server, and only if pg_control shows WAL beyond the LSN where that timeline forked.
    // So --back needs an archive that `cfha wal` manages. The former primary must also have shut down cleanly, because
    // that writes the end of WAL into pg_control.
    const { state, timeline } = await readNodeControlData(region, primary, {
      ...from,
      data: locateFormerData(procedure),
    });
    if (!state.startsWith('shut down') || region.spec.postgres.archive?.directory === undefined)
      throw new OperationalError(
        `the former data cannot start with this archive, which has the restored timeline. Save a copy of ${locateFormerData(procedure)}, use --accept, then restore with --to latest --timeline ${timeline}`,
      );
  } else await expectFormerData(region, procedure);
}

/** A machine that has replaced the former primary has only a clone of the new data. */
async function expectFormerData(region: ConnectedRegion, procedure: Procedure): Promise<void> {
  const former = locateFormerData(procedure);
  if (!(await callAsPostgres(region, procedure.primary, hasDirectoryCall, { path: former })))
    throw new OperationalError(`${procedure.primary} no longer has ${former}, so there is no way back. Use --accept`);
}

/**
 * Returns true once the procedure has stopped the region and passed its last check. Any later step may have changed the
 * data.
 */
export const mightHaveChangedData = ({ finished }: Procedure): boolean => finished.includes('last-check');

/**
 * The part of --back that depends on the kind of procedure. `discard` removes unfinished work. `steps` run while the
 * region is stopped.
 */
export type OwnRollback = {
  readonly discard: () => Promise<unknown>;
  readonly steps: readonly Step[];
  /** These run when the region is back. */
  readonly lastSteps?: readonly Step[];
};

/** Returns the steps of --back. */
export function listRollbackSteps(region: ConnectedRegion, procedure: Procedure, own: OwnRollback): readonly Step[] {
  const { primary, successor, from, stamp, config, finished } = procedure;
  const removeNext = createStep('remove-next', `remove ${locateNextData(procedure)}`, async () => {
    if (!mightHaveChangedData(procedure)) await own.discard();
    await runSwapStep(region, procedure, { node: successor, step: 'removeNext' });
  });
  if (!mightHaveChangedData(procedure)) return [removeNext, createRegionStartStep(region, primary)];
  return [
    createRegionStopStep(region, primary),
    createStepWhileStopped(
      region,
      {
        id: 'return-former',
        says: `put the former data of ${primary} back; all other data get the suffix .cfha-abandoned-${stamp}`,
      },
      async () => {
        await own.discard();
        await runSwapSteps(region, procedure, (node) => (node === primary ? 'returnFormer' : 'empty'));
      },
    ),
    ...own.steps,
    // Only data that clients could reach have commits that the former data lack.
    ...(finished.includes('swap') ? listEarlierDataSteps : listStartAndCloneSteps)(region, primary, {
      ...from,
      config,
    }),
    removeNext,
    ...(own.lastSteps ?? []),
  ];
}

/** Returns the steps of --accept, which remove the data from before the upgrade or restore on every node. */
export function listAcceptSteps(region: ConnectedRegion, procedure: Procedure): readonly Step[] {
  return [
    // This step does nothing, but once it is recorded, --back is refused.
    createStep('accept', 'give up the way back', () => Promise.resolve()),
    ...listNodes(region).map((node) =>
      createStep(`remove-former:${node}`, `remove ${locateFormerData(procedure)} on ${node}`, () =>
        runSwapStep(region, procedure, { node, step: 'removeFormer' }),
      ),
    ),
  ];
}
