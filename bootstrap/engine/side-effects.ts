// Connects bootstrap's main loop (goal-loop.ts) to the real nodes: collects facts, runs commands, writes the log and
// prints the progress.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Hosts } from '../../lib/host/hosts.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { hideSecretArguments, maskSecrets, type Log } from '../../lib/host/log.ts';
import { listSecrets, type RegionContext } from '../context.ts';
import { toHostFacts, type HostFacts } from '../look/facts.ts';
import type { Command } from './goal.ts';
import type { Printer } from './output/printer.ts';
import { splitIntoLines } from './progress.ts';
import { printedStateNames, type SideEffects } from './goal-loop.ts';
import type { Message } from '../../region/messages.ts';
import { moveSecretsToInput } from './secret-parameters.ts';
import { buildCallCommand } from '../../lib/host/node-calls/call.ts';
import { lookCall } from '../look/call.ts';
import type { KnownHash } from '../look/files.ts';
import { buildLookRequest, takeLook } from '../look/look-request.ts';

export type SideEffectOptions = {
  readonly context: RegionContext;
  readonly hosts: Hosts;
  readonly printer: Printer;
  readonly log: Log;
  readonly stopping: () => boolean;
  readonly mayRestart: boolean;
};

/** Returns the input and output functions of the goal loop for the real nodes in `names`. */
export function createSideEffects(given: SideEffectOptions, names: readonly string[]): SideEffects {
  const { context, hosts } = given;
  // The hash of each node's cfha executable. The next call passes the hash back, so that the node need not hash an
  // unchanged file again.
  const known = new Map<string, KnownHash | undefined>();
  const lookAt = async (name: string): Promise<{ name: string; host: HostFacts } | { lost: Message }> => {
    const request = { ...buildLookRequest(context.spec, context.layout, name, context), known: known.get(name) };
    const seen = await takeLook(hosts, name, lookCall, buildCallCommand(lookCall, request));
    if ('lost' in seen) return seen;
    known.set(name, seen.answer.known);
    return { name, host: toHostFacts(seen.answer, context.spec.cluster.resources.postgresql) };
  };
  return {
    collectFacts: async () => {
      const answers = await Promise.all(names.map(lookAt));
      const lost = answers.find((answer) => 'lost' in answer);
      if (lost !== undefined) return lost;
      const seen = answers.filter((answer) => 'host' in answer);
      return { facts: { hosts: Object.fromEntries(seen.map(({ name, host }) => [name, host])) } };
    },
    ...createCommandSideEffects({ ...given, secrets: listSecrets(context) }),
    test: async (goal, facts) => goal.test?.(hosts, facts),
    clusterStatus: async () => {
      const result = await hosts.run(context.layout.first.name, {
        argv: ['pcs', 'status', '--full'],
        timeoutMs: 30_000,
      });
      return `\n\n${maskSecrets(result.stdout.trim(), listSecrets(context))}\n`;
    },
  };
}

type CommandSideEffectOptions = Omit<SideEffectOptions, 'context'> & { readonly secrets: readonly string[] };

/**
 * Returns the functions that run, log and print commands. The package installation and the main goal loop both use
 * these functions.
 */
export function createCommandSideEffects({
  hosts,
  printer,
  log,
  secrets,
  stopping,
  mayRestart,
}: CommandSideEffectOptions): Omit<SideEffects, 'collectFacts' | 'clusterStatus' | 'test'> {
  let printedCondition: string | undefined;
  const showDetail = (says: string): void => {
    log.write('progress', { says });
    printer.detail(maskSecrets(says, secrets));
  };
  return {
    act: async (command) => {
      const startedMs = performance.now();
      const showLine = (line: string) => showDetail(`${command.on}: ${line}`);
      const onErrorOutput = command.showsProgress === true ? splitIntoLines(showLine) : undefined;
      printer.activity(`${command.on}: ${command.summary}`);
      const result = await runCommand(hosts, command, onErrorOutput);
      const seconds = (performance.now() - startedMs) / 1000;
      const failed = result.code === 0 ? undefined : maskSecrets(summarizeError(result), secrets);
      log.write('command', {
        on: command.on,
        says: command.summary,
        argv: hideSecretArguments(command.run),
        code: result.code,
        seconds,
        failed,
      });
      printer.command(command, seconds, failed);
      if (failed === undefined && command.readNotes !== undefined) {
        const notes = command.readNotes(result);
        log.write('notes', { notes });
        printer.notes({ accepted: [], notes });
      }
      return failed === undefined ? undefined : { failed };
    },
    wait: (seconds, condition) => {
      if (condition !== printedCondition) showDetail(`waiting: ${condition}`);
      printedCondition = condition;
      return sleep(seconds * 1000);
    },
    seconds: () => performance.now() / 1000,
    shouldStop: stopping,
    mayRestart,
    report: (progress, state, lacks) => {
      log.write('goal', { id: progress.goal.id, state: printedStateNames[state], lacks });
      printer.goal(progress, state, lacks);
    },
  };
}

async function runCommand(
  hosts: Hosts,
  { on, run: argv, input, otherwise, inputFrom }: Command,
  onErrorOutput?: (text: string) => void,
): Promise<Result> {
  const follow = onErrorOutput === undefined ? {} : { onErrorOutput };
  if (inputFrom === undefined) {
    const result = await hosts.run(on, {
      ...moveSecretsToInput(argv),
      ...(input === undefined ? {} : { input }),
      ...follow,
    });
    if (result.code !== 1 || otherwise === undefined) return result;
    return hosts.run(on, { argv: otherwise.run, inputFile: otherwise.inputFile });
  }
  const source = await produceInput(hosts, inputFrom);
  return source.code === 0 ? hosts.run(on, { argv, input: source.stdout, ...follow }) : { ...source, stdout: '' };
}

async function produceInput(
  hosts: Hosts,
  { on, run: argv, input = '', toInput }: NonNullable<Command['inputFrom']>,
): Promise<Result> {
  const result = await hosts.run(on, { argv, input });
  return result.code === 0 && toInput !== undefined ? { ...result, stdout: toInput(result) } : result;
}

/**
 * Returns the last six lines of a program's error output. Fewer lines could miss the cause, because pcs prints advice
 * after the cause.
 */
function summarizeError(result: Result): string {
  const words = (result.stderr.trim() || result.stdout.trim()).split('\n').slice(-6).join('\n');
  return words === '' ? (result.failure ?? `exit code ${String(result.code)}`) : words;
}
