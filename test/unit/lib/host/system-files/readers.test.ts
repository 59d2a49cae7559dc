import { expect, it } from '@jest/globals';
import { createSpawnExec } from '../../../../../lib/host/processes/spawn.ts';
import { testFilesFunction } from '../../../../../lib/host/system-files/readers.ts';

const crash = 'return 139';

it.each([
  ['logrotate', 'has read the file', 'echo "Handling 1 logs"; echo "error: skipping /a"; return 1', /^$/],
  ['logrotate', 'ignores a line', 'echo "error: $4:2 unknown option"; echo "Handling 1 logs"', /unknown option/],
  ['logrotate', 'crashes', crash, /logrotate has not tested/],
  ['firewalld', 'answers for each rule', `echo "'a': no"; echo "'b': yes"`, /^$/],
  ['firewalld', 'refuses a rule', `echo "'a': no"; echo "Warning: INVALID_PORT: 99999"`, /INVALID_PORT/],
  ['firewalld', 'is stopped', 'echo "FirewallD is not running"; return 252', /not running/],
  ['firewalld', 'crashes', crash, /firewall-cmd has not accepted/],
])('judges a file for %s, which %s', async (reader, _, behaviour, complaint) => {
  // xargs stands for firewall-cmd, whose name no function can have.
  const programs = ['logrotate', 'firewalld', 'xargs'].map((name) => `${name}() { ${behaviour}; }\n`).join('');
  const input = `${programs}${testFilesFunction}test_files ${reader} /new 'a\nb'`;
  const { code, stderr } = await createSpawnExec()({ argv: ['sh', '-eus'], input });
  expect(stderr).toMatch(complaint);
  expect(code).toBe(stderr === '' ? 0 : 1);
});
