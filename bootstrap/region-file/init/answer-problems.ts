// Checks the answers of `cfha init`.
import { formatProblem, listSchemaProblems } from '../../../lib/config-file/yaml-file.ts';
import { findConsistencyProblems } from '../consistency.ts';
import { regionFileSchema } from '../schema.ts';
import { buildRegionFile, parsePairs, questions, type Answers } from './questions.ts';
import { addChoices, choices, unaskedChoices, usesS3, type Choices } from './choices.ts';

/** Returns what `parsePairs` would drop or misread. No value is printed, because it may be a secret. */
function findPairProblems(text: string): readonly string[] {
  const pairs = parsePairs(text);
  const values = new Map(pairs);
  return pairs.flatMap(([name, value]) => {
    if (/^["'“„‘]/.test(value)) return `the value of ${name} needs two straight quotes around it`;
    return values.get(name) === value ? [] : `${name} has two values`;
  });
}

/** Returns the mistakes in the syntax of answers, which the region file would no longer show. */
function findTypingProblems({ options, machines }: Answers): readonly string[] {
  const hasLoneWord = parsePairs(machines).some(([, machine]) => machine === '');
  const hint = 'each machine needs the form NODE=MACHINE, with quotes around blanks and commas: db1="DB 1"';
  return [...findPairProblems(options), ...findPairProblems(machines), ...(hasLoneWord ? [hint] : [])];
}

/** Returns a line for each answer that the region file's schema refuses: the key, the given value and the expected one. */
function findInvalidAnswers(file: unknown): readonly string[] {
  const read = regionFileSchema.safeParse(file);
  return listSchemaProblems(read, file).map(formatProblem);
}

const examples = Object.fromEntries(Object.entries(questions).map(([name, { example }]) => [name, example])) as Answers;

const s3Options = ['endpoint', 'region', 'access_key', 'ca', 'uri_style'];

/** An unknown option is not printed, because it may be the secret. */
export function findS3Problems(chosen: Choices): readonly string[] {
  if (!usesS3(chosen)) return chosen.s3 === '' ? [] : ['--s3-options needs --backups s3://BUCKET'];
  if (chosen.s3 === '') return [`a bucket needs --s3-options '${choices.s3.example}'`];
  const areKnown = parsePairs(chosen.s3).every(([name]) => s3Options.includes(name));
  return areKnown
    ? findPairProblems(chosen.s3)
    : [`the options of S3 are ${s3Options.join(', ')}; the secret has a file of its own`];
}

export function findChoiceProblems(name: keyof Choices, answer: string): readonly string[] {
  if (answer === '') return ['this question needs an answer'];
  const chosen = { ...unaskedChoices, backups: 's3://example', s3: choices.s3.example, [name]: answer };
  const typing = name === 's3' ? findS3Problems(chosen) : [];
  return typing.length > 0 ? typing : findInvalidAnswers(addChoices(buildRegionFile(examples), chosen));
}

export function findAnswerProblems(name: keyof Answers, answer: string): readonly string[] {
  if (answer === '') return ['this question needs an answer'];
  const answers = { ...examples, [name]: answer };
  return [...findTypingProblems(answers), ...findInvalidAnswers(buildRegionFile(answers))];
}

/** Returns why `cfha bootstrap` would refuse the file of these answers. Only the first kind of problem counts, as it causes the others. */
export function findFileProblems(answers: Answers, file: unknown): readonly string[] {
  const kinds = [
    findTypingProblems(answers),
    findInvalidAnswers(file),
    findConsistencyProblems(file).map(formatProblem),
  ];
  return kinds.find((problems) => problems.length > 0) ?? [];
}
