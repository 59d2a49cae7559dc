// Warns of a node whose watcher cannot protect the virtual IP. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { readEntries } from '../../facts/topic.ts';
import { networkProgramsTopic } from '../../facts/topics/network.ts';
import { act, type Warning } from '../finding.ts';
import type { Servers } from '../servers/members.ts';
import { formatAction } from '../../../meta/status/codes.ts';

export function findUnguardedAddresses({ members, measurements }: Servers): readonly Warning[] {
  return members.flatMap((member) => {
    const failure = getOwn(readEntries(measurements, member), networkProgramsTopic.name)?.failure;
    if (failure === undefined) return [];
    return {
      code: 'ADDRESS_UNGUARDED',
      node: member.name,
      says: `the watcher of ${member.name} cannot run ip, so neither a lost clients’ network nor a second copy of the virtual IP would be handled: ${failure}`,
      todo: act(formatAction('ADDRESS_UNGUARDED'), member.name),
    };
  });
}
