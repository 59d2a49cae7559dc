// Finds why a running standby does not stream, and the remedy. Pure.
import {
  findPrimaryNode,
  getAttribute,
  getNodeName,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import type { Problem } from '../../../meta/status-problems.ts';
import type { Measurements } from '../../facts/topic.ts';
import { adviseOnStep, type StepFacts } from '../advice/wait.ts';
import { isCutOffFromPrimary } from '../servers/reach.ts';

type Facts = StepFacts & { readonly measurements?: Measurements | undefined };

/** A standby tries to connect every 5 s, and the primary's next monitor records it. */
const limitSeconds = 30;

export function diagnoseDisconnectedStandby(view: View, node: NodeView, facts: Facts): Problem {
  const { name } = node;
  const code = 'STANDBY_DISCONNECTED';
  const slot = getAttribute(view, node, 'slot');
  if (slot === 'lost')
    return {
      code,
      says: `no: ${name} cannot stream: it was absent for longer than its slot retains WAL (max_slot_wal_keep_size)`,
      todo: adviseClone(name),
    };
  const key = `stream ${name}`;
  const cause = slot === 'missing' ? 'the primary had no replication slot for it' : findCause(view, node, facts);
  const remedy = findRemedy(cause ?? '', name, getNodeName(findPrimaryNode(view)));
  return {
    code,
    says: `no: ${name} does not stream from the primary${cause === undefined ? '' : `: ${cause}`}`,
    todo: adviseOnStep(facts, { key, step: `the return of ${name} to streaming`, limitSeconds }, remedy),
  };
}

/** If packets are dropped, the standby's log has no error until TCP gives up, after two minutes. */
function findCause(view: View, node: NodeView, { steps, measurements }: Facts): string | undefined {
  return isCutOffFromPrimary(view, node, measurements)
    ? "the primary's port is unreachable from there"
    : steps?.[`stream ${node.name}`]?.cause;
}

const adviseClone = (name: string): string =>
  `clone it: cfha rejoin ${name} --clone; or provide the WAL from an archive`;

function findRemedy(cause: string, name: string, primary: string): string {
  const remedies: readonly (readonly [RegExp, string])[] = [
    [
      /pg_hba|password|log in|role "|certificate/,
      `repair the replication login on ${primary}. With a region file: cfha bootstrap REGION.yaml`,
    ],
    [/already been removed/, adviseClone(name)],
    [
      /replication slot|max_wal_senders/,
      `free a slot or a WAL sender on ${primary}, or raise max_replication_slots and max_wal_senders`,
    ],
    [
      /refused|timed out|timeout|No route|unreachable/,
      `open the network and the firewall from ${name} to the port of PostgreSQL on ${primary}`,
    ],
  ];
  const known = remedies.find(([pattern]) => pattern.test(cause));
  return known?.[1] ?? `cfha restart ${name}; if that does not help: cfha explain --on ${name}`;
}
