// cfha diagnose
import { declareCommand } from '../declaration.ts';
import { jsonOption, resourceOption } from '../options/shared.ts';
import { openRegionNodes } from '../region-nodes.ts';
import { printFromReportArchive } from '../report-file.ts';

export const diagnoseDeclaration = declareCommand({
  word: 'diagnose',
  summary: 'Find the problems of a region; print the evidence and a command for each',
  group: 'daily',
  target: 'node or region',
  effect: 'reads',
  positionals: {
    file: {
      type: 'string',
      isRegionFile: true,
      describe: 'Region file, or an archive of cfha report; without a file, only this node is examined',
    },
  },
  options: { resource: resourceOption, json: jsonOption },
  examples: [
    ['cfha diagnose region.yaml', 'from all nodes over ssh; unreachable nodes are reported'],
    ['cfha diagnose', 'on a node, as root'],
  ],
  exitCodes: { 0: 'no problem was found', 1: 'at least one problem was found', 2: 'invalid call or region file' },
  run: async (options, { output }) => {
    const saved = await printFromReportArchive('diagnose', options, output);
    if (saved !== undefined) return saved;
    const { getOwnIdentity } = await import('../../lib/host/identity.ts');
    if (options.file === undefined && getOwnIdentity().uid !== 0) {
      output.err(
        'cfha: only root may read the state of the cluster: run cfha diagnose as root, or name a region file\n',
      );
      return 2;
    }
    const nodes = await openRegionNodes(options.file, output);
    if (nodes === undefined) return 2;
    const { diagnoseCommand } = await import('../../verify/diagnose/command.ts');
    return diagnoseCommand(options, nodes, output).finally(nodes.close);
  },
});
