// Collects the facts for the static checks from all nodes. Nothing is changed on the nodes.
import { waitAloud, type Patience } from '../../lib/command/patience.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { findConnectionError, runScript, type Hosts } from '../../lib/host/hosts.ts';
import { maskSecrets } from '../../lib/host/log.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { maskSecretForms } from '../../lib/host/secrets/forms.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { parseStatusJson } from '../../status/report/status-object.ts';
import type { VerifyFacts, NodeFacts } from './facts.ts';
import {
  calculateNodeScriptSeconds,
  clockScript,
  createNodeScript,
  createScriptVariables,
  createWalRestoreTestScript,
  createTablespacesScript,
} from './node-script.ts';
import { parseTablespaces } from './platform-facts.ts';
import { listFenceDevices, readParameter } from '../../status/facts/cib-queries.ts';
import { parseCibFacts, type CibFacts } from '../../status/facts/cib-facts.ts';
import { parseClock, parseNodeFacts, parseConnectionTest, type ClockReading } from './node-facts.ts';
import { parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import {
  buildConfigurationTest,
  parseConfigurationVerdict,
  type ConfigurationVerdict,
} from '../../bootstrap/files/configuration-test.ts';

/**
 * Returns the CIB from the first node on which the CIB can be queried. Throws `OperationalError` if the query fails on
 * all nodes.
 */
export async function readCibFromAnyNode(hosts: Hosts, resource: string | undefined): Promise<CibFacts> {
  const why: string[] = [];
  for (const node of hosts.names) {
    const result = await hosts.run(node, { argv: queryCibArgv, timeoutMs: 15_000 });
    if (result.code === 0) return parseCibFacts(result.stdout, resource, timeOfDayMs());
    why.push(`${node}: ${findConnectionError(result) ?? (result.stderr.trim() || 'the cluster does not answer')}`);
  }
  throw new OperationalError(why.join('; '));
}

export async function queryClock(hosts: Hosts, node: string): Promise<ClockReading> {
  const read = async () => {
    const sentMs = timeOfDayMs();
    return parseClock(await runScript(hosts, node, { text: clockScript, seconds: 20 }), sentMs, timeOfDayMs());
  };
  await read(); // discarded: opening the ssh connection delays the first reading, and makes it inexact
  return read();
}

type NodeAnswer = { readonly node: NodeFacts } | { readonly name: string; readonly silent: string };

/** Lets PostgreSQL test the configuration files of a node, whether its server runs or not. */
async function testConfiguration(hosts: Hosts, name: string, cib: CibFacts): Promise<ConfigurationVerdict> {
  const { bindir = '', user = '', pgdata: data = '', config = '' } = createScriptVariables(cib);
  const startOptions = readParameter(cib.postgres, 'start_opt');
  const command = buildConfigurationTest({ bindir, user, instance: { data, config }, startOptions });
  return parseConfigurationVerdict(await hosts.run(name, { ...command, timeoutMs: 70_000 }));
}

async function readNodeFacts(hosts: Hosts, name: string, cib: CibFacts): Promise<NodeAnswer> {
  try {
    const clock = await queryClock(hosts, name);
    const script = { text: createNodeScript(cib), seconds: calculateNodeScriptSeconds(cib) };
    const node = parseNodeFacts(name, await runScript(hosts, name, script), clock);
    const secrets = listFenceSecrets(listFenceDevices(cib));
    const fencing = node.fencing.map((test) => ({ ...test, says: maskSecrets(test.says, secrets) }));
    const report = await hosts.run(name, { argv: ['cfha', 'status', '--json', cib.view.resource], timeoutMs: 30_000 });
    return {
      node: {
        ...node,
        fencing,
        status: parseStatusJson(report.stdout),
        configuration: await testConfiguration(hosts, name, cib),
      },
    };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { name, silent: error.message };
  }
}

/**
 * Restores the last archived segment on each standby, into a temporary directory, with that standby's restore_command.
 * Returns the nodes' facts with the result.
 */
async function testRestoreCommand(
  hosts: Hosts,
  cib: CibFacts,
  nodes: readonly NodeFacts[],
): Promise<readonly NodeFacts[]> {
  const last = nodes.find(({ server }) => server?.standby === false)?.server?.archiver.last ?? '';
  if (!isSegmentName(last)) return nodes;
  return Promise.all(
    nodes.map(async (node) => {
      const command = node.server?.settings['restore_command'] ?? '';
      if (command === '' || node.server?.standby !== true) return node;
      const answer = parseScriptOutput(
        await runScript(hosts, node.node, { text: createWalRestoreTestScript(cib, command, last) }),
      );
      return { ...node, restored: parseConnectionTest(maskSecretForms(answer.one('restored') ?? `${last} no answer`)) };
    }),
  );
}

/**
 * Checks on each node the directories that the primary uses as tablespaces. Returns the nodes' facts with the result.
 */
async function addTablespaceFacts(
  hosts: Hosts,
  cib: CibFacts,
  nodes: readonly NodeFacts[],
): Promise<readonly NodeFacts[]> {
  const directories = nodes.find(({ server }) => server?.standby === false)?.server?.tablespaces ?? [];
  if (directories.length === 0) return nodes;
  return Promise.all(
    nodes.map(async (node) => {
      const answer = parseScriptOutput(
        await runScript(hosts, node.node, { text: createTablespacesScript(cib, directories), seconds: 20 }),
      );
      return { ...node, platform: { ...node.platform, tablespaces: parseTablespaces(answer) } };
    }),
  );
}

/**
 * Returns the facts of the CIB and of all nodes. The result lacks the differences from the region file; `findDrift`
 * returns those.
 */
export async function collectFacts(
  hosts: Hosts,
  resource: string | undefined,
  patience: Patience = {},
): Promise<Omit<VerifyFacts, 'drift'>> {
  const cib = await waitAloud(readCibFromAnyNode(hosts, resource), 'the CIB', patience);
  const asked = await Promise.all(
    hosts.names.map((name) => waitAloud(readNodeFacts(hosts, name, cib), `the checks on ${name}`, patience)),
  );
  const nodes = asked.flatMap((one) => ('node' in one ? [one.node] : []));
  const silent = Object.fromEntries(asked.flatMap((one) => ('silent' in one ? [[one.name, one.silent] as const] : [])));
  const restored = await waitAloud(testRestoreCommand(hosts, cib, nodes), 'a segment from the archive', patience);
  return { cib, silent, nodes: await addTablespaceFacts(hosts, cib, restored) };
}
