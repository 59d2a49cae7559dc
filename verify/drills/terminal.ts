// Hands drills and their undoing to the front end of all changes, for a region and for a pair of sites.
import { describeLockFailure, findLockedNode, lockNodes } from '../../bootstrap/engine/nodes-lock.ts';
import { getCurrentChange } from '../../lib/changes/current.ts';
import {
  performChange,
  type Change,
  type ChangeOptions,
  type ChangeTerminal,
  type Proposal,
} from '../../lib/command/change.ts';
import { identifyLosses, type Report } from '../../lib/command/plan.ts';
import type { Connections } from '../../lib/host/connections.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { VerificationResult } from '../verification-result.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import type { Output, Terminal } from '../../lib/host/terminal.ts';
import type { Drill } from './drill.ts';
import { runRecordedUndo } from './undo.ts';

/** `line` prompts the administrator and returns the typed line. `line` is undefined if there is no terminal. */
export type DrillTerminal = Terminal & { readonly line: ((question: string) => Promise<string>) | undefined };

/** Returns a function that prints a line with the time (UTC). */
export function createTimedLog({ err }: Pick<Output, 'err'>): (line: string) => void {
  return (line) => err(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
}

/**
 * The result of the static checks. `ready` is missing if they allow no drill; `checked.refused` then has the reason.
 */
export type DrillPlan<Result> = {
  readonly checked: Result;
  readonly ready?: {
    /** Names the primary. */
    readonly heading: string;
    /** What a change of the primary would lose. */
    readonly losses: readonly string[];
    readonly run: () => Promise<Result>;
  };
};

type DrillSeries<Result> = Required<Pick<Change, 'consent'>> & {
  readonly drills: readonly Pick<Drill<never, never>, 'name' | 'breaks' | 'clients'>[];
  readonly hosts: Pick<Connections, 'names' | 'hold'>;
  readonly warning?: string | undefined;
  readonly plan: () => Promise<DrillPlan<Result>>;
  /** Returns the exit code. */
  readonly printReport: (result: Result) => number;
};

/** Throws `OperationalError` during another change, before the slow checks. */
export async function expectNoOtherChange(hosts: Connections): Promise<void> {
  const busy = await findLockedNode(hosts, hosts.names);
  if (busy !== undefined) throw new OperationalError(describeLockFailure(busy));
}

/** Except with --plan, stdout has only the report, which is also printed if the drills are refused or not confirmed. */
export async function performDrills<Result extends VerificationResult>(
  series: DrillSeries<Result>,
  options: ChangeOptions,
  terminal: ChangeTerminal,
): Promise<number> {
  const { drills, warning = [], consent, hosts, printReport } = series;
  const results: Result[] = [];
  const plan = async (): Promise<Proposal> => {
    const { checked, ready } = await series.plan();
    const { refused = 'not confirmed' } = checked;
    const needsConsent = ready !== undefined && ready.losses.length > 0 && options.acceptLoss !== true;
    results.push({
      ...checked,
      refused: needsConsent ? 'the drills would empty unlogged tables: add --accept-loss' : refused,
    });
    if (ready === undefined) return { refused };
    const losses = ready.losses.map((loss) => `in each drill that moves or crashes the primary, ${loss}`);
    return {
      plan: drills.map(({ name, breaks, clients }) => `${name}: breaks: ${breaks}; clients wait: ${clients}`),
      warnings: [ready.heading, ...[warning, losses].flat().map((text) => `warning: ${text}`)],
      loses: losses.length > 0,
      identity: [ready.heading, identifyLosses(losses)],
      summary: `run the drills ${drills.map(({ name }) => name).join(', ')}`,
      run: async () => {
        const lock = await lockNodes(hosts, hosts.names);
        if ('code' in lock) throw new OperationalError(describeLockFailure(lock));
        results.push(await ready.run().finally(lock.release));
        return 0;
      },
    };
  };
  const code = await (options.plan
    ? performChange({ plan, consent }, options, terminal)
    : performChange({ plan, consent }, { ...options, json: false }, { ...terminal, out: terminal.err }));
  const result = results.at(-1);
  // An error exits with 2, because 1 means that a check or a drill has failed.
  if (code === 1 || result === undefined) return 2;
  return options.plan ? code : printReport(result);
}

/** `dropSchema` throws `OperationalError` if the schema of the drills' client remains. */
type Undo = { readonly hosts: Hosts | Connections; readonly dropSchema?: (report: Report) => Promise<void> };

/** Runs on every host the stored script that undoes a drill's failure. */
export function performUndo(
  { hosts, dropSchema }: Undo,
  options: ChangeOptions,
  terminal: ChangeTerminal,
): Promise<number> {
  const plan = [
    `undo what an interrupted drill has left on ${hosts.names.join(', ')}`,
    ...(dropSchema === undefined ? [] : ['drop the schema cfha_verify']),
  ];
  const enterRecord = async (): Promise<void> => {
    if ('hold' in hosts) await getCurrentChange()?.join(hosts, hosts.names);
  };
  const run = async (report: Report): Promise<0 | 1> => {
    await enterRecord();
    const results = await Promise.all(
      hosts.names.map(async (host) => ({ host, ...(await runRecordedUndo(hosts, host)) })),
    );
    for (const { host, code, stdout, stderr } of results) {
      const undone = stdout.includes('undone');
      if (code !== 0) terminal.err(`cfha: ${host}: not undone: ${stderr.trim() || 'no answer'}\n`);
      else report('undo', { host, undone }, `${host}: ${undone ? 'undone' : 'nothing to undo'}`);
    }
    await dropSchema?.(report);
    return results.some(({ code }) => code !== 0) ? 1 : 0;
  };
  return performChange({ plan: () => ({ plan, run }), consent: 'implied' }, options, terminal);
}
