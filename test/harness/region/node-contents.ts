// Lists what cfha could change on the nodes, so that a test can prove that a run has changed nothing.
import type { Testbed } from '../testbed/testbed.ts';
import { expect } from '../waiting.ts';
import type { Stage, State } from './stage.ts';

const listFiles = (folders: string): string =>
  `find /etc /usr /opt /root/.ssh ${folders} -xdev -not -type d -printf '%p %s %T@ %m %u %l\\n'`;

const listCib = `for scope in resources constraints crm_config; do cibadmin --query --scope=$scope | grep -Hn --label=$scope ''; done`;

/** The scripts leave out what a node in that state changes by itself. Line numbers reveal a moved or repeated line. */
const listingScripts = {
  bare: listFiles('/var/lib/pcsd /var/lib/pacemaker /var/lib/corosync /var/lib/postgresql'),
  bootstrapped: `${listFiles('')}
find /var/lib/pcsd -type f -exec cksum {} +
${listCib}
grep -Hn '' /var/lib/postgresql/*/main/*.conf`,
} as const;

/**
 * For a node, a site or a witness in any settled state. The front end writes the journal line before it changes
 * anything.
 */
const planListingScript = `find /etc/cfha /etc/systemd/system/cfha* /etc/cron.d /etc/corosync /usr/sbin /usr/lib/ocf /var/lib/cfha/procedure.json \\
  -not -type d -printf '%p %s %T@ %m %u %l\\n'
ls -di /var/lib/postgresql/*/main* /var/lib/postgresql/*/main/*.signal
grep -Hm1 '' /var/lib/postgresql/*/main/postmaster.pid
journalctl -qt cfha | grep 'confirmed by'
if systemctl -q is-active pacemaker; then ${listCib}; fi`;

async function listContents(testbed: Testbed, script: string): Promise<ReadonlySet<string>> {
  const listNode = async (node: string): Promise<string[]> => {
    // The exit code of find is ignored, because a bare node lacks some of the folders.
    const { code, stdout, stderr } = await testbed.exec(node, ['sh', '-c', `${script}\necho end`]);
    expect(code === 0, `${node}: the listing has failed: ${stderr}`);
    return stdout.split('\n').map((line) => `${node}: ${line}`);
  };
  return new Set(
    (
      await Promise.all(
        testbed
          .nodes()
          .filter((node) => testbed.isOn(node))
          .map(listNode),
      )
    ).flat(),
  );
}

/** Returns the result of `act`. Throws an error with the first differences if the nodes have changed meanwhile. */
export function expectNoChange<T>({ testbed }: Stage, state: State, act: () => Promise<T>): Promise<T> {
  return compareContents(testbed, listingScripts[state === 'bare' ? state : 'bootstrapped'], act);
}

/** `plan` runs a command with --plan. The output must match `says`, and no host may change. */
export async function expectPlanOnHosts(
  { testbed }: Pick<Stage, 'testbed'>,
  says: RegExp,
  plan: () => Promise<string>,
): Promise<void> {
  const printed = await compareContents(testbed, planListingScript, plan);
  expect(says.test(printed), `the plan lacks ${says.source}:\n${printed}`);
}

async function compareContents<T>(testbed: Testbed, script: string, act: () => Promise<T>): Promise<T> {
  const before = await listContents(testbed, script);
  const result = await act();
  const after = await listContents(testbed, script);
  const differences = [
    ...[...before].filter((line) => !after.has(line)).map((line) => `- ${line}`),
    ...[...after].filter((line) => !before.has(line)).map((line) => `+ ${line}`),
  ];
  expect(differences.length === 0, `the nodes have changed:\n${differences.slice(0, 40).join('\n')}`);
  return result;
}
