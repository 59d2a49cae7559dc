// Whether the servers reach each other. A standby streams even if a firewall closes its own port. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { reachTopic } from '../../facts/topics/network.ts';
import { act, type Remedy } from '../finding.ts';
import { compareWithPrimary, findPrimaryMember, listStandbyMembers, readValue, type Servers } from './members.ts';

export const findUnreachableStandbys = compareWithPrimary(reachTopic, ({ node, port, silent }, primary) => {
  const error = getOwn(primary.silent, node);
  // If the primary does not answer at its node's address either, the cluster's network is not meant for PostgreSQL.
  if (error === undefined || getOwn(silent, primary.node) !== undefined) return [];
  const says = `${primary.node} does not reach the server on ${node} at port ${port} (${error})`;
  const todo = act(
    `open port ${port} in the firewall of ${node}. If it is open, the server hangs: cfha explain --on ${node}`,
  );
  return [{ code: 'SERVER_SILENT', node, answer: 'no', says, todo }];
});

/** True if the standby's packets do not arrive at the primary's port, although the opposite direction works. */
export function isCutOffFromPrimary(servers: Servers, name: string): boolean {
  const primary = findPrimaryMember(servers);
  const standby = servers.members.find((member) => member.name === name);
  const [there, back] = [standby, primary].map((member) => readValue(servers, member, reachTopic)?.silent);
  if (primary === undefined || back === undefined) return false;
  return /TIMEDOUT|UNREACH|EACCES/.test(getOwn(there, primary.name) ?? '') && getOwn(back, name) === undefined;
}

/** True if standbys run, and none of them reaches the primary's port. */
export function isPrimaryCutOff(servers: Servers): boolean {
  const standbys = listStandbyMembers(servers).filter(({ isChanging }) => !isChanging);
  return standbys.length > 0 && standbys.every(({ name }) => isCutOffFromPrimary(servers, name));
}

export function adviseOnNetwork({ members }: Servers): Remedy {
  return act(
    `check the network and the firewalls between ${members.map(({ name }) => name).join(', ')} and the clients`,
  );
}
