// The commands `cfha init`, which writes a region file, and `cfha schema`, which prints the JSON Schema of region
// files.
import { accessSync, constants } from 'node:fs';
import { dirname, join } from 'node:path';
import { findValueAt } from '../../lib/config-file/yaml-file.ts';
import { findFileProblems, findS3Problems } from './answers/answer-problems.ts';
import {
  buildRegionFile,
  isAsked,
  manageiqAnswers,
  questions,
  wordQuestion,
  type Answers,
  type Question,
} from './answers/questions.ts';
import { formatCommentedFile } from './commented-file.ts';
import type { PasswordFile } from './present-passwords.ts';
import { deriveRegionFile } from './running-cluster.ts';
import { spellOutManageiqKeys } from '../../region/file/application-keys.ts';
import { formatJsonSchema } from '../../region/file/json-schema.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import type { Output } from '../../lib/host/terminal.ts';
import {
  type InitTerminal,
  type CommandLineAnswers,
  type CommandLineChoices,
  readAnswers,
  readChoices,
} from './answers/interview.ts';
import { readRunningCluster } from '../../region/cluster-reader.ts';
import { addChoices, isNone, choices, type Choices } from './answers/choices.ts';
import { addApplications, fitAnswers } from './source/applications.ts';
import { findSourceFlagProblems, readSourceAnswers, type SourceAnswers } from './source/interview.ts';
import type { SourceFlags } from './source/questions.ts';
import { chooseSecret, createPrivateFile, createSecretFiles, isTaken } from './secret-files.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';

export type InitOptions = {
  readonly answers: CommandLineAnswers;
  readonly choices?: CommandLineChoices;
  readonly source?: SourceFlags;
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

/**
 * Writes a region file. Exit codes: 0 written, 1 the cluster does not answer, 2 an answer is missing or invalid, or the
 * file exists.
 */
export async function initCommand(options: InitOptions, terminal: InitTerminal): Promise<number> {
  const hasChoices = Object.values({ ...options.choices, ...options.source }).some((flag) => flag !== undefined);
  if (options.fromCluster && hasChoices)
    return refuse(['--from-cluster describes the cluster as it is, and takes no choice such as --tls'], terminal);
  if (options.fromCluster) return initFromCluster(options, terminal);
  const obstacle = options.output === undefined ? undefined : findOutputObstacle(options.output);
  const problems = obstacle === undefined ? findSourceFlagProblems(options.source ?? {}) : [obstacle];
  return problems.length === 0 ? initFromAnswers(options, terminal) : refuse(problems, terminal);
}

function refuse(problems: readonly string[], { err }: Output): number {
  for (const problem of problems) err(`cfha: ${problem}\n`);
  return 2;
}

/** Tests the path before the questions, so that no answer is typed in vain. */
function findOutputObstacle(output: string): string | undefined {
  try {
    accessSync(dirname(output), constants.W_OK);
    return isTaken(output) ? `${output} exists, and cfha init replaces no file` : undefined;
  } catch (error) {
    return `${output} cannot be written: ${formatErrorMessage(error)}`;
  }
}

async function initFromAnswers(options: InitOptions, terminal: InitTerminal): Promise<number> {
  const answers = await readAnswers(options.answers, terminal, options.preset === 'manageiq' ? manageiqAnswers : {});
  // A script that gives a required answer by a flag does not expect the optional questions.
  const asksAll = Object.values(options.answers).every((flag) => flag === undefined);
  const chosen = await readChoices(options.choices ?? {}, { answers, asksAll }, terminal);
  const missing = listUnanswered({ answers, chosen });
  if (missing.length > 0) {
    const flags = missing.map(({ flag, example }) => `  --${flag} '${example}'\n`);
    const places = chosen.backups === '' ? `${choices.backups.asks}\n` : '';
    terminal.err(`cfha: required options are missing:\n${flags.join('')}${places}`);
    return 2;
  }
  const dialogue = asksAll ? terminal : { ...terminal, line: undefined };
  const typed = buildFile({ answers, chosen }, options);
  const wrong = [findS3Problems(chosen), findFileProblems(answers, typed)].find((problems) => problems.length > 0);
  return wrong === undefined ? addSourceAndWrite({ answers, chosen }, options, dialogue) : refuse(wrong, terminal);
}

type Given = Readonly<{ answers: Answers; chosen: Choices }>;

function listUnanswered({ answers, chosen }: Given): readonly Question[] {
  const names = Object.keys(questions) as (keyof Answers)[];
  return [
    ...names
      .filter((name) => isAsked(name, answers) && answers[name] === '')
      .map((name) => wordQuestion(name, answers.agent)),
    ...(chosen.backups === '' ? [choices.backups] : []),
  ];
}

function buildFile({ answers, chosen }: Given, options: InitOptions) {
  const plain = { ...addChoices(buildRegionFile(answers), chosen), ...selectSshKeys(options) };
  return options.preset === undefined ? plain : { ...plain, postgres: spellOutManageiqKeys(plain.postgres) };
}

async function addSourceAndWrite(given: Given, options: InitOptions, terminal: InitTerminal): Promise<number> {
  const sslmode = options.source?.sslmode ?? getSourceSslMode(given);
  const source = await readSourceAnswers({ ...options.source, sslmode }, dirname(options.output ?? '.'), terminal);
  if ('problems' in source) return refuse(source.problems, terminal);
  const { survey } = source;
  const answers = survey === undefined ? given.answers : fitAnswers(given.answers, survey);
  const base = buildFile({ ...given, answers }, options);
  const sourced = { ...base, postgres: { ...base.postgres, ...source.keys } };
  const { file, notes } = survey === undefined ? { file: sourced, notes: [] } : addApplications(sourced, survey);
  const problems = findFileProblems(answers, file);
  if (problems.length > 0) return refuse(problems, terminal);
  return writeNewRegion({ ...source, file, notes: [...source.notes, ...notes] }, options, terminal);
}

/** Who has declined TLS for the region does not need it of the old server either. */
const getSourceSslMode = ({ chosen }: Given): 'prefer' | undefined => (isNone(chosen.tls) ? 'prefer' : undefined);

/** Writes the region file and, unless that goes to standard output, the password files beside it. */
function writeNewRegion(
  { file, notes, typedPassword }: SourceAnswers & { file: Readonly<Record<string, unknown>> },
  options: InitOptions,
  terminal: InitTerminal,
): number {
  const text = formatCommentedFile(file, [
    'Each password is alone in a file with mode 0600, beside this one.',
    ...(options.output === undefined ? notes.map((note) => `${note}.`) : []),
  ]);
  const code = writeRegionFile(text, options, terminal);
  if (code !== 0 || options.output === undefined) return code;
  try {
    const steps = [
      ...createSecretFiles(file, dirname(options.output), terminal, typedPassword),
      ...notes,
      `Run cfha bootstrap ${quoted(options.output)} --plan`,
    ];
    terminal.out(`\nNext:\n${steps.map((step) => `- ${step}\n`).join('')}`);
    return 0;
  } catch (error) {
    return refuse([`a password file cannot be written: ${formatErrorMessage(error)}`], terminal);
  }
}

/** Returns the key `ssh` with the values that flags have set. Without such a flag, the file leaves the key out. */
export function selectSshKeys({ ssh }: Pick<InitOptions, 'ssh'>): { ssh?: object } {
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
  if (code !== 0 || options.output === undefined) return code;
  const folder = dirname(options.output);
  writePasswordFiles(made.passwords, { folder, what: 'a password from the CIB' }, terminal);
  const isMissing = (file: string): boolean => !isTaken(join(folder, file));
  const chosen = made.unsetPasswords.filter(isMissing).map((file) => ({ file, password: chooseSecret() }));
  writePasswordFiles(chosen, { folder, what: 'a new password, because the role has none' }, terminal);
  const missing = listNamedFiles(made.file).filter(isMissing);
  const first =
    missing.length === 0 ? '' : `write the present passwords into ${missing.join(', ')}, with mode 0600, then `;
  terminal.out(`Next: ${first}read the file’s comments, and run cfha adopt ${quoted(options.output)} --plan\n`);
  return 0;
}

/** Returns the value of each key `password.file`, at any depth. */
function listNamedFiles(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  const file = findValueAt(value, ['password', 'file']);
  return [...(typeof file === 'string' ? [file] : []), ...Object.values(value).flatMap(listNamedFiles)];
}

/** An existing file is not overwritten. */
function writePasswordFiles(
  passwords: readonly PasswordFile[],
  { folder, what }: Readonly<Record<'folder' | 'what', string>>,
  { out, err }: Output,
): void {
  for (const { file, password } of passwords) {
    const path = join(folder, file);
    try {
      createPrivateFile(path, `${password}\n`);
      out(`Wrote ${path} with ${what}\n`);
    } catch (error) {
      err(`cfha: ${path} cannot be written: ${formatErrorMessage(error)}\n`);
    }
  }
}

/**
 * Writes the region file to the given path or to standard output. Refuses to overwrite an existing file. The file gets
 * mode 0600, because options of fence devices can be secret.
 */
export function writeRegionFile(text: string, { output }: Pick<InitOptions, 'output'>, { out, err }: Output): number {
  if (output === undefined) {
    out(text);
    return 0;
  }
  try {
    createPrivateFile(output, text);
  } catch (error) {
    err(`cfha: ${output} cannot be written: ${formatErrorMessage(error)}\n`);
    return 2;
  }
  out(`Wrote ${output}\n`);
  return 0;
}
