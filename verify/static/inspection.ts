// Inspects all nodes of a region, for `cfha verify` and `cfha diagnose`. Nothing is changed on the nodes.
import { waitAloud, type Patience } from '../../lib/command/patience.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { callNode, findConnectionError, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, getNodeName } from '../../lib/pacemaker/cib/region-view.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { listPowerQueries } from '../../lib/pacemaker/fencing/device.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { followingRegionMessage, hasFollower } from '../../lib/node/follower/presence.ts';
import { inspectCopyCall } from '../../status/collect/inspection/files.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { parseCibFacts, type CibFacts } from '../../status/facts/cib-facts.ts';
import type { InspectedHost, InspectedServer } from '../../status/facts/inspection.ts';
import type { Measurements } from '../../status/facts/topic.ts';
import type { InspectionFacts } from '../../status/judge/inspection-judgement.ts';
import { querySeconds } from '../../watcher/measure/fencing/device-test.ts';
import { queryClock } from './clock.ts';
import { inspectNodeCall, judgeStatusCall } from './node-calls.ts';

type ReadCib = Readonly<{ cib: CibFacts; cibText: string }>;

/** The region still follows the server from which its database comes, so Pacemaker runs no PostgreSQL. */
export class FollowingRegionError extends OperationalError {}

/** Asks one node after the other. Throws `OperationalError` if none has the CIB. */
export async function readCibFromAnyNode(hosts: Hosts, resource: string | undefined): Promise<ReadCib> {
  const why: string[] = [];
  for (const node of hosts.names) {
    const result = await hosts.run(node, { argv: queryCibArgv, timeoutMs: 15_000 });
    try {
      if (result.code === 0)
        return { cib: parseCibFacts(result.stdout, resource, timeOfDayMs()), cibText: result.stdout };
    } catch (error) {
      throw (await hasFollower(hosts, [node])) ? new FollowingRegionError(followingRegionMessage) : error;
    }
    why.push(`${node}: ${findConnectionError(result) ?? (result.stderr.trim() || 'the cluster does not answer')}`);
  }
  throw new OperationalError(why.join('; '));
}

/** The time for the trial start, or for the queries of a slow server. */
const hostSeconds = 180;

type NodeAnswer = Readonly<{ host: InspectedHost; entries: Measurements[string] }>;

/** Throws `OperationalError` if the node gives no complete answer. */
export async function inspectNode(hosts: Hosts, node: string, { cib, cibText }: ReadCib): Promise<NodeAnswer> {
  const { resource, fenceSetup } = cib.view;
  const clock = await queryClock(hosts, node);
  // With less time, a fence device that hangs would be reported as a node that does not answer.
  const seconds = hostSeconds + querySeconds * listPowerQueries(fenceSetup.devices, fenceSetup.nodes).length;
  const request = { cibText, resource, node };
  const { host, trialStart, entries } = await callNode(hosts, { on: node, seconds }, inspectNodeCall, request);
  return { host: { ...host, ...clock, trialStart, node }, entries };
}

/** The first round of an inspection, in which each node looks at itself. */
export async function inspectNodes(
  hosts: Hosts,
  resource: string | undefined,
  patience: Patience = {},
): Promise<Required<Pick<InspectionFacts, 'cib' | 'hosts' | 'measurements' | 'unreachable'>>> {
  const read = await waitAloud(readCibFromAnyNode(hosts, resource), 'the CIB', patience);
  const unreachable = new Map<string, string>();
  const asking = hosts.names.map(async (node) => {
    try {
      return [await waitAloud(inspectNode(hosts, node, read), `the checks on ${node}`, patience)];
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      unreachable.set(node, error.message);
      return [];
    }
  });
  const answers = (await Promise.all(asking)).flat();
  return {
    cib: read.cib,
    hosts: answers.map(({ host }) => host),
    measurements: Object.fromEntries(answers.map(({ host, entries }) => [host.node, entries])),
    unreachable: Object.fromEntries(unreachable),
  };
}

/** The second round needs the answers of the first: the status compares the nodes, and they look for the primary's files. */
export async function inspectRegion(
  hosts: Hosts,
  resource: string | undefined,
  patience: Patience = {},
): Promise<InspectionFacts> {
  const facts = await inspectNodes(hosts, resource, patience);
  const { cib, measurements } = facts;
  const { view } = cib;
  const members = facts.hosts.filter(({ node }) => findNode(view, node)?.online === true).map(({ node }) => node);
  const primary = getNodeName(findPrimaryNode(view));
  const unreachable = new Map(Object.entries(facts.unreachable));
  const judging = members
    .toSorted((a, b) => Number(b === primary) - Number(a === primary))
    .map(async (on) => {
      try {
        return [await callNode(hosts, { on, seconds: 60 }, judgeStatusCall, { resource: view.resource, measurements })];
      } catch (error) {
        if (!(error instanceof OperationalError)) throw error;
        unreachable.set(on, error.message);
        return [];
      }
    });
  const statuses = (await waitAloud(Promise.all(judging), 'the status', patience)).flat();
  const original = facts.hosts.find(({ server }) => server?.isStandby === false)?.server;
  const copying = facts.hosts.map((host) => inspectCopy(hosts, host, { cib, original }));
  const inspected = await waitAloud(Promise.all(copying), 'a segment from the archive', patience);
  return { ...facts, hosts: inspected, statuses, unreachable: Object.fromEntries(unreachable), now: new Date() };
}

/** Adds the state of the primary's tablespace directories, and whether a standby restores its last archived segment. */
async function inspectCopy(
  hosts: Hosts,
  host: InspectedHost,
  { cib, original }: Readonly<{ cib: CibFacts; original: InspectedServer | undefined }>,
): Promise<InspectedHost> {
  if (original === undefined || host.files === undefined) return host;
  const { pgdba: user, pgdata } = readAgentParameters(cib.view);
  const { tablespaces, lastArchivedFile: file } = original;
  const command = host.server?.isStandby === true ? host.server.settings.restore_command : undefined;
  const restore = command && isSegmentName(file) ? { user, command, file } : undefined;
  if (restore === undefined && tablespaces.length === 0) return host;
  const copy = await callNode(hosts, { on: host.node, user }, inspectCopyCall, { pgdata, tablespaces, restore });
  return { ...host, ...copy };
}
