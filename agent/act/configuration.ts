// Executes the steps that change or load the configuration file, which administrators and their programs write too. The
// agent changes no file that a program has open for writing, and lets the server load no configuration that lacks an
// include line.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { asPathOwner, asServiceUser, asTargetOwner } from '../../lib/host/files/as-owner.ts';
import { extendFile, readText, replaceFile, rewriteFile } from '../../lib/host/files/disk.ts';
import type { FileWriter } from '../../lib/host/processes/activity.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import {
  buildIncludedPath,
  findActiveWriter,
  findConfigWriter,
  lacksRegionSettings,
} from '../look/configuration/includes.ts';
import { readLostIncludes } from '../look/files.ts';
import type { Reason } from '../reasons.ts';
import { buildAgentConfigPath, formatAgentConfig, needsAgentConfig } from '../rules/settings/agent-config.ts';
import { addIncludeLines, changeIncludeLine } from '../rules/settings/include-line.ts';
import { describeStep, type IncludedFile, type Step } from '../steps.ts';
import type { NamedStep, StepOutcome } from './outcome.ts';
import { reloadServer } from './server.ts';

/** How long an action that starts the server waits for a program that writes the configuration file. */
const maxWriterWaitMs = 30_000;
const pollMs = 500;

const buildFailure = (step: Step, message: string): Reason => ({
  code: 'STEP_FAILED',
  step: describeStep(step),
  message,
});
const describeWriter = ({ pid, file }: FileWriter): string => `process ${pid} is writing ${file}`;

export async function changeIncludeLines(
  step: NamedStep<'include in configuration' | 'remove from configuration'>,
  context: ActionContext,
): Promise<StepOutcome> {
  const { call } = context;
  const message = await (step.do === 'remove from configuration'
    ? editConfig(rewriteFile, (text) => changeIncludeLine(text, buildIncludedPath(step.file, call), false), context)
    : include([step.file], context));
  if (message === undefined) return {};
  return watchesRunningServer(context)
    ? { remark: buildFailure(step, message) }
    : { failed: buildFailure(step, message) };
}

export async function restoreIncludeLines(
  step: NamedStep<'restore include lines'>,
  context: ActionContext,
): Promise<StepOutcome> {
  const message = await include(step.files, context);
  if (message !== undefined) return { remark: buildFailure(step, message) };
  return step.withoutReload === true ? {} : reloadWholeConfiguration(step, context);
}

/** Such an action neither waits for another program, nor fails because of it. */
function watchesRunningServer({ action }: ActionContext): boolean {
  return action === 'monitor' || action === 'notify';
}

/** Adds the lines for these files and for the region's settings. */
function include(files: readonly IncludedFile[], context: ActionContext): Promise<string | undefined> {
  const { call, user } = context;
  const own = files.filter((file) => file !== 'cfha.conf').map((file) => buildIncludedPath(file, call));
  const add = (text: string): string =>
    addIncludeLines(text, own, { withRegion: asServiceUser(user, () => lacksRegionSettings(text, call)) });
  return editConfig(extendFile, add, context);
}

/** Returns why the file could not be changed. */
async function editConfig(
  write: typeof rewriteFile,
  change: (text: string) => string,
  context: ActionContext,
): Promise<string | undefined> {
  const { config } = context.call.parameters;
  const text = asTargetOwner(config, context.user, () => readText(config));
  if (text !== undefined && change(text) === text) return undefined;
  const writer = await awaitWriter(context);
  if (writer !== undefined) return describeWriter(writer);
  try {
    asTargetOwner(config, context.user, () => write(config, change));
    return undefined;
  } catch (error) {
    return formatErrorMessage(error);
  }
}

/** Returns the program that still writes the file. */
async function awaitWriter(context: ActionContext): Promise<FileWriter | undefined> {
  const endMs =
    monotonicMs() + (watchesRunningServer(context) ? 0 : Math.min(maxWriterWaitMs, timeLeftMs(context) / 2));
  for (; ; await sleep(pollMs)) {
    const writer = findConfigWriter(context);
    if (writer === undefined || monotonicMs() >= endMs) return writer;
  }
}

/**
 * Restores lost include lines, and writes the agent's config_file. Returns a failure if the server would start without
 * the settings of a file.
 */
export async function prepareConfigForStart(step: Step, context: ActionContext): Promise<StepOutcome | undefined> {
  const lost = readLostIncludes(context);
  const message =
    (lost.length === 0 ? undefined : await include(lost, context)) ??
    (needsAgentConfig(context.call) ? writeAgentConfig(context) : undefined);
  return message === undefined ? undefined : { failed: buildFailure(step, message) };
}

export function restoreAgentConfig(step: Step, context: ActionContext): StepOutcome {
  const message = writeAgentConfig(context);
  return message === undefined ? {} : { remark: buildFailure(step, message) };
}

/** Returns why the file could not be written. A file with the right text stays, because the disk may be full. */
function writeAgentConfig({ call, user }: ActionContext): string | undefined {
  const path = buildAgentConfigPath(call);
  const text = formatAgentConfig(call);
  try {
    asPathOwner(path, user, () => {
      if (readText(path) !== text) replaceFile(path, text, { ...user, mode: 0o644 });
    });
    return undefined;
  } catch (error) {
    return formatErrorMessage(error);
  }
}

/**
 * A reload that is left out is as safe as an agent that is killed before it. The next monitor finds that it is still
 * due.
 */
export function reloadWholeConfiguration(step: Step, context: ActionContext): StepOutcome {
  const lost = readLostIncludes(context);
  if (lost.length > 0)
    return { remark: buildFailure(step, `${context.call.parameters.config} does not include ${lost.join(', ')}`) };
  const writer = findActiveWriter(context);
  return writer === undefined ? reloadServer(context) : { remark: buildFailure(step, describeWriter(writer)) };
}
