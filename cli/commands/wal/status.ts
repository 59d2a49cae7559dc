// cfha wal status
import { declareCommand } from '../../declaration.ts';
import { jsonOption } from '../../options/shared.ts';
import { dataOption, directoryOption } from './options.ts';

export const statusDeclaration = declareCommand({
  word: 'status',
  summary: 'Show size, gaps and growth of the archive, when its disk will be full, and whether archiving fails',
  group: 'inspect',
  target: 'one node',
  effect: 'reads',
  options: { directory: directoryOption, data: dataOption, json: jsonOption },
  examples: [['cfha wal status', 'as root or as postgres']],
  exitCodes: { 0: 'healthy', 1: 'the archive cannot be read', 3: 'something needs repair' },
  run: async (options, { terminal }) => {
    const { walStatusCommand } = await import('../../../wal/administration.ts');
    return walStatusCommand(options, terminal());
  },
});
