// A goal is a desired state of the region that bootstrap can check and establish, such as "the archive is mounted".
import type { Hosts } from '../../lib/host/hosts.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import type { ReaderInput } from '../../lib/host/system-files/readers.ts';
import type { Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';

/** A command that bootstrap runs on a node to reach a goal. */
export type Command = {
  /** The name of the node on which the command runs. */
  readonly on: string;
  /** What the command does, as it is printed: "install …". */
  readonly summary: string;
  readonly run: Argv;
  /** Standard input of the command. The input may contain passwords, so it is never printed or logged. */
  readonly input?: string;
  /**
   * A slower way to the same effect, which is taken if the command ends with the code 1. `inputFile`: its standard input,
   * a file on the host that runs cfha.
   */
  readonly otherwise?: Readonly<{ run: Argv; inputFile: string }>;
  /**
   * A command on another node, whose output becomes the standard input of this command. That output is never printed or
   * logged. `toInput` makes the input from it, such as the request of a node call.
   */
  readonly inputFrom?: Pick<Command, 'on' | 'run' | 'input'> & { readonly toInput?: (result: Result) => string };
  /**
   * The texts that other programs will read from the written file, and that these programs test before the goal's first
   * command.
   */
  readonly readerInputs?: readonly ReaderInput[];
  /** Whether the command reports its progress on standard error. Bootstrap prints each such line when it arrives. */
  readonly showsProgress?: boolean;
  /** Returns the notes that bootstrap prints after the command has succeeded. */
  readonly readNotes?: (result: Result) => readonly Message[];
};

/** A desired state of the region, with the functions that check it and the commands that establish it. */
export type Goal<F = Facts> = {
  readonly id: string;
  /** The desired state, as it is printed: 'Corosync cluster "dc1" exists on db1, db2'. */
  readonly title: string;
  /** Returns one message for each thing that the nodes lack for this goal; an empty list if the goal is reached. */
  readonly lacks: (facts: F) => readonly string[];
  /** Says in plain words why the goal is not reached, if `lacks` is too detailed for an administrator who watches. */
  readonly summarizeLacks?: (facts: F) => readonly string[];
  readonly commands: (facts: F) => readonly Command[];
  /**
   * Returns the resources or servers that the commands restart. If the list is not empty, the commands run only with
   * --restart or --switchover.
   */
  readonly restarts?: (facts: F) => readonly string[];
  /**
   * Returns the effects of the commands on database clients. Bootstrap prints the effects before the first command
   * runs.
   */
  readonly effects?: (facts: F) => readonly string[];
  /** How many seconds bootstrap waits for the goal to be reached after the commands have ended; default 0. */
  readonly withinSeconds?: number;
  /** Returns the attribute `recovery` of each node. `withinSeconds` counts again whenever a recovery advances. */
  readonly recoveries?: (facts: F) => readonly (string | undefined)[];
  /** Returns the failures that end the wait at once. `before`: the facts before the goal's commands. */
  readonly failures?: (facts: F, before: F) => readonly string[];
  /** Tests from outside what the commands have configured. Runs once after them, and returns why the run must end. */
  readonly test?: (hosts: Hosts, facts: F) => Promise<Message | undefined>;
};

/** Returns what the nodes lack, in the goal's plainest words; an empty list if the goal is reached. */
export function describeLacks<F>(goal: Goal<F>, facts: F): readonly string[] {
  const lacks = goal.lacks(facts);
  const summary = lacks.length === 0 ? [] : (goal.summarizeLacks?.(facts) ?? []);
  return summary.length === 0 ? lacks : summary;
}

export type UnreachedGoal<F = Facts> = {
  readonly goal: Goal<F>;
  readonly lacks: readonly string[];
  readonly restarts: readonly string[];
};

/**
 * Returns each goal that the nodes have not reached. `lacks`: how the nodes differ from that state. `restarts`: the
 * resources or servers that its commands restart.
 */
export function findUnreachedGoals<F>(goals: readonly Goal<F>[], facts: F): UnreachedGoal<F>[] {
  return goals
    .map((goal) => ({ goal, lacks: goal.lacks(facts), restarts: goal.restarts?.(facts) ?? [] }))
    .filter(({ lacks }) => lacks.length > 0);
}
