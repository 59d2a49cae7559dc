// The command `cfha bootstrap FILE`: reads its options and the region file, and starts the run.
import { getCurrentChange } from '../lib/changes/current.ts';
import { performChange, type ChangeOptions, type ChangeTerminal } from '../lib/command/change.ts';
import { dirname, resolve } from 'node:path';
import { openLiveLine } from '../lib/host/screen.ts';
import { listLogFiles } from './engine/run-log.ts';
import type { ExitCode } from './exit-code.ts';
import { bootstrapRegion } from './run.ts';
import type { BootstrapRequest, GoalChange } from './request.ts';
import type { AdoptionMode } from './context.ts';
import { createPrinter } from './engine/output/printer.ts';
import { fingerprintFile, readSmallFile } from '../lib/host/files/transfer.ts';
import { findOwnExecutable } from '../lib/host/processes/own-executable.ts';

export type BootstrapOptions = {
  readonly file: string;
  readonly plan: boolean;
  readonly check: boolean;
  readonly restart: boolean;
  readonly switchover?: boolean;
  readonly removeForeign: boolean;
  readonly json: boolean;
  readonly verbose?: boolean;
  /** Given for a command that asks for confirmation, with its flag --yes. */
  readonly confirmation?: Pick<ChangeOptions, 'yes'>;
  readonly allowUndo?: boolean;
  readonly accept: readonly string[];
  readonly adoption?: AdoptionMode;
  readonly move?: BootstrapRequest['move'];
  readonly upgrade?: BootstrapRequest['upgrade'];
  readonly replace?: string | undefined;
  readonly remove?: readonly string[];
  readonly changeNodes?: BootstrapRequest['changeNodes'];
  readonly testFencing?: BootstrapRequest['testFencing'];
};

/**
 * The process that runs the command: its output, processor architecture, privileges and process id, and whether an
 * administrator interrupted it.
 */
export type BootstrapProcess = ChangeTerminal & {
  readonly arch: string;
  readonly root: boolean;
  readonly pid: number;
  readonly stopping: () => boolean;
};

/**
 * Reads the region file and builds the region. With --plan or --check, the command only compares the region with the
 * file. Returns the exit code. `cfha sites bootstrap` passes a `build` function that builds a pair of sites instead.
 */
export async function bootstrapCommand(
  {
    file,
    plan,
    check,
    restart,
    switchover = false,
    removeForeign,
    json,
    verbose,
    confirmation,
    allowUndo,
    accept,
    adoption,
    move,
    upgrade,
    replace,
    remove,
    changeNodes,
    testFencing,
  }: BootstrapOptions,
  terminal: BootstrapProcess,
  build: (request: BootstrapRequest) => Promise<ExitCode> = bootstrapRegion,
): Promise<ExitCode> {
  const printer = createPrinter({
    ...terminal,
    json,
    verbose,
    showLiveLine: openLiveLine(),
    onStep: (step) => getCurrentChange()?.step(step),
  });
  const read = readSmallFile(resolve(file));
  if ('problem' in read) {
    printer.problems(file, [
      { path: 'the file', given: `"${file}", which ${read.problem}`, expected: 'a region file' },
    ]);
    return 2;
  }
  const path = findOwnExecutable();
  return build({
    file: { name: file, text: read.text, folder: dirname(resolve(file)) },
    mode: check ? 'check' : plan ? 'plan' : 'apply',
    mayRestart: restart,
    switchover,
    removeForeign,
    adoption,
    move,
    upgrade,
    replaced: replace,
    removed: remove,
    changeNodes,
    testFencing,
    acceptedCodes: accept,
    executable: path === undefined ? undefined : fingerprintFile(path),
    arch: terminal.arch,
    isConfirmed: confirmation !== undefined,
    mayUndo: allowUndo === true,
    logFiles: listLogFiles(terminal.root),
    printer,
    shouldStop: terminal.stopping,
    perform: (goals) => {
      printer.activity(undefined);
      return performGoals(goals, { plan, json, yes: true, ...confirmation }, terminal);
    },
  }).finally(() => printer.activity(undefined));
}

async function performGoals(
  { summary, printPlan, run, isEmpty = false, isSequel = false }: GoalChange,
  options: ChangeOptions,
  terminal: ChangeTerminal,
): Promise<ExitCode> {
  if (options.plan) await printPlan();
  // The run itself compares its plan again, once it has locked the nodes.
  const plan = () => ({ plan: [summary], print: () => undefined, run, isEmpty });
  const change = isEmpty || isSequel ? { plan, consent: 'implied' as const } : { plan };
  return (await performChange(change, options, terminal)) as ExitCode;
}
