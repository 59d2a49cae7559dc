// Lists the goals of a change of the nodes, in their order.
import type { RegionContext } from '../../context.ts';
import type { Facts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { findByName, type NodeChange, type NodeStep } from '../change.ts';
import { listJoinGoals } from './join.ts';
import { listLeaveGoals, buildRetiredGoal } from './leave.ts';
import { selectNodes } from './step.ts';

export function listNodeChangeGoals(context: RegionContext, change: NodeChange): Goal[] {
  const strays = change.leavers.filter(({ name }) => !change.steps.some(({ node }) => node === name));
  return [
    ...strays.map(({ name }) => buildRetiredGoal(context, name)),
    ...change.steps.flatMap((step) => listStepGoals(context, change, step)),
  ];
}

function listStepGoals(interim: RegionContext, change: NodeChange, { does, node, others }: NodeStep): Goal[] {
  // A standby runs the commands if possible, so that the pause of `buildNodeListGoal` ends at once if the primary is
  // lost.
  const on = others.find((name) => name !== interim.layout.first.name) ?? interim.layout.first.name;
  const first = findByName(interim.spec.nodes, on) ?? interim.layout.first;
  const all = { ...interim, layout: { ...interim.layout, first } };
  const step = { node, on, all, others: selectNodes(all, others), change };
  // The first host with a cluster speaks for it, and must not be one that joins or has left.
  const reorder = ({ hosts }: Facts): Facts => ({
    hosts: Object.fromEntries(
      Object.entries(hosts).toSorted(([a], [b]) => Number(others.includes(b)) - Number(others.includes(a))),
    ),
  });
  return (does === 'join' ? listJoinGoals(step) : listLeaveGoals(step)).map((goal) => ({
    ...goal,
    id: `${does}/${node}/${goal.id}`,
    lacks: (facts) => goal.lacks(reorder(facts)),
    commands: (facts) => goal.commands(reorder(facts)),
    recoveries: (facts) => goal.recoveries?.(reorder(facts)) ?? [],
  }));
}
