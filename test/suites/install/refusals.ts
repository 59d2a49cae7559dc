// Installations that cannot work: each ends with one line that names the cause.
import { copyFileSync, cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { root } from '../../harness/checkout.ts';
import { must, run } from '../../harness/testbed/processes.ts';
import { expect } from '../../harness/waiting.ts';

async function expectRefusal([file = '', ...args]: readonly string[], cause: RegExp): Promise<void> {
  const { code, stdout, stderr } = await run({ file, args });
  const isOneLine = /^cfha: .*\n$/.test(stderr) && stdout === '';
  expect(
    code === 2 && isOneLine && cause.test(stderr),
    `exit code ${code}, expected ${cause.source}: ${stdout}${stderr}`,
  );
}

/** Under `linux32`, uname reports a processor that cfha does not support. */
export async function checkRefusals(folder: string): Promise<void> {
  const [scripts, cfha] = [join(folder, 'my package/packaging/npm'), join(folder, 'cfha')];
  cpSync(join(root, 'packaging/npm'), scripts, { recursive: true });
  symlinkSync('my package/packaging/npm/cfha', cfha);
  await expectRefusal([cfha, '--version'], /without --ignore-scripts/);

  const built = join(folder, 'my package/dist/npm', machine());
  mkdirSync(built, { recursive: true });
  copyFileSync(join(root, 'dist/cfha'), join(built, 'cfha'));
  expect((await must(cfha, ['--version'])).startsWith('cfha '), 'the command does not start the executable');
  await expectRefusal(['linux32', cfha, '--version'], /packed for another processor/);
  const prepare = ['env', '-C', folder, 'npm_package_resolved=.', 'linux32', join(scripts, 'prepare')];
  await expectRefusal(prepare, /only Linux on x86-64 and arm64/);
}
