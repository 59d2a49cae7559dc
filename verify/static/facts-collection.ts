// Collects the facts for the static checks from all nodes. Nothing is changed on the nodes.
import { waitAloud, type Patience } from '../../lib/command/patience.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { callNode, findConnectionError, type Hosts } from '../../lib/host/hosts.ts';
import { maskSecrets } from '../../lib/host/log.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { maskSecretForms } from '../../lib/host/secrets/forms.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { followingRegionMessage, hasFollower } from '../../node/follower/presence.ts';
import { parseCibFacts, type CibFacts } from '../../status/facts/cib-facts.ts';
import { listFenceDevices } from '../../status/facts/cib-queries.ts';
import { parseStatusJson } from '../../status/report/status-object.ts';
import { queryClock } from './clock.ts';
import type { NodeFacts, ServerFacts, VerifyFacts } from './facts.ts';
import { buildNodeRequest, locateInstance } from './node-request.ts';
import { instanceSeconds, nodeFactsCall } from './readers/node.ts';
import { powerQuerySeconds } from './readers/power-states.ts';
import { restoreTestCall } from './readers/restore-test.ts';
import { tablespacesCall } from './readers/tablespaces.ts';

/**
 * Returns the CIB from the first node on which the CIB can be queried. Throws `OperationalError` if the query fails on
 * all nodes.
 */
export async function readCibFromAnyNode(hosts: Hosts, resource: string | undefined): Promise<CibFacts> {
  const why: string[] = [];
  for (const node of hosts.names) {
    const result = await hosts.run(node, { argv: queryCibArgv, timeoutMs: 15_000 });
    try {
      if (result.code === 0) return parseCibFacts(result.stdout, resource, timeOfDayMs());
    } catch (error) {
      throw (await hasFollower(hosts, [node])) ? new OperationalError(followingRegionMessage) : error;
    }
    why.push(`${node}: ${findConnectionError(result) ?? (result.stderr.trim() || 'the cluster does not answer')}`);
  }
  throw new OperationalError(why.join('; '));
}

type NodeAnswer = { readonly node: NodeFacts } | { readonly name: string; readonly silent: string };

export async function readNodeFacts(hosts: Hosts, name: string, cib: CibFacts): Promise<NodeAnswer> {
  try {
    const clock = await queryClock(hosts, name);
    const request = buildNodeRequest(cib, name);
    // With less time, a fence device that hangs would be reported as a node that does not answer.
    const seconds = 10 + Math.max(instanceSeconds, (powerQuerySeconds + 2) * request.powerQueries.length);
    const { statusJson, ...found } = await callNode(hosts, { on: name, seconds }, nodeFactsCall, request);
    const secrets = listFenceSecrets(listFenceDevices(cib));
    const fencing = found.fencing.map((test) => ({ ...test, says: maskSecrets(test.says, secrets) }));
    return { node: { ...found, ...clock, node: name, fencing, status: parseStatusJson(statusJson) } };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { name, silent: error.message };
  }
}

/**
 * Adds what depends on the primary's answer: the state of its tablespace directories on the node, and whether a
 * standby's restore_command restores its last archived segment.
 */
async function addTestsOfPrimary(
  hosts: Hosts,
  node: NodeFacts,
  { cib, primary }: Readonly<{ cib: CibFacts; primary: ServerFacts }>,
): Promise<NodeFacts> {
  const { user, pgdata } = locateInstance(cib);
  const [on, wal, directories] = [node.node, primary.archiver.last, primary.tablespaces];
  const command = node.server?.standby === true ? (node.server.settings['restore_command'] ?? '') : '';
  const [restored, tablespaces] = await Promise.all([
    command !== '' && isSegmentName(wal)
      ? callNode(hosts, { on, user }, restoreTestCall, { user, command, wal })
      : undefined,
    directories.length > 0 ? callNode(hosts, { on, seconds: 20 }, tablespacesCall, { user, pgdata, directories }) : [],
  ]);
  return {
    ...node,
    restored: restored && { ...restored, says: maskSecretForms(restored.says) },
    platform: { ...node.platform, tablespaces },
  };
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
  const primary = nodes.find(({ server }) => server?.standby === false)?.server;
  if (primary === undefined) return { cib, silent, nodes };
  const tested = Promise.all(nodes.map((node) => addTestsOfPrimary(hosts, node, { cib, primary })));
  return { cib, silent, nodes: await waitAloud(tested, 'a segment from the archive', patience) };
}
