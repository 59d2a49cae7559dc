// cfha sites status
import { ownStatusVariable } from '../../../sites/paths.ts';
import { declareCommand } from '../../declaration.ts';
import { jsonOption, statusOptions } from '../../options/shared.ts';
import { declareSwitch } from '../../options/values.ts';
import { configOption } from './config-option.ts';

export const statusDeclaration = declareCommand({
  word: 'status',
  summary: 'Show both sites: whether clients can write, the lag of the standby, and what to repair',
  group: 'inspect',
  target: 'pair',
  effect: 'reads',
  options: {
    json: jsonOption,
    ...statusOptions,
    both: declareSwitch('Ask both sites, over ssh; the default on a host that is no site'),
    record: declareSwitch(
      'Write the status to a file every few seconds, for cfha serve (used by cfha-site-status.service)',
    ),
    config: configOption,
  },
  examples: [
    ['cfha sites status', 'on either site, as root'],
    ['cfha sites status --config global.yaml', 'on any host that reaches both sites by ssh'],
  ],
  exitCodes: {
    0: 'healthy',
    1: 'the state could not be read',
    2: 'the file or this host is invalid',
    3: 'writable, but a failover would fail',
    4: 'not writable',
  },
  forPair: {
    takes: ['both', 'verbose'],
    run: async ({ json, verbose, timeout }, pair, { terminal, output: { err } }) =>
      (await import('../../../sites/remote/status.ts')).printDescribedPair(
        pair,
        { json, verbose, timeout, err },
        terminal(),
      ),
  },
  run: async ({ record, ...options }, { terminal, output, environment }) => {
    if (record) {
      const { recordStatusCommand } = await import('../../../sites/status/recorder.ts');
      const { createSiteEventTask } = await import('../../../history/recorder/site-events.ts');
      return recordStatusCommand(output, createSiteEventTask(output.out));
    }
    const { statusCommand } = await import('../../../sites/status/command.ts');
    const isOwnStatusOnly = environment[ownStatusVariable] !== undefined;
    return statusCommand({ ...options, isOwnStatusOnly, err: output.err }, terminal());
  },
});
