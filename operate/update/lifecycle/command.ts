// Runs `cfha stop`, `cfha start` and `cfha remove`. Each plans from the state of the nodes, and has only steps that are
// safe to repeat.
import { dirname, resolve } from 'node:path';
import {
  describeLockFailure,
  findLockedNode,
  lockNodes,
  warnInPlaceOfLock,
} from '../../../bootstrap/engine/nodes-lock.ts';
import { readRegionSpec } from '../../../region/file/file-without-passwords.ts';
import { getCurrentChange } from '../../../lib/changes/current.ts';
import { performChange, type ChangeOptions, type ChangeTerminal, type Proposal } from '../../../lib/command/change.ts';
import { createFailureReporter, createReporter, identifyLosses, type Report } from '../../../lib/command/plan.ts';
import { connectHosts, selectConnectionMode } from '../../../lib/host/connections.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { refuseOldHosts } from '../old-hosts.ts';
import type { Planner, StepPlan } from './plan.ts';
import { findSilentNodes } from './survey.ts';

/** Exit code 0: done, or nothing to do; 1: a step has failed; 2: refused, and nothing was changed. */
export async function lifecycleCommand(
  planner: Planner,
  options: ChangeOptions & { readonly file: string; readonly stopping?: () => boolean },
  terminal: ChangeTerminal,
): Promise<number> {
  const spec = readRegionSpec(options.file, terminal);
  if (spec === undefined) return 2;
  const hosts = connectHosts(spec, dirname(resolve(options.file)), selectConnectionMode(options.plan));
  const report = (says: string): void =>
    createReporter(options.json, terminal)('wait', { says }, cleanLine(says, 1000));
  const busy = options.plan ? undefined : await findLockedNode(hosts, hosts.names);
  const silent = busy === undefined ? await findSilentNodes(hosts) : new Map<string, string>();
  const present = hosts.names.filter((node) => !silent.has(node));
  const lock = busy ?? (await (options.plan ? warnInPlaceOfLock(hosts, present, terminal) : lockNodes(hosts, present)));
  const plan = async (): Promise<Proposal> => {
    if (!('release' in lock)) return { refused: describeLockFailure(lock) };
    try {
      await refuseOldHosts(hosts, present);
      const planned = await planner({ spec, hosts, report, present, silent });
      return 'steps' in planned ? propose(planned, createFailureReporter(options.json, terminal)) : planned;
    } catch (error) {
      return { refused: describeFailure(error) };
    }
  };
  try {
    return await performChange({ plan, stopping: options.stopping ?? (() => false) }, options, terminal);
  } finally {
    if ('release' in lock) await lock.release();
    await hosts.close();
  }
}

function describeFailure(error: unknown): string {
  if (!(error instanceof OperationalError)) throw error;
  return cleanLine(error.message, 1000);
}

function propose({ summary, steps, wait, warnings, loses }: StepPlan, fail: Report): Proposal {
  const plan = steps.map(({ says }) => says);
  const run = async (report: Report): Promise<number> => {
    const results: string[] = [];
    try {
      for (const [n, { says, run: runStep }] of steps.entries()) {
        report('run', { says }, `[${n + 1}/${steps.length}] ${says}`);
        getCurrentChange()?.step({ says, n: n + 1, of: steps.length });
        await runStep((line) => results.push(cleanLine(line, 2000)));
      }
    } catch (error) {
      const says = [
        describeFailure(error),
        ...results,
        'The same command continues after you have repaired the cause.',
      ];
      fail('end', { code: 1, says }, says.join('\n'));
      return 1;
    }
    report('end', { code: 0, says: results }, results.join('\n'));
    return 0;
  };
  return { plan, summary, wait, warnings, loses, identity: [plan, identifyLosses(warnings)], run };
}
