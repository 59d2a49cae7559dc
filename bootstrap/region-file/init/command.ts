// The commands `cfha init`, which writes a region file, and `cfha schema`, which prints the JSON Schema of region files.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findFileProblems } from './answer-problems.ts';
import { buildRegionFile, questions } from './questions.ts';
import { formatCommentedFile } from './commented-file.ts';
import type { PasswordFile } from './present-passwords.ts';
import { deriveRegionFile } from './running-cluster.ts';
import { spellOutManageiqKeys } from '../application-keys.ts';
import { formatJsonSchema } from '../json-schema.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { Output } from '../../../lib/host/terminal.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { type InitTerminal, type CommandLineAnswers, readAnswers } from './interview.ts';
import { readRunningCluster } from './cluster-reader.ts';

export type InitOptions = {
  readonly answers: CommandLineAnswers;
  readonly fromCluster: boolean;
  readonly preset?: 'manageiq' | undefined;
  /** The keys of `ssh` in the region file. */
  readonly ssh?: Readonly<Record<'user' | 'identity', string | undefined>>;
  readonly output: string | undefined;
};

export function schemaCommand({ out }: Output): number {
  out(formatJsonSchema());
  return 0;
}

/** Writes a region file. Exit codes: 0 written, 1 the cluster does not answer, 2 an answer is missing or invalid, or the file exists. */
export async function initCommand(options: InitOptions, terminal: InitTerminal): Promise<number> {
  if (options.fromCluster) return initFromCluster(options, terminal);
  const answers = await readAnswers(options.answers, terminal);
  const missing = Object.entries(questions).filter(([name]) => getOwn(answers, name) === '');
  if (missing.length > 0) {
    const flags = missing.map(([, { flag, example }]) => `  --${flag} '${example}'\n`);
    terminal.err(`cfha: required options are missing:\n${flags.join('')}`);
    return 2;
  }
  const plain = { ...buildRegionFile(answers), ...selectSshKeys(options) };
  const file = options.preset === undefined ? plain : { ...plain, postgres: spellOutManageiqKeys(plain.postgres) };
  const wrong = findFileProblems(answers, file);
  for (const what of wrong) terminal.err(`cfha: ${what}\n`);
  if (wrong.length > 0) return 2;
  return writeRegionFile(
    formatCommentedFile(file, ['Write each password into the named file, alone on one line, with mode 0600.']),
    options,
    terminal,
  );
}

/** Returns the key `ssh` with the values that flags have set. Without such a flag, the file leaves the key out. */
function selectSshKeys({ ssh }: InitOptions): { ssh?: object } {
  const entries = Object.entries(ssh ?? {}).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? {} : { ssh: Object.fromEntries(entries) };
}

async function initFromCluster(options: InitOptions, terminal: InitTerminal): Promise<number> {
  const running = await readRunningCluster(createSpawnExec());
  if ('problem' in running) {
    terminal.err(`cfha: ${running.problem}\n`);
    return 1;
  }
  const made = deriveRegionFile(running);
  if ('problem' in made) {
    terminal.err(`cfha: ${made.problem}\n`);
    return 2;
  }
  const code = writeRegionFile(
    formatCommentedFile({ ...(made.file as Record<string, unknown>), ...selectSshKeys(options) }, made.notes),
    options,
    terminal,
  );
  if (code === 0 && options.output !== undefined) writePasswordFiles(made.passwords, dirname(options.output), terminal);
  return code;
}

/** Writes the passwords that the CIB contains into the files that the region file names. An existing file is not overwritten. */
function writePasswordFiles(passwords: readonly PasswordFile[], folder: string, { out, err }: Output): void {
  for (const { file, password } of passwords) {
    const path = join(folder, file);
    try {
      writeFileSync(path, `${password}\n`, { flag: 'wx', mode: 0o600 });
      out(`Wrote ${path} with a password from the CIB\n`);
    } catch (error) {
      err(`cfha: ${path} cannot be written: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
}

/**
 * Writes the region file to the given path or to standard output. Refuses to overwrite an existing file. The file gets mode 0600, because
 * options of fence devices can be secret.
 */
function writeRegionFile(text: string, { output, fromCluster }: InitOptions, { out, err }: Output): number {
  if (output === undefined) {
    out(text);
    return 0;
  }
  try {
    writeFileSync(output, text, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    err(`cfha: ${output} cannot be written: ${error instanceof Error ? error.message : String(error)}\n`);
    return 2;
  }
  out(
    `Wrote ${output}. Next: put the passwords into their files, then run cfha ${fromCluster ? 'adopt' : 'bootstrap'} ${quoted(output)} --plan\n`,
  );
  return 0;
}
