// Tells whether a role may keep an md5 hash as its password. Pure.
import type { AccessRule } from './access-file.ts';
import { findRuleOverlap } from './rule-overlap.ts';

/** The rules of pg_hba.conf in their order: the region's own, those of an old server, and those of `postgres.clients`. */
type Rules = Readonly<Record<'first' | 'carried' | 'last', readonly AccessRule[]>>;

/** The method scram-sha-256 admits no role with an md5 hash. A group or a pattern may include the role. */
export function needsScram(role: string, { first, carried, last }: Rules): boolean {
  const mayName = (name: string): boolean => name === role || name === 'all' || /^[+/@]/.test(name);
  const isDecidedEarlier = (rule: AccessRule): boolean =>
    carried.some((one) => one.method !== 'scram-sha-256' && findRuleOverlap(one, rule) === 'all');
  const reached = [...first, ...last.filter((rule) => !isDecidedEarlier(rule))];
  return reached.some(({ method, roles }) => method === 'scram-sha-256' && roles.some(mayName));
}
