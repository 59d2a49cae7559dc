// The steps that stop a region for a major upgrade or a restore. What can be known while clients work is checked before
// the stop. If the stop or a later check fails, no data have changed yet, and the region starts again.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { isDisabled } from '../../../lib/pacemaker/stop-record.ts';
import {
  createRegionStartStep,
  createRegionStopStep,
  createStepWhileStopped,
  expectOnlineAndUnpaused,
  isUnmanaged,
} from '../cluster-steps.ts';
import { refuseIf, undoAfter, type Procedure, type Step } from '../procedure.ts';
import { readView, type ConnectedRegion } from '../region.ts';
import { wasPromotedSince } from '../replacement.ts';
import { expectPromotable, expectReplaceable } from './checks.ts';

/**
 * The part that depends on the kind of procedure. Each function throws `OperationalError` if the data must not be
 * replaced.
 */
type OwnChecks = {
  /** Runs while clients work, and may wait. */
  readonly beforeStop: (view: View) => Promise<void>;
  readonly afterStop?: () => Promise<void>;
};

export function listStoppingSteps(region: ConnectedRegion, procedure: Procedure, own: OwnChecks): readonly Step[] {
  const { kind, primary, successor } = procedure;
  const stop = createRegionStopStep(region, primary);
  // A region that was disabled before its restore stays so. That of an upgrade has run.
  let hasRun = kind === 'major upgrade';
  const expectSamePrimary = (view: View): void =>
    refuseIf(wasPromotedSince(view, procedure), `a node was promoted since the start of the ${kind}`);
  const checkAndStop = async (): Promise<void> => {
    const view = await readView(region);
    hasRun ||= !isDisabled(view);
    expectOnlineAndUnpaused(view);
    expectSamePrimary(view);
    await expectReplaceable(region, procedure, kind === 'restore');
    // The stop of an interrupted upgrade has left no server to ask.
    if (kind === 'restore' || !isDisabled(view)) await own.beforeStop(view);
    const present = await readView(region);
    expectSamePrimary(present);
    expectPromotable(present, successor);
    await stop.run();
  };
  const lastCheck = createStepWhileStopped(
    region,
    { id: 'last-check', says: 'prove that no failover has happened meanwhile' },
    async (view) => {
      expectSamePrimary(view);
      await own.afterStop?.();
    },
  );
  const startAgain = async (error: unknown): Promise<never> => {
    if (!(error instanceof OperationalError) || !hasRun) throw error;
    const view = await readView(region);
    if (!isDisabled(view) || view.maintenance || isUnmanaged(view)) throw error;
    const start = createRegionStartStep(region, primary);
    region.report(`  This step has failed, and no data have changed. So cfha will ${start.says}`);
    return undoAfter(error, start.run);
  };
  return [{ ...stop, run: checkAndStop }, lastCheck].map((step) => ({
    ...step,
    run: () => step.run().catch(startAgain),
  }));
}
