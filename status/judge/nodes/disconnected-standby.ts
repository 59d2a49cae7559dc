// Finds why a running standby does not stream, and the remedy. Pure.
import {
  findPrimaryNode,
  getAttribute,
  getNodeName,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { adviseOnStep, type StepFacts } from '../advice/wait.ts';
import { act, type Problem } from '../finding.ts';
import type { Servers } from '../servers/members.ts';
import { isCutOffFromPrimary } from '../servers/reach.ts';

type Facts = StepFacts & Servers;

/** A standby tries to connect every 5 s, and the primary's next monitor records it. */
const limitSeconds = 30;

export function diagnoseDisconnectedStandby(view: View, node: NodeView, facts: Facts): Problem {
  const { name } = node;
  const code = 'STANDBY_DISCONNECTED';
  if (getAttribute(view, node, 'slot') === 'lost')
    return {
      code,
      answer: 'no',
      says: `${name} cannot stream: it was absent for longer than its slot retains WAL (max_slot_wal_keep_size)`,
      todo: act(adviseClone(name)),
    };
  const { says, remedy } = findCause(view, node, facts);
  return {
    code,
    answer: 'no',
    says: `${name} does not stream from the primary${says === undefined ? '' : `: ${says}`}`,
    todo: adviseOnStep(
      facts,
      { key: `stream ${name}`, step: `the return of ${name} to streaming`, limitSeconds },
      remedy,
    ),
  };
}

const adviseClone = (name: string): string =>
  `clone it: cfha rejoin ${name} --clone; or provide the WAL from an archive`;

function findCause(view: View, node: NodeView, facts: Facts): { says: string | undefined; remedy: string } {
  const { name } = node;
  const primary = getNodeName(findPrimaryNode(view));
  const freeSlot = `free a slot or a WAL sender on ${primary}, or raise max_replication_slots and max_wal_senders`;
  const openPath = `open the network and the firewall from ${name} to the port of PostgreSQL on ${primary}`;
  if (getAttribute(view, node, 'slot') === 'missing')
    return { says: 'the primary had no replication slot for it', remedy: freeSlot };
  // If packets are dropped, the standby's log has no error until TCP gives up, after two minutes.
  if (isCutOffFromPrimary(facts, name))
    return { says: "the primary's port is unreachable from there", remedy: openPath };
  const logged = facts.steps?.[`stream ${name}`]?.cause;
  const remediesByPostgresError: readonly (readonly [RegExp, string])[] = [
    [
      /pg_hba|password|log in|role "|certificate/,
      `repair the replication login on ${primary}. With a region file: cfha apply REGION.yaml`,
    ],
    [/already been removed/, adviseClone(name)],
    [/replication slot|max_wal_senders/, freeSlot],
    [/refused|timed out|timeout|No route|unreachable/, openPath],
  ];
  const known = remediesByPostgresError.find(([pattern]) => pattern.test(logged ?? ''));
  return {
    says: logged,
    remedy: known?.[1] ?? `cfha restart ${name}; if that does not help: cfha explain --on ${name}`,
  };
}
