// cfha sites witness, and cfha sites witness-secret. A witness is a host without PostgreSQL that votes on which site
// may accept clients.
import { declareCommand, type Family } from '../../declaration.ts';
import { changeOptions } from '../../options/shared.ts';
import { configOption } from './config-option.ts';

const installExample = 'witness file 10.77.0.13 | ssh root@10.77.0.13 cfha sites witness install';
const addressArgument = {
  type: 'string',
  demandOption: true,
  describe: 'Address of the witness, as in witnesses.hosts',
} as const;
const printExitCodes = { 0: 'printed', 2: 'the address or this host is invalid' };
const loadWitnessCommands = () => import('../../../sites/witness/commands.ts');

const fileDeclaration = declareCommand({
  word: 'file',
  summary: 'Print the configuration file of one witness, with its secret, as JSON; works on a site only',
  group: 'build',
  target: 'site',
  effect: 'reads',
  positionals: { address: addressArgument },
  options: { config: configOption },
  examples: [[`cfha sites ${installExample}`, 'set up that witness']],
  exitCodes: printExitCodes,
  run: async ({ address, config }, { terminal }) => {
    const { printWitnessCommand } = await import('../../../sites/host-commands.ts');
    return printWitnessCommand(address, { part: 'file', config }, terminal());
  },
});

const installDeclaration = declareCommand({
  word: 'install',
  summary: 'Make this host a witness, from the file on standard input; a second run updates the witness',
  group: 'build',
  target: 'witness',
  effect: 'changes data',
  options: changeOptions,
  examples: [['cfha sites witness install < witness.json', 'with the output of cfha sites witness file']],
  exitCodes: { 0: 'the witness listens', 1: 'failed', 2: 'refused; nothing was changed' },
  run: async (options, { terminal }) => (await loadWitnessCommands()).installWitnessCommand(options, terminal()),
});

const removeDeclaration = declareCommand({
  word: 'remove',
  summary: 'Remove the unit and the file of this witness; the saved state of its last vote (epoch) stays',
  group: 'build',
  target: 'witness',
  effect: 'changes data',
  options: changeOptions,
  examples: [['cfha sites witness remove', 'show the consequences, and ask for confirmation']],
  exitCodes: { 0: 'done', 1: 'failed', 2: 'refused; nothing was changed' },
  run: async (options, { terminal }) => (await loadWitnessCommands()).removeWitnessCommand(options, terminal()),
});

const runDeclaration = declareCommand({
  word: 'run',
  summary: 'Run the service of this witness, which votes on which site may accept clients',
  group: 'internal',
  target: 'witness',
  effect: 'changes data',
  run: async (_, { terminal }) => (await loadWitnessCommands()).runWitnessCommand(terminal()),
});

export const witnessFamily: Family = {
  word: 'witness',
  summary: 'Manage a witness, which votes on which site may accept clients',
  group: 'build',
  examples: [[`cfha sites ${installExample}`, 'on a site: set up that witness']],
  commands: [fileDeclaration, installDeclaration, removeDeclaration, runDeclaration],
};

export const witnessSecretDeclaration = declareCommand({
  word: 'witness-secret',
  summary: 'Print the secret of one witness; works on a site only',
  group: 'build',
  target: 'site',
  effect: 'reads',
  positionals: { address: addressArgument },
  options: { config: configOption },
  examples: [['cfha sites witness-secret 10.77.0.13', 'for the file witnesses.secret on that witness']],
  exitCodes: printExitCodes,
  run: async ({ address, config }, { terminal }) => {
    const { printWitnessCommand } = await import('../../../sites/host-commands.ts');
    return printWitnessCommand(address, { part: 'secret', config }, terminal());
  },
});
