// Asks the questions of `cfha init` that no flag has answered.
import { findAnswerProblems } from './answer-problems.ts';
import { questions, type Answers, type Question } from './questions.ts';
import type { Output } from '../../../lib/host/terminal.ts';

/** The output of `cfha init`, and the function that reads an answer from the terminal. */
export type InitTerminal = Output & {
  /** Prints a question and returns the line that is typed. Without a terminal, this property is undefined. */
  readonly line: ((text: string) => Promise<string>) | undefined;
};
export type CommandLineAnswers = Readonly<Record<keyof Answers, string | undefined>>;

export async function readAnswers(given: CommandLineAnswers, terminal: InitTerminal): Promise<Answers> {
  const answers: Record<string, string> = {};
  for (const name of Object.keys(questions) as (keyof Answers)[]) {
    const flag = given[name];
    answers[name] = flag === undefined ? await askQuestion(name, terminal) : applyDefaultAnswer(name, flag);
  }
  return answers as Answers;
}

/** The maximum number of times that a question is asked. Without a limit the question would repeat forever after Ctrl-D. */
const maxAttempts = 3;

/**
 * Asks up to `maxAttempts` times until the answer is valid, so that a typing error does not discard the other answers. Returns the last
 * answer.
 */
async function askQuestion(name: keyof Answers, terminal: InitTerminal, attempt = 1): Promise<string> {
  const typed = await terminal.line?.(formatQuestion(questions[name]));
  const answer = applyDefaultAnswer(name, typed ?? '');
  const problems = findAnswerProblems(name, answer);
  if (typed === undefined || problems.length === 0 || attempt === maxAttempts) return answer;
  for (const problem of problems) terminal.err(`cfha: ${problem}\n`);
  return askQuestion(name, terminal, attempt + 1);
}

const formatQuestion = ({ asks, example, usual = `for example ${example}` }: Question): string =>
  `${asks} (${usual}): `;

function applyDefaultAnswer(name: keyof Answers, answer: string): string {
  const { usual = '' }: Question = questions[name];
  return answer.trim() === '' ? usual : answer.trim();
}
