// Executes the steps that carry the consumers' slots from the last primary.
import { buffer, text } from 'node:stream/consumers';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { readConfiguredValues } from '../../../lib/postgres/data/crash-recovery.ts';
import { adoptSlots } from '../../../lib/postgres/slots/adoption.ts';
import { parseSlotBundle, type SlotBundle } from '../../../lib/postgres/slots/bundle.ts';
import { installSlots, markSlotsOfPrimary } from '../../../lib/postgres/slots/install.ts';
import { requestSegment, requestSlots } from '../../../lib/postgres/wal/unsent/channel.ts';
import { timeLeftMs, type ActionContext } from '../../context.ts';
import type { ActionCache } from '../../look/look.ts';
import type { NamedStep, StepOutcome } from '../outcome.ts';
import { buildSuperuserTarget } from '../server.ts';
import { findEndpoint } from './unsent-wal.ts';

/** The rest of the action's time belongs to the promotion. */
const limitTime = (context: ActionContext, limitMs = Infinity): AbortSignal =>
  AbortSignal.timeout(Math.ceil(Math.min(limitMs, timeLeftMs(context) / 2)));

const describeFailure = (error: unknown, signal: AbortSignal): string =>
  signal.aborted ? 'the transfer has not ended in time' : formatErrorMessage(error);

/** Returns the slots that need a restart. */
async function fetchSlots(
  { from, names }: NamedStep<'fetch slots'>,
  context: ActionContext,
  signal: AbortSignal,
): Promise<SlotBundle> {
  const { user, call } = context;
  const { pgdata: data, config, start_opt: options } = call.parameters;
  const offered = parseSlotBundle(await text(requestSlots(findEndpoint(from, call.node), signal)));
  const slots = offered.slots.filter(({ name }) => names.includes(name));
  const missing = names.filter((name) => !slots.some((slot) => slot.name === name));
  if (missing.length > 0) throw new OperationalError(`it no longer has ${missing.join(', ')}`);
  const configured = asServiceUser(user, () => readConfiguredValues({ data, config, options }));
  return adoptSlots({ ...offered, slots }, { data, user, configured, superuser: buildSuperuserTarget(context) });
}

/** The next snapshot has the result, so a failure does not fail the step. */
export async function executeSlotFetch(
  step: NamedStep<'fetch slots'>,
  context: ActionContext,
  cache: ActionCache,
): Promise<StepOutcome> {
  const signal = limitTime(context, step.limitMs);
  try {
    const bundle = await fetchSlots(step, context, signal);
    cache.fetchedSlots = { from: step.from, bundle };
    cache.slotFetch = { state: bundle.slots.length === 0 ? 'done' : 'waiting' };
    return {};
  } catch (error) {
    const because = describeFailure(error, signal);
    cache.slotFetch = { state: 'failed', because };
    return { remark: { code: 'SLOTS_NOT_CARRIED', node: step.from, because } };
  }
}

export async function executeSlotInstall(
  { must }: NamedStep<'install slots'>,
  context: ActionContext,
  cache: ActionCache,
): Promise<StepOutcome> {
  if (cache.fetchedSlots === undefined) throw new Error('no slots were fetched');
  const { from, bundle } = cache.fetchedSlots;
  const signal = limitTime(context);
  cache.slotFetch = { state: 'done' };
  try {
    const endpoint = findEndpoint(from, context.call.node);
    const owner = { data: context.call.parameters.pgdata, user: context.user };
    await installSlots(bundle, owner, (name) => buffer(requestSegment(name, endpoint, signal)));
    return {};
  } catch (error) {
    const reason = { code: 'SLOTS_NOT_CARRIED', node: from, because: describeFailure(error, signal) } as const;
    return must ? { failed: reason } : { remark: reason };
  }
}

/** A full disk must not keep the server from starting. */
export function executeSlotMarking(step: NamedStep<'mark slots'>, { call, user }: ActionContext): StepOutcome {
  try {
    markSlotsOfPrimary(step.names, { data: call.parameters.pgdata, user });
    return {};
  } catch (error) {
    return { remark: { code: 'STEP_FAILED', step: step.do, message: formatErrorMessage(error) } };
  }
}
