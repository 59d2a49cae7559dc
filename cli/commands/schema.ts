// cfha schema
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';

export function addSchemaCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'schema',
    'Print the JSON Schema of region files',
    (command) => command.example('$0 schema >region.schema.json', 'for completion and validation in an editor'),
    async () => {
      const { schemaCommand } = await import('../../bootstrap/region-file/init/command.ts');
      exitWith(schemaCommand(terminal()));
    },
  );
}
