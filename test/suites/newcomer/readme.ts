// The two commands of the README, run by a user with sudo on a bare machine.
import { say, type Case } from '../../harness/suite/case.ts';
import { exitCode, start } from '../../harness/testbed/processes.ts';
import type { Testbed } from '../../harness/testbed/testbed.ts';
import { asUser, createMachine, type Machine } from '../../harness/platforms/bare-machine.ts';

/** Runs commands one after the other, until one fails. Returns the problem, if there is one. */
async function runCommands(machine: Machine, ...commands: readonly string[]): Promise<readonly string[]> {
  const title = commands.join(' && ');
  say(`$ ${title}`);
  const script = commands.map((command) => `${asUser} ${command}`).join(' && ');
  // The prefix keeps the inner run's line of counts apart from that of this suite.
  const indented = `set -o pipefail; { ${script}; } 2>&1 | sed -u 's/^/   | /'`;
  const code = await exitCode(start(machine.command(indented), { stdio: ['ignore', 'inherit', 'inherit'] }));
  return code === 0 ? [] : [`${title}: exit code ${code}`];
}

const releases = [
  ['Debian 12', 'bookworm'],
  ['Debian 13', 'trixie'],
] as const;

export const readmeCommands = releases.map(([release, suite]): Case<Testbed> => ({
  name: `the demo and the tests pass on a bare ${release}`,
  level: 'full',
  play: async ({ layout }, { flags }) => {
    const machine = await createMachine(layout, suite);
    return [
      ...(await runCommands(machine, 'sudo scripts/demo', 'sudo scripts/demo --down')),
      ...(await runCommands(machine, flags.includes('whole') ? 'sudo scripts/test' : 'sudo scripts/test --fast')),
    ];
  },
}));
