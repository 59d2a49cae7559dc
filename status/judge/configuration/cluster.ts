// What is unsafe in the cluster around the PostgreSQL resource: its quorum, its fence devices, its other resources. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import type { Device } from '../../../lib/pacemaker/fencing/device.ts';
import { listSharedMachines, listUnsafeOptions } from '../../../lib/pacemaker/fencing/power/hazards.ts';
import { isPostgresAgent } from '../../../meta/agent-names.ts';
import type { ParameterName } from '../../../meta/parameters.ts';
import type { CibFacts, Primitive } from '../../facts/cib-facts.ts';
import { readParameter } from '../../facts/cib-queries.ts';
import type { Problem } from '../finding.ts';
import { reportUnsafe } from './unsafe.ts';

/** access.redhat.com/articles/2881341 */
export function findUnsafeQuorumPolicy({ properties }: CibFacts): readonly Problem[] {
  const policy = properties['no-quorum-policy'];
  if (policy !== 'ignore' && policy !== 'freeze') return [];
  return reportUnsafe(
    [`no-quorum-policy is ${policy}, so a primary without quorum still accepts writes`],
    'pcs property set no-quorum-policy=stop; in a two-node cluster, corosync’s two_node lets the surviving node keep quorum',
  );
}

const listEnabledDevices = ({ view }: CibFacts): readonly Device[] =>
  view.fenceSetup.devices.filter(({ disabled }) => !disabled);

/** For a node with fencing levels, Pacemaker uses no other device. ClusterLabs/fence-agents#243 */
export function findSharedMachines(cib: CibFacts): readonly Problem[] {
  const { nodes, topology } = cib.view.fenceSetup;
  const uses = nodes.flatMap((node) => {
    const ids = (getOwn(topology, node) ?? []).flat();
    return listEnabledDevices(cib)
      .filter(({ id }) => ids.length === 0 || ids.includes(id))
      .map((device) => ({ device, node }));
  });
  const shared = listSharedMachines(uses);
  const [first] = shared;
  if (first === undefined) return [];
  return reportUnsafe(
    shared.map((one) => `${one.device}: ${one.nodes.join(' and ')} are both fenced by ${one.machine}`),
    first.option === 'ip'
      ? 'give each node a device with the address of its own board: see docs/build/fence-agents.md#ipmi'
      : `pcs stonith update ${first.device} pcmk_host_map="NODE:MACHINE;NODE:MACHINE"`,
  );
}

/** With an option such as method=cycle, a fencing can leave the node running. */
export function findUnsafeFenceOptions(cib: CibFacts): readonly Problem[] {
  const unsafe = listUnsafeOptions(listEnabledDevices(cib));
  return reportUnsafe(
    unsafe.map(({ device, option, value, because }) => `the fence device ${device} has ${option}=${value}: ${because}`),
    unsafe.map(({ device, option, safe }) => `pcs stonith update ${device} ${option}=${safe}`).join('; '),
  );
}

/**
 * One resource would use the other one's PGSQL.lock, and continue its unfinished rewind.
 * ClusterLabs/resource-agents#591
 */
export function findSharedDirectories({ primitives, view: { resource } }: CibFacts): readonly Problem[] {
  const servers = primitives.filter(({ agent }) => isPostgresAgent(agent));
  const replicating = servers.filter((one) => readParameter(one, 'rep_mode') !== 'none');
  return reportUnsafe(
    [...describeSharedValues(replicating, 'tmpdir'), ...describeSharedValues(servers, 'pgdata')],
    `pcs resource update ${resource} tmpdir=/var/lib/pgsql/${resource}; ignore this if the two never run on the same node`,
  );
}

function describeSharedValues(resources: readonly Primitive[], name: ParameterName): readonly string[] {
  return [...Map.groupBy(resources, (one) => readParameter(one, name))]
    .filter(([, users]) => users.length > 1)
    .map(([value, users]) => `${users.map(({ id }) => id).join(' and ')} share ${name}=${value}`);
}
