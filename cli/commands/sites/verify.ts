// cfha sites verify
import { declareCommand } from '../../declaration.ts';
import { drillOptions, readDrillChoice, staticAndReportOptions } from '../../options/verify.ts';
import { declareText } from '../../options/values.ts';
import { configOption } from './config-option.ts';

export const verifyDeclaration = declareCommand({
  word: 'verify',
  summary:
    'Test the failover between the sites: by read-only (static) checks, and by drills that cause failures. Some drills need a third host',
  group: 'inspect',
  target: 'pair',
  effect: 'changes data',
  options: {
    ...staticAndReportOptions,
    ...drillOptions,
    passfile: declareText('Password file for database.user on both sites; default: database.passfile, then ~/.pgpass'),
    config: configOption,
  },
  examples: [
    ['cfha sites verify --static', 'check both sites without causing a failure'],
    ['cfha sites verify --only switchover', 'one drill, after you type the first site’s name'],
    ['cfha sites verify --yes --html report.html', 'all drills, and the report'],
  ],
  exitCodes: {
    0: 'all checks and drills passed',
    1: 'a check or drill failed',
    2: 'could not run',
    130: 'interrupted; the drill was undone',
  },
  note: 'All drills: docs/sites/sites-operate.md',
  forPair: {
    takes: 'all options',
    run: async (options, pair, { terminal }) =>
      (await import('../../pair/verify.ts')).verifyDescribedPair(
        pair,
        { ...options, ...readDrillChoice(options) },
        terminal(),
      ),
  },
  run: async (options, { terminal }) => {
    const { verifyPairCommand } = await import('../../../verify/sites/command.ts');
    return verifyPairCommand({ ...options, ...readDrillChoice(options) }, terminal());
  },
});
