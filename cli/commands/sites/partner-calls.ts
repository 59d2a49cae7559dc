// Commands that one site runs on the other over ssh. The help does not list these commands.
import { declareCommand, type Command } from '../../declaration.ts';
import { configOption } from './config-option.ts';

const partnerCall = { group: 'internal', target: 'site', effect: 'changes data' } as const;

function declareSwitchoverStep(word: string, summary: string): Command {
  return declareCommand({
    ...partnerCall,
    word,
    summary,
    options: { config: configOption },
    run: async ({ config }, { terminal }) => {
      const { switchoverStepCommand } = await import('../../../sites/role-commands.ts');
      return switchoverStepCommand(word, { config }, terminal());
    },
  });
}

export const partnerCallDeclarations: readonly Command[] = [
  declareCommand({
    ...partnerCall,
    word: 'answer',
    summary: 'Run a call of the other site, if it is an allowed one',
    options: { call: { type: 'string', default: '' } },
    run: async ({ call }, { output }) => {
      const { answerCommand } = await import('../../../sites/login/answer.ts');
      const { listFactCommands } = await import('../../../verify/sites/pair-facts.ts');
      const { pairRecordsCommand } = await import('../../../status/history/pair-records.ts');
      return answerCommand(call, (pair) => [...listFactCommands(pair), pairRecordsCommand], output);
    },
  }),
  declareCommand({
    ...partnerCall,
    word: 'receive-backup',
    summary: 'Store the data that the other site sends for a failback',
    options: { bytes: { type: 'number' }, about: { type: 'string' }, config: configOption },
    run: async ({ bytes, about, config }, { terminal }) => {
      const { receiveBackupCommand } = await import('../../../sites/role-commands.ts');
      return receiveBackupCommand({ bytes, about, config }, terminal());
    },
  }),
  declareCommand({
    ...partnerCall,
    word: 'pause-step',
    summary: 'Begin, end or report the pause of this host, as standard input requests',
    run: async (_, { terminal }) => (await import('../../../sites/pause/step.ts')).pauseStepCommand(terminal()),
  }),
  declareCommand({
    ...partnerCall,
    effect: 'reads',
    word: 'status',
    summary: 'Print the report of this host for another one, or record the status for cfha serve',
    options: { json: { type: 'boolean' }, record: { type: 'boolean' }, config: configOption },
    check: ({ json, record }) => json === true || record === true || 'cfha status shows the status of a pair',
    run: async ({ record, config }, { terminal, output }) => {
      if (record !== true)
        return (await import('../../../sites/status/command.ts')).printSiteView({ config }, terminal());
      const { recordStatusCommand } = await import('../../../sites/status/recorder.ts');
      const { createSiteEventTask } = await import('../../../status/history/recorder/site-events.ts');
      return recordStatusCommand(output, createSiteEventTask(output.out));
    },
  }),
  declareSwitchoverStep('hand-over', 'Give up the role of the primary for a switchover'),
  declareSwitchoverStep('take-back', 'Become the primary again after a failed switchover'),
];
