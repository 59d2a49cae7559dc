// The administrator's hosts on which the tests install cfha. Each has a clone of the last commit, and is removed after
// its test.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../harness/checkout.ts';
import { asUser, checkout, createMachine } from '../../harness/platforms/bare-machine.ts';
import { say } from '../../harness/suite/case.ts';
import { withTestbed } from '../../harness/suite/on-testbed.ts';
import type { Suite } from '../../harness/testbed/disks/rootfs.ts';
import { must, run, type Command } from '../../harness/testbed/processes.ts';
import { expect } from '../../harness/waiting.ts';

export type Host = Readonly<{
  /** The host's root directory on this machine. */
  root: string;
  /**
   * Runs a shell script in the clone, and returns its output. Throws for another exit code than `code`, which is 0 by
   * default.
   */
  shell: (script: string, code?: number) => Promise<string>;
}>;

/** Runs a test on a new host. In its scripts, $scratch is a folder that the user can write. */
export type WithHost = (play: (host: Host) => Promise<void>) => Promise<void>;

function createShell(buildCommand: (script: string) => Command): Host['shell'] {
  return async (script, wanted = 0) => {
    say(`     $ ${script}`);
    const { code, stdout, stderr } = await run(buildCommand(script));
    expect(code === wanted, `${script}: exit code ${code}, not ${wanted}\n${stdout}${stderr}`);
    return stdout + stderr;
  };
}

/**
 * A minimal Debian with npm, git and libatomic1, and so without binutils. `name`: that of the testbed which holds the
 * host.
 */
export function onDebian(name: string, suite: Suite, user: 'root' | 'newcomer'): WithHost {
  return (play) =>
    withTestbed({ name: `${name}-pc`, keep: false }, async ({ layout }) => {
      const machine = await createMachine(layout, suite, ['npm', 'git', 'libatomic1']);
      const prefix = user === 'root' ? '' : asUser;
      const quote = (script: string): string => `'${script.replaceAll("'", `'\\''`)}'`;
      const { file, args } = machine.command(`chown -R ${user}: ${checkout}`); // git refuses another user's repository
      await must(file, args);
      const shell = createShell((script) => machine.command(`${prefix} env scratch=/tmp sh -euc ${quote(script)}`));
      say(await shell('echo "     Node.js $(node --version), npm $(npm --version)"'));
      await play({ root: machine.root, shell });
    });
}

/** This machine with its own Node.js and npm. The global prefix and the cache of npm are temporary. */
export const onThisMachine: WithHost = async (play) => {
  const scratch = mkdtempSync(join(tmpdir(), 'cfha-install-'));
  const path = (process.env['PATH'] ?? '').split(':').filter((folder) => !folder.includes('node_modules'));
  const environment = [
    `PATH=${[join(scratch, 'global/bin'), ...path].join(':')}`,
    `scratch=${scratch}`,
    `npm_config_prefix=${join(scratch, 'global')}`,
    `npm_config_cache=${join(scratch, 'cache')}`,
  ];
  const clone = join(scratch, 'cfha');
  try {
    await must('git', ['clone', '--quiet', '--dissociate', root, clone]);
    const shell = createShell((script) => ({ file: 'env', args: ['-C', clone, ...environment, 'sh', '-euc', script] }));
    say(await shell('echo "     Node.js $(node --version), npm $(npm --version)"'));
    await play({ root: '/', shell });
  } finally {
    rmSync(scratch, { recursive: true });
  }
};
