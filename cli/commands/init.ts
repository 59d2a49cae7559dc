// cfha init
import type { Options } from 'yargs';
import { questions, type Question } from '../../bootstrap/region-file/init/questions.ts';
import { getOwn } from '../../lib/own-property.ts';
import { declareCommand } from '../declaration.ts';
import { commaListOption, declareSwitch, declareText } from '../options/values.ts';
import { choices, type Choice } from '../../bootstrap/region-file/init/choices.ts';

const answerOptions: object = Object.fromEntries(
  Object.values({ ...questions, ...choices }).map((question) => [question.flag, declareAnswerOption(question)]),
);

export const initDeclaration = declareCommand({
  word: 'init',
  summary: 'Write a region file and its password files from flags, from questions, or from a running cluster',
  group: 'build',
  target: 'none',
  effect: 'reads',
  options: {
    ...answerOptions,
    'ssh-user': declareText('Login on the nodes, if not root; needs sudo'),
    'ssh-identity': declareText('Private key file for the nodes'),
    'from-cluster': declareSwitch('Describe the cluster of this node'),
    preset: {
      choices: ['manageiq'],
      requiresArg: true,
      describe: 'Also write the settings that this application needs',
    },
    output: {
      ...declareText('File to write, with the password files beside it; an existing file is never replaced'),
      alias: 'o',
    },
  },
  examples: [
    ['cfha init -o region.yaml', 'answer questions'],
    ['cfha init --backups s3://dc1-backups --wal /dev/sdc -o region.yaml', 'answer the other questions'],
    ['cfha init --preset manageiq -o region.yaml', 'answer questions, and add the keys for ManageIQ'],
    ['cfha init --from-cluster -o region.yaml', 'describe the running cluster; on a node, as root'],
  ],
  exitCodes: {
    0: 'written',
    1: 'the cluster does not answer',
    2: 'an answer is missing or invalid, or the file exists',
  },
  run: async (options, { terminal }) => {
    const { initCommand } = await import('../../bootstrap/region-file/init/command.ts');
    const { secretInput } = await import('../../lib/host/secret-input.ts');
    const { hasInputEnded } = await import('../../lib/host/terminal.ts');
    const answers = readFlags(questions, options);
    const ssh = { user: options['ssh-user'], identity: options['ssh-identity'] };
    const { fromCluster, preset, output } = options;
    const { out, err, line } = terminal();
    return initCommand(
      { answers, choices: readFlags(choices, options), ssh, fromCluster, preset, output },
      { out, err, line, hasInputEnded, askSecret: secretInput.ask },
    );
  },
});

function readFlags<N extends string>(
  asked: Readonly<Record<N, Question>>,
  options: Readonly<Record<string, unknown>>,
): Record<N, string | undefined> {
  const given = Object.entries<Question>(asked).map(([name, { flag }]) => [name, getOwn(options, flag)] as const);
  return Object.fromEntries(given) as Record<N, string | undefined>;
}

function declareAnswerOption({
  asks,
  example,
  usual,
  unasked = usual,
  isList = false,
}: Question & Partial<Choice>): Options {
  return {
    ...(isList ? commaListOption : { type: 'string', requiresArg: true }),
    defaultDescription: unasked === '' ? undefined : unasked,
    describe: asks.includes(example) ? asks : `${asks}, such as "${example}"`,
  };
}
