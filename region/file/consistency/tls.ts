// Checks that a region file has at most one of `tls` and `nodes[].tls`, and that `nodes[].tls` is set for all nodes or
// for none.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { toList, toMapping, type UntypedMapping } from './untyped-values.ts';

export const listNodeCertificates = (top: UntypedMapping): unknown[] =>
  toList(top['nodes']).map((node) => toMapping(node)['tls']);

/** Whether a region file has `tls` or `nodes[].tls`. */
export function hasTls(top: UntypedMapping): boolean {
  return top['tls'] !== undefined || listNodeCertificates(top).some((one) => one !== undefined);
}

/** Returns a problem if both `tls` and `nodes[].tls` are used, or if only some nodes have `tls`. */
export function findTlsProblems(top: UntypedMapping): Problem[] {
  const all = listNodeCertificates(top);
  const has = all.findIndex((one) => one !== undefined);
  const lacks = all.indexOf(undefined);
  if (has < 0) return [];
  if (top['tls'] !== undefined)
    return [{ path: 'tls', given: `both this key and nodes[${String(has)}].tls`, expected: 'one of them' }];
  if (lacks < 0) return [];
  return [
    { path: `nodes[${String(lacks)}]`, given: 'no tls', expected: 'ca, cert and key, because another node has them' },
  ];
}
