// The built cfha at a terminal of its own (script(1)): it asks, and takes Ctrl-C and Ctrl-D for what they are.
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ourAgent } from '../../harness/agent/programs.ts';
import type { Rig } from '../../harness/agent/side.ts';
import type { Case } from '../../harness/suite/case.ts';
import { talkTo, type Talk, type Typed } from '../../harness/suite/dialogue.ts';

const talk = (args: string, typed: Typed): Promise<Talk> =>
  talkTo(`${join(dirname(ourAgent()), 'cfha')} ${args}`, typed);

const answers = ['dc1', 'db1=10.77.0.11 db2=10.77.0.12'];

/** Problems of a talk. */
function judge({ code, text }: Talk, wants: { code: number; says: string }): string[] {
  const well = code === wants.code && text.includes(wants.says) && !text.includes('internal error');
  return well ? [] : [`ended with ${code}, wanted ${wants.code} and "${wants.says}":\n${text}`];
}

async function asks(root: string): Promise<string[]> {
  mkdirSync(root, { recursive: true });
  const file = join(root, 'region.yaml');
  const flags =
    '--vip 10.77.0.100/24 --fence-agent fence_vmware_soap --fence-options ip=10.77.0.1 --machines "db1=a db2=b" --database vmdb --owner app --clients 10.77.0.0/24';
  try {
    const command = `init ${flags} -o ${file}`;
    const interrupted = await talk(command, [['): ', '\x03']]);
    const problems = [
      ...judge(interrupted, { code: 130, says: '): ' }),
      ...(existsSync(file) ? ['a file, after Ctrl-C'] : []),
    ];
    const nothing = await talk(command, Array(2).fill(['): ', '\x04'])); // the region, and the nodes
    problems.push(...judge(nothing, { code: 2, says: 'cfha: ' }));
    const asked = await talk(
      command,
      answers.map((answer) => ['): ', `${answer}\r`] as const),
    );
    problems.push(...judge(asked, { code: 0, says: file }));
    return existsSync(file) && readFileSync(file, 'utf8').includes('10.77.0.12')
      ? problems
      : [...problems, 'no region file'];
  } finally {
    rmSync(root, { recursive: true });
  }
}

export const atTerminal: Case<Rig> = {
  name: 'cfha asks at a terminal: answers, Ctrl-C, Ctrl-D',
  level: 'full',
  play: (rig) => asks(join(rig.root, 'terminal')),
};
