// Lists what `cfha bootstrap` could change on the nodes, so that a test can prove that a run has changed nothing.
import { expect } from '../waiting.ts';
import type { Stage, State } from './stage.ts';

const listFiles = (folders: string): string =>
  `find /etc /usr /opt /root/.ssh ${folders} -xdev -not -type d -printf '%p %s %T@ %m %u %l\\n'`;

/** The scripts leave out what a node in that state changes by itself. Line numbers reveal a moved or repeated line. */
const listingScripts = {
  bare: listFiles('/var/lib/pcsd /var/lib/pacemaker /var/lib/corosync /var/lib/postgresql'),
  bootstrapped: `${listFiles('')}
find /var/lib/pcsd -type f -exec cksum {} +
for scope in resources constraints crm_config; do cibadmin --query --scope=$scope | grep -Hn --label=$scope ''; done
grep -Hn '' /var/lib/postgresql/*/main/*.conf`,
} as const;

async function listContents(stage: Stage, state: State): Promise<ReadonlySet<string>> {
  const listNode = async (node: string): Promise<string[]> => {
    // The exit code of find is ignored, because a bare node lacks some of the folders.
    const lines = (
      await stage.must(node, ['sh', '-c', `${listingScripts[state === 'bare' ? state : 'bootstrapped']}\necho end`])
    ).split('\n');
    return lines.map((line) => `${node}: ${line}`);
  };
  return new Set((await Promise.all(stage.nodes.filter((node) => stage.testbed.isOn(node)).map(listNode))).flat());
}

/** Returns the result of `act`. Throws an error with the first differences if the nodes have changed meanwhile. */
export async function expectNoChange<T>(stage: Stage, state: State, act: () => Promise<T>): Promise<T> {
  const before = await listContents(stage, state);
  const result = await act();
  const after = await listContents(stage, state);
  const differences = [
    ...[...before].filter((line) => !after.has(line)).map((line) => `- ${line}`),
    ...[...after].filter((line) => !before.has(line)).map((line) => `+ ${line}`),
  ];
  expect(differences.length === 0, `the nodes have changed:\n${differences.slice(0, 40).join('\n')}`);
  return result;
}
