import { describe, expect, it } from '@jest/globals';
import yargs from 'yargs';
import { addSitesCommands } from '../../../cli/commands/sites/index.ts';
import { listCommands, recordCommandTree, type Parameter } from '../../../scripts/share/commands.ts';

const recorded = listCommands(recordCommandTree()).slice(1);

describe('the help', () => {
  it('finds the commands', () => {
    const names = recorded.map(({ name }) => name);
    for (const name of ['explain', 'failover', 'cleanup', 'wal status', 'sites status', 'verify', 'bootstrap'])
      expect(names).toContain(`cfha ${name}`);
  });

  it('of cfha sites is there by the former name of the command', async () => {
    const outside = { terminal: () => undefined, output: {}, exitWith: () => undefined } as never;
    const help = async (name: string) => {
      const program = addSitesCommands(yargs().scriptName('cfha'), outside);
      return new Promise<string>(
        (resolve) =>
          void program.parse([name, '--help'], {}, (_e, _argv, text) =>
            resolve(text.replaceAll('cfha global', 'cfha sites').replaceAll(/\s+/g, ' ')),
          ),
      );
    };
    expect(await help('sites')).toContain('cfha sites switchover');
    expect(await help('global')).toEqual(await help('sites'));
  });

  it.each(recorded.map((command) => [command.name, command] as const))('of %s has an example', (...[, command]) => {
    expect(command.examples.length).toBeGreaterThan(0);
  });

  it.each(recorded.map((command) => [command.name, command] as const))(
    'of %s has no option with a text that may be left out',
    (...[, { options }]) => {
      const lax = options.filter((option) => isText(option) && option.requiresArg !== true);
      expect(lax.map(({ name }) => name)).toEqual([]);
    },
  );
});

function isText({ type, string }: Parameter): boolean {
  return type === 'string' || string === true;
}
