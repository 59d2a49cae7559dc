// cfha report
import { declareCommand } from '../declaration.ts';
import { resourceOption } from '../options/shared.ts';
import { openRegionNodes } from '../region-nodes.ts';
import { declareText } from '../options/values.ts';

export const reportDeclaration = declareCommand({
  word: 'report',
  summary: 'Write one archive for support: status, diagnosis, history, logs and configuration, without secrets',
  group: 'inspect',
  target: 'node or region',
  effect: 'reads',
  positionals: {
    file: { type: 'string', isRegionFile: true, describe: 'Region file; without it, only this node is examined' },
  },
  options: {
    resource: resourceOption,
    output: declareText('Path of the archive; by default cfha-report-REGION-TIME.tar.gz in the current directory'),
  },
  examples: [
    ['cfha report region.yaml', 'from all nodes over ssh; unreachable nodes are reported'],
    ['cfha report --output report.tar.gz', 'on a node, as root'],
  ],
  exitCodes: { 0: 'written', 1: 'no node answers, or the file cannot be written', 2: 'invalid call or region file' },
  run: async (options, { output }) => {
    const nodes = await openRegionNodes(options.file, output);
    if (nodes === undefined) return 2;
    const { reportCommand } = await import('../../verify/support-report/command.ts');
    return reportCommand({ ...options, region: nodes.region }, nodes, output).finally(nodes.close);
  },
});
