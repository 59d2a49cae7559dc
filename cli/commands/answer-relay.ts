// cfha answer-relay
import { declareCommand } from '../declaration.ts';

export const answerRelayDeclaration = declareCommand({
  word: 'answer-relay',
  summary: 'Describe this node, and run the command that cfha on an administrator’s host sends',
  group: 'internal',
  target: 'node',
  effect: 'changes data',
  positionals: { resource: { type: 'string', demandOption: true, describe: 'ID of the PostgreSQL resource' } },
  run: async ({ resource }, { runRelayed }) => {
    const { readGreeting } = await import('../relay/greeting.ts');
    const { answerRelay } = await import('../../lib/host/relay/node-end.ts');
    return answerRelay(await readGreeting(resource), runRelayed);
  },
});
