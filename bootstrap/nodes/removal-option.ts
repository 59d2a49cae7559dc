// The option --remove NODE or --remove NODE=ADDRESS.
import { nodeName } from '../../lib/config-file/network-values.ts';
import { isAddress } from '../../lib/host/network/address.ts';
import { includesNode } from './change.ts';

export type Removal = { readonly name: string; readonly address: string | undefined };

export function parseRemoval(given: string): Removal {
  const [name = '', address] = given.split(/=(.*)/s);
  return { name, address };
}

/** `nodes`: the names in the region file. */
export function findRemovalProblems(removed: readonly string[], nodes: readonly string[]) {
  return removed.flatMap((given) => {
    const { name, address } = parseRemoval(given);
    if (!nodeName.safeParse(name).success || (address !== undefined && !isAddress(address)))
      return [{ path: '--remove', given, expected: 'NODE or NODE=ADDRESS' }];
    return includesNode(nodes, name)
      ? [{ path: '--remove', given, expected: 'a node that the key nodes no longer has' }]
      : [];
  });
}
