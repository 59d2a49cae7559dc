// cfha scan
import { declareCommand } from '../declaration.ts';
import { jobExitCodes, jobOptions, runJobCommand } from '../options/job.ts';
import { declareSwitch } from '../options/values.ts';

export const scanDeclaration = declareCommand({
  word: 'scan',
  summary: 'Search the pages, indexes and WAL of this node for corruption; cfha status reports the result',
  group: 'inspect',
  target: 'one node',
  prefers: 'standby',
  effect: 'reads',
  options: {
    'only-standby': declareSwitch('Do nothing unless this node is a standby (used by cfha-scan.service)'),
    ...jobOptions,
  },
  examples: [['cfha scan', 'on a standby, as root, after an error of its disk']],
  exitCodes: { ...jobExitCodes, 0: 'no damage', 3: 'data are damaged' },
  needsRegion: ({ onlyStandby }) => !onlyStandby,
  run: async ({ onlyStandby, ...options }, context) => {
    const { scanServer } = await import('../../operate/maintenance/scan/command.ts');
    return runJobCommand(context, { ...options, name: 'scan', lock: 'scan' }, (job) => scanServer(job, onlyStandby));
  },
});
