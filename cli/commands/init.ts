// cfha init
import type { Argv, Options } from 'yargs';
import { questions, type Answers, type Question } from '../../bootstrap/region-file/init/questions.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';
import { commaListOption } from '../option-values.ts';

export function addInitCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'init',
    'Write a commented region file from flags, from questions, or from a running cluster',
    (command) =>
      Object.values(questions)
        .reduce<Argv>((all, question) => all.option(question.flag, declareAnswerOption(question)), command)
        .option('ssh-user', {
          type: 'string',
          requiresArg: true,
          describe: 'Login on the nodes, if not root; needs sudo',
        })
        .option('ssh-identity', { type: 'string', requiresArg: true, describe: 'Private key file for the nodes' })
        .option('from-cluster', { type: 'boolean', default: false, describe: 'Describe the cluster of this node' })
        .option('preset', {
          choices: ['manageiq'] as const,
          requiresArg: true,
          describe: 'Also write the settings that this application needs',
        })
        .option('output', {
          alias: 'o',
          type: 'string',
          requiresArg: true,
          describe: 'File to write; an existing file is never replaced',
        })
        .example('$0 init -o region.yaml', 'answer questions')
        .example('$0 init --preset manageiq -o region.yaml', 'answer questions, and add the keys for ManageIQ')
        .example('$0 init --from-cluster -o region.yaml', 'describe the running cluster; on a node, as root')
        .epilogue(
          formatExitCodes({
            0: 'written',
            1: 'the cluster does not answer',
            2: 'an answer is missing or invalid, or the file exists',
          }),
        ),
    async (options) => {
      const { initCommand } = await import('../../bootstrap/region-file/init/command.ts');
      const given = Object.entries(questions).map(([name, { flag }]) => [name, options[flag]] as const);
      const answers = Object.fromEntries(given) as Record<keyof Answers, string | undefined>;
      const ssh = { user: options['ssh-user'], identity: options['ssh-identity'] };
      const wanted = {
        answers,
        ssh,
        fromCluster: options['from-cluster'],
        preset: options.preset,
        output: options.output,
      };
      exitWith(await initCommand(wanted, terminal()));
    },
  );
}

function declareAnswerOption({ asks, example, usual, isList = false }: Question): Options {
  return {
    ...(isList ? commaListOption : { type: 'string', requiresArg: true }),
    defaultDescription: usual,
    describe: `${asks}, such as "${example}"`,
  };
}
