// Executes the steps that the rules have decided.
import { setTimeout as sleep } from 'node:timers/promises';
import { removeFuturePreparedFiles } from '../../lib/postgres/recovery/prepared-files.ts';
import { attributes } from '../../meta/attributes.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { changeNodeAttribute } from '../../lib/pacemaker/cib/state.ts';
import { executeClosureStep } from '../address/closure.ts';
import { executeEarlyAddressStep } from '../address/early.ts';
import {
  changeIncludeLines,
  prepareConfigForStart,
  reloadWholeConfiguration,
  restoreAgentConfig,
  restoreIncludeLines,
} from './configuration.ts';
import { executeFileStep, prepareDirectories } from './files.ts';
import { archiveFirstSegment, findStartFailure, promoteServer, startServer } from './pg-ctl.ts';
import { executeRejoinJobStep } from './rejoin-job.ts';
import { executeRejoinStep } from './rejoin.ts';
import { endSessions, killOwnOrphans, executeSlotStep, runCheckpoint, resumeReplay, stopServer } from './server.ts';
import { executeSlotFetch, executeSlotInstall, executeSlotMarking } from './recovery/slots.ts';
import { executeSummarizerStep, pauseSummarizerBeforeStart } from './recovery/summarizer.ts';
import { executeFetchStep } from './recovery/unsent-wal.ts';
import { recordCommitWait } from '../records/commit-wait.ts';
import type { ActionCache } from '../look/look.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { describeProgramExit, convertExitToOutcome, type StepOutcome, type NamedStep } from './outcome.ts';
import type { Reason } from '../reasons.ts';
import type { Step } from '../steps.ts';

/**
 * Lets a server that was rewound or cloned take its prepared transactions from the WAL. A failure does not fail the
 * start.
 */
async function tidyPreparedFiles({ call, user, exec }: ActionContext): Promise<StepOutcome> {
  const message = await removeFuturePreparedFiles({
    pgctl: call.parameters.pgctl,
    data: call.parameters.pgdata,
    user,
    exec,
  });
  return message === undefined ? {} : { remark: { code: 'STEP_FAILED', step: 'check pg_twophase', message } };
}

/** Executes one step of a decision, and returns whether the step has failed or has caused a warning. */
export async function executeStep(step: Step, context: ActionContext, cache: ActionCache): Promise<StepOutcome> {
  switch (step.do) {
    case 'set attribute':
      return setAttribute(step, context, cache);
    case 'write file':
    case 'remove file':
      return executeFileStep(step, context);
    case 'include in configuration':
    case 'remove from configuration':
      return changeIncludeLines(step, context);
    case 'restore include lines':
      return restoreIncludeLines(step, context);
    case 'restore config_file':
      return restoreAgentConfig(step, context);
    case 'make directories':
      return prepareDirectories(step, context);
    case 'start server':
      return (
        (await prepareConfigForStart(step, context)) ?? {
          preparations: [await pauseSummarizerBeforeStart(context), await tidyPreparedFiles(context)],
          ...(await startServer(step, context, cache)),
        }
      );
    case 'promote server':
      return { preparations: [recordCommitWait(context.call, false)], ...(await promoteServer(step, context, cache)) };
    case 'continue promotion':
      return promoteServer(step, context, cache);
    case 'fetch unsent WAL':
      return executeFetchStep(step, context);
    case 'fetch slots':
      return executeSlotFetch(step, context, cache);
    case 'install slots':
      return executeSlotInstall(step, context, cache);
    case 'mark slots':
      return executeSlotMarking(step, context);
    case 'archive first segment':
      return archiveFirstSegment(context);
    case 'await primary':
      return wait({ do: 'wait', ms: 2000, rereadsCib: true }, context, cache);
    case 'report ended server':
      return { failed: await findStartFailure(context, cache, { message: 'the server exited after its start' }) };
    case 'stop server':
      return stopServer(step, context);
    case 'kill orphans':
      return killOwnOrphans(context);
    case 'reload server':
      return reloadWholeConfiguration(step, context);
    case 'end sessions':
      return endSessions(context);
    case 'checkpoint':
      return runCheckpoint(context);
    case 'resume replay':
      return resumeReplay(context);
    case 'pause summarizer':
    case 'resume summarizer':
      return executeSummarizerStep(step, context);
    case 'create slot':
    case 'drop slot':
    case 'renew slot':
    case 'enable slot failover':
      return executeSlotStep(step, context);
    case 'recover server':
    case 'preserve diverged WAL':
    case 'keep unarchived WAL':
    case 'rewind':
    case 'take base backup':
    case 'put base backup in place':
    case 'remove old data':
      return executeRejoinStep(step, context);
    case 'start rejoin':
    case 'end rejoin':
    case 'end consent':
      return executeRejoinJobStep(step, context);
    case 'close addresses':
    case 'open addresses':
      return executeClosureStep(step, context);
    case 'add early address':
    case 'remove early address':
      return executeEarlyAddressStep(step, context);
    case 'ban this node':
      return convertExitToOutcome(step, await context.exec({ argv: banArgv(context), timeoutMs: timeLeftMs(context) }));
    case 'wait':
      return wait(step, context, cache);
  }
}

async function wait(step: NamedStep<'wait'>, context: ActionContext, cache: ActionCache): Promise<StepOutcome> {
  await sleep(Math.min(step.ms, timeLeftMs(context)));
  if (step.rereadsCib === true) cache.isClusterRead = false;
  return {};
}

/** Returns the command that adds a location constraint, which keeps the resource off this node. */
function banArgv({ call }: ActionContext): Argv {
  return ['crm_resource', '-B', '-r', call.instance, '-N', call.node, '-Q'];
}

async function setAttribute(
  step: NamedStep<'set attribute'>,
  context: ActionContext,
  cache: ActionCache,
): Promise<StepOutcome> {
  const { name, lifetime } = attributes[step.key];
  const attribute = name(context.call.resource);
  // A node's name may have upper-case letters in the CIB. The snapshot has the node's name in lower case.
  const node = getOwn(cache.cluster?.nodes, step.node)?.name ?? step.node;
  const limitMs = lifetime === 'forever' ? context.call.parameters.crm_attr_timeout * 1000 : 10_000;
  const argv = writeAttributeArgv({ node, name: attribute, lifetime, value: step.value });
  const result = await runAttributeWrite({ argv, limitMs, isRequired: step.must === true }, context);
  if (result.code === 0) {
    cacheAttribute(cache, step, { attribute, lifetime });
    return {};
  }
  const reason: Reason = {
    code: 'ATTRIBUTE_NOT_WRITTEN',
    attribute: `${attribute} of ${node}`,
    message: describeProgramExit(result),
  };
  return step.must === true ? { failed: reason } : { remark: reason };
}

/** `limitMs`: the time limit of one attempt. `isRequired`: the action fails without the attribute. */
type AttributeWrite = { readonly argv: Argv; readonly limitMs: number; readonly isRequired: boolean };

const minWriteTimeoutMs = 500;

/**
 * Returns the result of the last attempt to write an attribute. A required write that times out is repeated until the
 * action's deadline. After the loss of a node, writes of the CIB block until Corosync has formed the new membership.
 * That must not fail a healthy primary.
 */
async function runAttributeWrite(
  { argv, limitMs, isRequired }: AttributeWrite,
  context: ActionContext,
): Promise<Result> {
  for (;;) {
    const timeoutMs = Math.max(minWriteTimeoutMs, Math.min(limitMs, timeLeftMs(context)));
    const result = await context.exec({ argv, timeoutMs });
    if (!isRequired || result.failure !== 'timed out' || timeLeftMs(context) < minWriteTimeoutMs) return result;
  }
}

/** Applies the written value to the cached CIB, so that the agent does not read the CIB again. */
function cacheAttribute(
  cache: ActionCache,
  step: NamedStep<'set attribute'>,
  to: { attribute: string; lifetime: 'reboot' | 'forever' },
): void {
  const node = getOwn(cache.cluster?.nodes, step.node);
  if (cache.cluster === undefined || node === undefined) return;
  const changed = changeNodeAttribute(node, { lifetime: to.lifetime, name: to.attribute, value: step.value });
  cache.cluster = { ...cache.cluster, nodes: { ...cache.cluster.nodes, [step.node]: changed } };
}
