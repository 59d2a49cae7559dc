// Commands that one site runs on the other over ssh. The help does not list these commands.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { getConfigOption } from './config-option.ts';

const answerOptions = { call: { type: 'string', default: '' } } as const;
const receiveBackupOptions = { bytes: { type: 'number' }, about: { type: 'string' } } as const;

export function addOtherSiteCommands(sites: Argv, { terminal, output, exitWith }: CommandContext): Argv {
  return sites
    .command('answer', false, answerOptions, async ({ call }) => {
      const { answerCommand } = await import('../../../sites/login/answer.ts');
      const { listFactScripts } = await import('../../../verify/sites/pair-facts.ts');
      exitWith(await answerCommand(call, listFactScripts, output));
    })
    .command('receive-backup', false, receiveBackupOptions, async ({ bytes, about, ...options }) => {
      const { receiveBackupCommand: receiveCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await receiveCommand({ bytes, about, config: getConfigOption(options) }, terminal()));
    })
    .command(['hand-over', 'take-back'], false, {}, async ({ _, ...options }) => {
      const { switchoverStepCommand: partnerCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await partnerCommand(String(_.at(-1)), { config: getConfigOption(options) }, terminal()));
    });
}
