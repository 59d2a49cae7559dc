// Declares the keys of an entry of `nodes` in the region file.
import { duration } from '../../../lib/config-file/unit-values.ts';
import { address, nodeName } from '../../../lib/config-file/network-values.ts';
import { key, mapping, oneOf, valueList } from '../../../lib/config-file/values.ts';
import { routeSchema } from './storage.ts';
import { nodeTlsSchema } from './tls.ts';

export const nodeSchema = mapping({
  name: key(nodeName, 'the node’s name in Pacemaker: the host’s name, as `uname -n` prints it'),
  address: key(address, 'the host’s own address; all nodes have IPv4 addresses, or all have IPv6 addresses'),
  second_address: key(
    address.optional(),
    'address in another network, for a second ring of Corosync; on all nodes or on none',
    'one ring',
  ),
  role: key(
    oneOf(['standby', 'reader']).optional(),
    'standby: the node may be promoted; reader: it is never promoted and never synchronous',
    'standby',
  ),
  replay_delay: key(
    duration('seconds', [1, 604_800]).optional(),
    'seconds by which a reader replays each commit late, so that it still has data that were deleted by mistake',
    'no delay',
  ),
  routes: key(
    valueList(routeSchema, 'a list of routes, each { to, via }', [0, 20]).default([]),
    'static routes of this node, for example to the NFS server of the WAL archive',
    'none',
  ),
  tls: key(
    nodeTlsSchema.optional(),
    'your own certificate for this node; on all nodes or on none ([TLS](build/access-and-tls.md#tls))',
    'none',
  ),
});
