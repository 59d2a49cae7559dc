// Finds a primary whose pg_hba.conf lacks rules for clients that a standby has. The test commit uses another login, and succeeds. Pure.
import { findPrimaryNode, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { Problem, Warning } from '../../../meta/status-problems.ts';
import { readTopic } from '../../facts/topic.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { serverTopic, type ServerFitness } from '../../facts/topics/server.ts';

type Facts = Pick<FactsOutsideCib, 'measurements'>;

function readRules(node: NodeView | undefined, { measurements }: Facts): ServerFitness['rules'] | undefined {
  const reading = node && readTopic(measurements, node, serverTopic);
  return reading && 'value' in reading ? reading.value.rules : undefined;
}

/** Returns the remedy for two nodes whose rules for clients differ. */
export function adviseSameRules(primary: string, standby: string): string {
  return `give pg_hba.conf the same rules on ${primary} and ${standby}, then select pg_reload_conf(), on each node`;
}

export function findRulesMissingOnPrimary(view: View, facts: Facts): readonly Warning[] {
  const primary = findPrimaryNode(view);
  const own = readRules(primary, facts)?.map(([, digest]) => digest);
  if (primary === undefined || own === undefined) return [];
  const node = primary.name;
  return view.nodes.flatMap((other): Warning | [] => {
    const [line] = readRules(other, facts)?.find(([, digest]) => !own.includes(digest)) ?? [];
    if (line === undefined) return [];
    const says = `pg_hba.conf on ${node} lacks line ${line} of that file on ${other.name}, which is a rule for clients`;
    return { code: 'PRIMARY_UNFIT', node, says, todo: adviseSameRules(node, other.name) };
  });
}

/** If no node has a rule for remote clients, the clients may come through a local pooler. */
export function doubtClientAccess(view: View, facts: Facts): Problem | undefined {
  const [missing] = findRulesMissingOnPrimary(view, facts);
  if (missing === undefined || readRules(findPrimaryNode(view), facts)?.length !== 0) return undefined;
  return { code: 'WRITE_UNTESTED', says: `unknown: a test commit succeeds, but ${missing.says}`, todo: missing.todo };
}
