// Asks the questions of `cfha init` that no flag has answered.
import { findAnswerProblems, findChoiceProblems } from './answer-problems.ts';
import { choices, usualChoices, usesS3, type Choices, type Choice } from './choices.ts';
import { isAsked, needsQuorumDevice, questions, wordQuestion, type Answers, type Question } from './questions.ts';
import type { Output } from '../../../lib/host/terminal.ts';

/** The output of `cfha init`, and the functions that read from the terminal. */
export type InitTerminal = Output & {
  /** Prints a question and returns the line that is typed. Without a terminal, this property is undefined. */
  readonly line: ((text: string) => Promise<string>) | undefined;
  /** Whether the last question got Ctrl-D, or the end of piped answers. */
  readonly hasInputEnded?: () => boolean;
  /** Asks without an echo. Returns undefined after Ctrl-C or Ctrl-D. */
  readonly askSecret?: (question: string) => string | undefined;
};
export type CommandLineAnswers = Readonly<Record<keyof Answers, string | undefined>>;
export type CommandLineChoices = Readonly<Partial<Record<keyof Choices, string | undefined>>>;

/** `proposals` replace the usual answers. */
export async function readAnswers(
  given: CommandLineAnswers,
  terminal: InitTerminal,
  proposals: Partial<Answers> = {},
): Promise<Answers> {
  const answers: Record<string, string> = {};
  for (const name of Object.keys(questions) as (keyof Answers)[]) {
    const flag = given[name] ?? (isAsked(name, answers) ? undefined : '');
    const findProblems = (answer: string): readonly string[] => findAnswerProblems(name, answer, answers);
    const usual = proposals[name];
    const question = {
      ...wordQuestion(name, answers['agent']),
      ...(usual === undefined ? {} : { usual }),
      findProblems,
    };
    answers[name] = applyDefaultAnswer(question, flag ?? (await askQuestion(question, terminal)) ?? '');
  }
  return answers as Answers;
}

export function canAsk({ line, hasInputEnded }: InitTerminal): boolean {
  return line !== undefined && hasInputEnded?.() !== true;
}

/** Without `asksAll`, asks only for what has no usual answer. The end of the input skips the remaining questions. */
export async function readChoices(
  given: CommandLineChoices,
  { answers, asksAll }: Readonly<{ answers: Answers; asksAll: boolean }>,
  terminal: InitTerminal,
): Promise<Choices> {
  const chosen = { ...usualChoices };
  for (const name of Object.keys(choices) as (keyof Choices)[]) {
    const isOpen = isDue(name, chosen, answers) && (asksAll || usualChoices[name] === '');
    const answer =
      given[name] ??
      (isOpen ? await askChoice(choices[name], (one) => findChoiceProblems(name, one), terminal) : undefined);
    if (answer !== undefined) chosen[name] = answer.trim();
  }
  return chosen;
}

function isDue(name: keyof Choices, chosen: Choices, answers: Answers): boolean {
  if (name === 's3') return usesS3(chosen);
  return name !== 'quorum' || needsQuorumDevice(answers);
}

export async function askChoice(
  choice: Choice,
  findProblems: CheckedQuestion['findProblems'],
  terminal: InitTerminal,
): Promise<string | undefined> {
  if (!canAsk(terminal)) return undefined;
  terminal.err(`\n${choice.explains}\n`);
  return askQuestion({ ...choice, findProblems }, terminal);
}

type CheckedQuestion = Question & { readonly findProblems: (answer: string) => readonly string[] };

const maxAttempts = 3;

/**
 * Asks up to `maxAttempts` times until the answer is valid, so that a typing error does not discard the other answers.
 * Returns the last answer; undefined without a terminal, and at the end of the input.
 */
async function askQuestion(
  question: CheckedQuestion,
  terminal: InitTerminal,
  attempt = 1,
): Promise<string | undefined> {
  const typed = await terminal.line?.(formatQuestion(question));
  if (typed === undefined || !canAsk(terminal)) return undefined;
  const answer = applyDefaultAnswer(question, typed);
  const problems = question.findProblems(answer);
  if (problems.length === 0 || attempt === maxAttempts) return answer;
  for (const problem of problems) terminal.err(`cfha: ${problem}\n`);
  return askQuestion(question, terminal, attempt + 1);
}

const formatQuestion = ({ asks, example, usual = `for example ${example}` }: Question): string =>
  `${asks} (${usual}): `;

function applyDefaultAnswer({ usual = '' }: Question, answer: string): string {
  return answer.trim() === '' ? usual : answer.trim();
}
