// cfha certificates
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';

export function addCertificatesCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'certificates <file>',
    'Print when the certificates of a region expire, or issue new ones',
    (command) =>
      command
        .positional('file', { type: 'string', demandOption: true, describe: 'Region file (YAML)' })
        .option('renew', {
          type: 'boolean',
          default: false,
          describe: 'Issue a new certificate for each node; cfha bootstrap installs the certificates',
        })
        .option('new-ca', {
          type: 'boolean',
          default: false,
          describe: 'Replace a lost CA, and issue all certificates; all clients must then trust the new CA',
        })
        .example('$0 certificates region.yaml', 'print when each node’s certificate expires')
        .example(
          '$0 certificates region.yaml --renew && $0 bootstrap region.yaml',
          'replace the certificates without a restart',
        )
        .epilogue(formatExitCodes({ 0: 'done', 1: 'openssl failed', 2: 'invalid region file, or nothing to renew' })),
    async ({ file, renew, newCa }) => {
      const { certificatesCommand } = await import('../../bootstrap/certificates/command.ts');
      exitWith(await certificatesCommand({ file, renew, newCa }, output));
    },
  );
}
