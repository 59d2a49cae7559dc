// cfha sites watch, keeper, prune, gate: the services that systemd units run.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { getConfigOption } from './config-option.ts';

const services = {
  watch: 'Run the service of a site: check both servers, fail over, and renew the right to accept clients (lease)',
  keeper: 'Run the service that votes on which site may accept clients; on each witness and each site',
  prune: 'Remove WAL from this site’s archive that is older than archive.days and that nothing needs',
  'gate <what>': 'gate make: at boot, create the packet filter that blocks clients, unless it exists already',
} as const;

export function addServiceCommands(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return Object.entries(services).reduce((all, [declared, description]) => {
    const name = declared.replace('<what>', 'make');
    return all.command(
      declared,
      description,
      (command) =>
        (name === declared ? command : command.positional('what', { choices: ['make'] as const })).example(
          `$0 sites ${name}`,
          'the call in the systemd unit',
        ),
      async (options) => {
        const { serviceCommand } = await import('../../../sites/services.ts');
        exitWith(await serviceCommand(name, { config: getConfigOption(options) }, terminal()));
      },
    );
  }, sites);
}
