// cfha certificates
import { declareCommand } from '../declaration.ts';
import { unattendedOptions } from '../options/job.ts';
import { regionFilePositional } from '../options/shared.ts';
import { declareSwitch } from '../options/values.ts';

export const certificatesDeclaration = declareCommand({
  word: 'certificates',
  summary: 'Print when the certificates of a region expire, or issue new ones',
  group: 'build',
  target: 'none',
  effect: 'changes hosts',
  positionals: { file: regionFilePositional },
  options: {
    renew: declareSwitch('Issue a new certificate for each node; cfha apply installs the certificates'),
    'new-ca': declareSwitch('Replace a lost CA, and issue all certificates; all clients must then trust the new CA'),
    ...unattendedOptions,
  },
  examples: [
    ['cfha certificates region.yaml', 'print when each node’s certificate expires'],
    ['cfha certificates region.yaml --renew && cfha apply region.yaml', 'replace the certificates without a restart'],
  ],
  exitCodes: { 0: 'done', 1: 'openssl failed', 2: 'invalid region file, or nothing to renew' },
  run: async (options, { output }) => {
    const { certificatesCommand } = await import('../../bootstrap/certificates/command.ts');
    return certificatesCommand(options, output);
  },
});
