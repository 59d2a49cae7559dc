// cfha explain
import type { Output } from '../../lib/host/terminal.ts';
import { declareCommand } from '../declaration.ts';
import { jsonOption, resourceOption } from '../options/shared.ts';
import { declareSwitch } from '../options/values.ts';

export const explainDeclaration = declareCommand({
  word: 'explain',
  summary: 'Explain a message by its code, or the state of this node and what the agent would do next',
  group: 'daily',
  target: 'one node',
  effect: 'reads',
  positionals: {
    word: {
      type: 'string',
      describe: `Code of a message, such as FORMER_PRIMARY_LOCKED; or the ${resourceOption.describe}`,
    },
  },
  options: {
    resource: resourceOption,
    json: jsonOption,
    facts: declareSwitch('Print the input of the agent’s decision as JSON, without passwords, for a bug report'),
    validate: declareSwitch('First check that the agent accepts the resource’s parameters and this node'),
  },
  examples: [
    ['cfha explain', 'the state of this node; on a node of the region, as root'],
    ['cfha explain FORMER_PRIMARY_LOCKED', 'what a message means and what to do; on any host, as any user'],
  ],
  exitCodes: {
    0: 'explained',
    1: 'the cluster does not answer, or --validate has found a problem',
    2: 'the message or the resource does not exist',
  },
  needsRegion: ({ word, validate }) => word === undefined || validate,
  run: async ({ word, resource, json, facts, validate }, { terminal, environment }) => {
    const explained = word === undefined || validate ? undefined : await explainMessage(word, json, terminal());
    if (explained !== undefined) return explained;
    const { explainCommand } = await import('../../status/explain/command.ts');
    return explainCommand({ resource: word ?? resource, json, facts, validate }, environment, terminal());
  },
});

/**
 * Prints the documentation of the message whose code is `word`, and returns the exit code. Returns undefined if `word`
 * resembles no code.
 */
async function explainMessage(word: string, json: boolean, output: Output): Promise<number | undefined> {
  const { explainCode } = await import('../../status/explain/documented-message.ts');
  const { documentedMessages: messages } = await import('../codes/catalogues.ts');
  return explainCode(word, { json, messages }, output);
}
