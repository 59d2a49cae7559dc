// Compares what each standby has measured about itself with what the primary has. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import {
  findPrimaryNode,
  getAttribute,
  isStreaming,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import type { Problem, Warning } from '../../../meta/status-problems.ts';
import { judgeTopic, readTopic, type Topic } from '../../facts/topic.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { serverTopic, type Defect, type ServerFitness } from '../../facts/topics/server.ts';
import { findOwnServerProblems } from './own-server.ts';
import { adviseSameRules } from './client-rules.ts';

type Facts = Pick<FactsOutsideCib, 'measurements'>;
export type Measured<T> = T & { readonly node: string };
type Comparison<T> = (standby: Measured<T>, primary: Measured<T>) => readonly Problem[];

/** Returns a function that finds the problems of each running standby. Both the standby and the primary must have measured the topic. */
export function compareWithPrimary<T>(
  topic: Topic<T>,
  compare: Comparison<T>,
): (view: View, facts: Facts) => readonly Problem[] {
  return (view, { measurements }) => {
    const primary = findPrimaryNode(view);
    if (primary === undefined) return [];
    const judge = (node: NodeView, find: (value: Measured<T>) => readonly Problem[]) =>
      judgeTopic(measurements, { node, topic }, (value) => find({ ...value, node: node.name }));
    return view.nodes
      .filter(({ online, role }) => online && role === 'Unpromoted')
      .filter((node) => !isBeingRejoined(view, node))
      .flatMap((node) => judge(node, (own) => judge(primary, (other) => compare(own, other))));
  };
}

/** Pacemaker counts a node as a standby during its rewind or clone, although no server runs there. */
function isBeingRejoined(view: View, node: NodeView): boolean {
  return getAttribute(view, node, 'status') === 'STOP' && !isStreaming(view, node);
}

export const compareDefects: Comparison<{ readonly defects: readonly Defect[] }> = ({ node, defects }, primary) =>
  defects
    .filter(({ says, relative }) => relative !== true || !primary.defects.some((one) => one.says === says))
    .map(({ code, says, todo }) => ({ code, node, says: `no: on ${node}, ${says}`, todo: `${todo}, on ${node}` }));

const compareSorting: Comparison<ServerFitness> = ({ node, sorting }, primary) =>
  Object.entries(sorting).flatMap(([library, version]): Problem | [] => {
    const wanted = getOwn(primary.sorting, library) ?? version;
    const says = `unsure: the collations of ${library} have version ${version} on ${node} and ${wanted} on ${primary.node}, so indexes may miss rows`;
    const todo = `install the same ${library} on all nodes; if the version of the primary changes, rebuild the indexes on text`;
    return wanted === version ? [] : { code: 'COLLATIONS_DIFFER', node, says, todo };
  });

/** The first matching rule decides, so further rules on a standby lock no client out if they come last. */
const compareRules: Comparison<ServerFitness> = ({ node, rules, unloaded }, primary) => {
  const [line] = primary.rules.find(([, digest], n) => rules[n]?.[1] !== digest) ?? [];
  const reload = `select pg_reload_conf(), on ${node}`;
  if (line !== undefined) {
    const says = `no: pg_hba.conf on ${node} may refuse clients: it lacks line ${line} of that file on ${primary.node}, or has another rule before it`;
    return [{ code: 'SETTINGS_UNFIT', node, says, todo: adviseSameRules(primary.node, node) }];
  }
  const says = `unknown: the server on ${node} has not loaded its changed pg_hba.conf`;
  return unloaded ? [{ code: 'NOT_MEASURED', node, says, todo: reload }] : [];
};

export const findUnfitStandbys = compareWithPrimary(serverTopic, (standby, primary) =>
  [compareDefects, compareSorting, compareRules].flatMap((compare) => compare(standby, primary)),
);

/** Returns the defects with which the primary would not return after a stop, and the settings that wait for a restart. */
export function findFitnessWarnings({ nodes }: View, { measurements }: Facts): readonly Warning[] {
  // Software that every node lacks may be a leftover in a database. If another node has it, the application has lost it in a failover.
  const isInstalledElsewhere = ({ code, says }: Defect): boolean =>
    code === 'SOFTWARE_MISSING' &&
    nodes
      .map((one) => readTopic(measurements, one, serverTopic))
      .some((reading) => 'value' in reading && reading.value.defects.every((other) => other.says !== says));
  return nodes.flatMap((one) => {
    const reading = readTopic(measurements, one, serverTopic);
    if (!('value' in reading) || one.role === undefined) return [];
    const node = one.name;
    const { defects, pending } = reading.value;
    const restart = `on ${node}, changed settings need a restart: ${pending.join(', ')}`;
    return [
      ...defects
        .filter((defect) => one.role === 'Promoted' && (defect.relative !== true || isInstalledElsewhere(defect)))
        .map(({ says, todo }): Warning => ({
          code: 'PRIMARY_UNFIT',
          node,
          says: `on ${node}, ${says}`,
          todo: `${todo}, on ${node}`,
        })),
      ...(pending.length === 0
        ? []
        : [{ code: 'RESTART_PENDING', node, says: restart, todo: `cfha restart ${node}` } as const]),
    ];
  });
}

/** Returns the problems that only a query on another node shows, so that every node gives the same answer. */
export function findPublishedProblems(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const known = findOwnServerProblems(view, facts).map(({ code }) => code);
  return view.nodes.flatMap((node) => {
    const reading = readTopic(facts.measurements, node, serverTopic);
    return ('value' in reading ? reading.value.own : [])
      .filter(({ code }) => !known.includes(code))
      .map(({ code, says, todo }) => ({
        code,
        node: node.name,
        says: says.replace(/this (node|standby)/, node.name),
        todo: todo.replace('here:', `on ${node.name}:`),
      }));
  });
}
