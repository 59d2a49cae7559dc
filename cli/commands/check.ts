// cfha check
import { declareCommand } from '../declaration.ts';
import { resourceOption } from '../options/shared.ts';
import { declareSwitch, declareText } from '../options/values.ts';

export const checkDeclaration = declareCommand({
  word: 'check',
  summary: 'Run one or all checks of the region, as a Nagios or Icinga plugin',
  group: 'inspect',
  target: 'one node',
  effect: 'reads',
  positionals: { name: { type: 'string', describe: 'Check to run (a Nagios service); --list prints the names' } },
  options: {
    warning: {
      ...declareText('Warn outside this Nagios range: 16MB, 80%, 30:'),
      alias: 'w',
      defaultDescription: 'that of the check',
    },
    critical: {
      ...declareText('Report critical outside this Nagios range'),
      alias: 'c',
      defaultDescription: 'that of the check',
    },
    list: declareSwitch('List the checks, their thresholds and the privileges they need'),
    resource: resourceOption,
  },
  examples: [
    ['cfha check lag -w 16MB -c 256MB', 'the lag of the standbys, as root on any node'],
    ['cfha check', 'all checks, with the worst result as exit code'],
  ],
  exitCodes: { 0: 'ok', 1: 'warning', 2: 'critical', 3: 'unknown, missing privileges, or invalid call' },
  forPair: { takes: ['warning', 'critical', 'on'] },
  needsRegion: ({ list }) => !list,
  reportFailure: (problem, { out }) => {
    out(`CFHA UNKNOWN - ${problem}\n`);
    return 3;
  },
  run: async ({ name, warning, critical, list, resource }, { output }) => {
    const { checkCommand, listServicesCommand } = await import('../../status/present/check/command.ts');
    if (list) return listServicesCommand(output);
    const { isSingleServerSite } = await import('../../sites/status/own-site.ts');
    const readSite = async () => (await import('../../sites/status/command.ts')).readCheckedSite(output);
    return checkCommand({ name, warning, critical, resource }, output, isSingleServerSite() ? readSite : undefined);
  },
});
