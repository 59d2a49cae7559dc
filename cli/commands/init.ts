// cfha init
import type { Options } from 'yargs';
import { questions, type Answers, type Question } from '../../bootstrap/region-file/init/questions.ts';
import { getOwn } from '../../lib/own-property.ts';
import { declareCommand } from '../declaration.ts';
import { commaListOption, declareSwitch, declareText } from '../options/values.ts';

const answerOptions: object = Object.fromEntries(
  Object.values(questions).map((question) => [question.flag, declareAnswerOption(question)]),
);

export const initDeclaration = declareCommand({
  word: 'init',
  summary: 'Write a commented region file from flags, from questions, or from a running cluster',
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
    output: { ...declareText('File to write; an existing file is never replaced'), alias: 'o' },
  },
  examples: [
    ['cfha init -o region.yaml', 'answer questions'],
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
    const given = Object.entries(questions).map(([name, { flag }]) => [name, getOwn<unknown>(options, flag)] as const);
    const answers = Object.fromEntries(given) as Record<keyof Answers, string | undefined>;
    const ssh = { user: options['ssh-user'], identity: options['ssh-identity'] };
    const { fromCluster, preset, output } = options;
    return initCommand({ answers, ssh, fromCluster, preset, output }, terminal());
  },
});

function declareAnswerOption({ asks, example, usual, isList = false }: Question): Options {
  return {
    ...(isList ? commaListOption : { type: 'string', requiresArg: true }),
    defaultDescription: usual,
    describe: `${asks}, such as "${example}"`,
  };
}
