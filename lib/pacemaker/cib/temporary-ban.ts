// Builds the commands for location constraints that expire by themselves.
import type { Argv } from '../../host/processes/exec.ts';
import { selectPromotedRoleName } from '../dialect.ts';
import { formatCibTime } from './pause.ts';
import type { View } from './region-view.ts';

type TemporaryBan = {
  readonly id: string;
  /** `eq` bans the node, `ne` bans all other nodes. */
  readonly operation: 'eq' | 'ne';
  readonly node: string;
  /** With a role, only the promotion is forbidden. Without one, the resource stops. */
  readonly role?: 'Promoted';
  readonly until: Date;
};

/**
 * Returns the command that adds the constraint. The command uses cibadmin, because `crm_resource --ban --lifetime` of
 * Pacemaker 2.1.5 would ignore the role.
 */
export function createBanArgv({ clone, featureSet }: View, { id, operation, node, role, until }: TemporaryBan): Argv {
  const last = formatCibTime(until.getTime());
  const roleAttribute = role === undefined ? '' : ` role="${selectPromotedRoleName(featureSet)}"`;
  const rule = `<rule id="${id}-rule"${roleAttribute} score="-INFINITY" boolean-op="and"><expression id="${id}-node" attribute="#uname" operation="${operation}" value="${node}"/><date_expression id="${id}-until" operation="lt" end="${last}"/></rule>`;
  const xml = `<rsc_location id="${id}" rsc="${clone}">${rule}</rsc_location>`;
  return ['cibadmin', '--modify', '--allow-create', '--scope=constraints', `--xml-text=${xml}`];
}

export function deleteConstraintArgv(id: string): Argv {
  return ['cibadmin', '--delete', `--xml-text=<rsc_location id="${id}"/>`];
}
