import { expect, it } from '@jest/globals';
import { formatUsageError } from '../../../cli/usage-message.ts';
import { readJobSettings } from '../../../lib/jobs/settings.ts';

it.each([
  ['stauts region.yaml', 'status'],
  ['wal stauts', 'wal status'],
  ['sites witness stauts', 'sites witness status'],
])('cfha %s leads to the help of cfha %s', (typed, meant) =>
  expect(formatUsageError('Did you mean status?', typed.split(' '))).toBe(
    `cfha: there is no command stauts. Did you mean status?\nTry cfha ${meant} --help.\n`,
  ),
);

it.each([
  ['upgrade', 'Did you mean migrate?', 'upgrade. Did you mean upgrade-postgres or upgrade-cfha?\nTry cfha --help'],
  [
    'maintenance --plan',
    'Unknown arguments: plan, maintenance',
    'maintenance. Did you mean maintain-tables?\nTry cfha maintain-tables --help',
  ],
  ['wal xyz --all', 'Unknown arguments: all, xyz', 'xyz\nTry cfha wal --help'],
])('cfha %s is answered with the commands that begin alike', (typed, message, says) =>
  expect(formatUsageError(message, typed.split(' '))).toBe(`cfha: there is no command ${says}.\n`),
);

it('a job on a workstation leads to a node', () =>
  expect(() => readJobSettings('/nowhere/jobs.json')).toThrow(
    /^this command runs on a node.* cfha COMMAND region\.yaml/,
  ));

it('a typographic dash is not taken for a misspelt command', () => {
  expect(formatUsageError('Did you mean check?', ['–help'])).toContain('typographic dash');
});
