// cfha sites archive
import { declareCommand } from '../../declaration.ts';
import { jsonOption } from '../../options/shared.ts';
import { configOption } from './config-option.ts';

export const archiveDeclaration = declareCommand({
  word: 'archive',
  summary: 'Show this site’s WAL archive and its copy (mirror) of the other site’s archive',
  group: 'inspect',
  target: 'site',
  effect: 'reads',
  options: { json: jsonOption, config: configOption },
  examples: [['cfha sites archive', 'on either site, as root']],
  exitCodes: {
    0: 'nothing needs repair',
    1: 'the pair has no archive, or the site’s data cannot be read',
    2: 'invalid call or configuration',
    3: 'something needs repair',
  },
  run: async ({ json, config }, { terminal }) => {
    const { archiveCommand } = await import('../../../sites/archive/commands.ts');
    return archiveCommand({ config, json }, terminal());
  },
});
