// A command line after its parsing.
import type { CommandNode } from './command-tree.ts';
import type { Command } from './declaration.ts';

export type Values = Readonly<Record<string, unknown>>;

/** yargs has validated the values against the declaration from which `declareCommand` derives their type. */
export type ParsedCall = Readonly<{ node: CommandNode; command: Command; args: readonly string[]; values: Values }>;
