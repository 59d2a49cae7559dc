// The state of a running drill, and the functions that poll the system under test.
import { setTimeout as sleep } from 'node:timers/promises';
import type { TransferClients } from '../client/transfers.ts';
import type { Writer } from '../client/writer.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { TransferSummary } from '../measure/transfers.ts';
import type { DrillBaseline, Drill, DrillObservation, HostStates, TimedTrial } from './drill.ts';
import type { PerformedStep } from './result.ts';
import type { DrillContext, SystemUnderTest } from './system.ts';

export const pollIntervalMs = 500;

export class DrillInterrupted extends Error {}
export class StepFailed extends Error {}

export type DrillRun<Baseline extends DrillBaseline, State> = {
  readonly drill: Drill<Baseline, State>;
  readonly baseline: Baseline;
  readonly system: SystemUnderTest<Baseline, State>;
  readonly writer: Writer;
  /**
   * The hosts' states before the current failure: read at the start of the drill, and again after each step of the kind
   * `healthy`.
   */
  before: HostStates<State>;
  readonly steps: PerformedStep[];
  readonly trials: TimedTrial[];
  /** The number of acknowledged writes when the current step began. */
  writesBeforeStep: number;
  /** The time of each failure that a step caused. */
  readonly breaksMs: number[];
  /**
   * True if an administrator has interrupted the drill. cfha then still undoes the failures that the drill has caused.
   */
  interrupted: boolean;
  stopLoad: (() => Promise<void>) | undefined;
  transferClients?: TransferClients | undefined;
  transfers?: TransferSummary | undefined;
};

/** Returns the current state of every host, and the progress of the client's writes. */
export async function observeSystem<S extends DrillBaseline, State>({
  system,
  writer,
  before,
  writesBeforeStep,
}: DrillRun<S, State>): Promise<DrillObservation<State>> {
  const states = await system.observe();
  const sinceAcknowledgedMs = timeOfDayMs() - writer.lastAcknowledgedMs();
  return { states, before, sinceAcknowledgedMs, writesInStep: writer.acknowledged() - writesBeforeStep };
}

/** Waits until the next observation is due. Throws `DrillInterrupted` if an administrator has interrupted the drill. */
export async function waitForNextPoll({ isInterrupted }: DrillContext): Promise<void> {
  if (isInterrupted()) throw new DrillInterrupted();
  await sleep(pollIntervalMs);
}
