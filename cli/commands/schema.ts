// cfha schema
import { declareCommand } from '../declaration.ts';

export const schemaDeclaration = declareCommand({
  word: 'schema',
  summary: 'Print the JSON Schema of region files',
  group: 'build',
  target: 'none',
  effect: 'reads',
  examples: [['cfha schema >region.schema.json', 'for completion and validation in an editor']],
  run: async (_, { terminal }) => {
    const { schemaCommand } = await import('../../bootstrap/init/command.ts');
    return schemaCommand(terminal());
  },
});
