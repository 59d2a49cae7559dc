import { expect, it } from '@jest/globals';
import type { Exec } from '../../../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../../../lib/host/processes/spawn.ts';
import { findFileRefusal } from '../../../../../lib/host/system-files/reader-test.ts';

const crash = 'return 139';

it.each<['logrotate' | 'firewalld', string, string, RegExp]>([
  ['logrotate', 'has read the file', 'echo "Handling 1 logs"; echo "error: skipping /a"; return 1', /^$/],
  ['logrotate', 'ignores a line', 'echo "error: $4:2 unknown option"; echo "Handling 1 logs"', /unknown option/],
  ['logrotate', 'is not installed', 'return 127', /^$/],
  ['logrotate', 'crashes', crash, /logrotate has not tested/],
  ['firewalld', 'answers for each rule', `echo "'a': no"; echo "'b': yes"`, /^$/],
  ['firewalld', 'refuses a rule', `echo "'a': no"; echo "Warning: INVALID_PORT: 99999"`, /INVALID_PORT/],
  ['firewalld', 'is stopped', 'echo "FirewallD is not running"; return 252', /not running/],
  ['firewalld', 'crashes', crash, /firewall-cmd has not accepted/],
])('judges a file for %s, which %s', async (reader, _, behaviour, complaint) => {
  const exec: Exec = ({ argv }) =>
    createSpawnExec()({ argv: ['sh', '-c', `reader() { ${behaviour}; }; reader "$@"`, ...argv.slice(4)] });
  expect((await findFileRefusal([{ reader, path: '/new', text: 'a\nb' }], exec)) ?? '').toMatch(complaint);
});
