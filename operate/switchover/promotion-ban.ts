// Builds the commands for the temporary location constraints of a switchover.
import type { Argv } from '../../lib/host/processes/exec.ts';

/** The constraint against the old primary. */
export const constraintId = 'cfha-switchover';
/** The constraint against all nodes but the target. Only a region with more than two nodes gets it. */
export const targetConstraintId = 'cfha-switchover-target';

/** `operation`: `eq` bans the node, `ne` bans all other nodes. `until`: when the constraint expires. */
type PromotionBan = {
  readonly id: string;
  readonly operation: 'eq' | 'ne';
  readonly node: string;
  readonly until: Date;
};

/** Bans nodes from promotion only. `crm_resource --ban --lifetime` of Pacemaker 2.1.5 ignores the role, and would stop PostgreSQL. */
export function banPromotionArgv(clone: string, { id, operation, node, until }: PromotionBan): Argv {
  const last = `${until.toISOString().slice(0, 19).replace('T', ' ')}Z`;
  const rule = `<rule id="${id}-rule" role="Promoted" score="-INFINITY" boolean-op="and"><expression id="${id}-node" attribute="#uname" operation="${operation}" value="${node}"/><date_expression id="${id}-until" operation="lt" end="${last}"/></rule>`;
  const xml = `<rsc_location id="${id}" rsc="${clone}">${rule}</rsc_location>`;
  return ['cibadmin', '--modify', '--allow-create', '--scope=constraints', `--xml-text=${xml}`];
}

export function deleteConstraintArgv(id: string): Argv {
  return ['cibadmin', '--delete', `--xml-text=<rsc_location id="${id}"/>`];
}
