// The nodes of this host's cluster, and the key that they share.
import { readFileSync } from 'node:fs';
import { OperationalError } from '../../host/processes/exec.ts';
import { isSameNode } from '../node-name.ts';
import { parseCorosyncConf, parseTotemOptions, type CorosyncConf } from './conf.ts';

/** `hosts`: the node's address or host name in each network. */
export type Member = { readonly name: string; readonly hosts: readonly [string, ...string[]] };

export type Members = {
  readonly conf: CorosyncConf;
  readonly own: Member;
  readonly peers: readonly Member[];
  readonly secret: Buffer;
};

function parseMembers(text: string, node: string): () => Members {
  const conf = parseCorosyncConf(text);
  const members = conf.nodes.map(({ name, address, second }): Member => ({
    name: name || address,
    hosts: second === undefined ? [address] : [address, second],
  }));
  const own = members.find(({ name }) => isSameNode(name, node));
  if (own === undefined) throw new OperationalError(`corosync.conf has no node with the name ${node}`);
  const keyFile = parseTotemOptions(text).get('keyfile') ?? '/etc/corosync/authkey';
  const peers = members.filter((one) => one !== own);
  return () => {
    const secret = readFileSync(keyFile);
    if (secret.length < 32) throw new OperationalError(`${keyFile} is too short for a key`);
    return { conf, own, peers, secret };
  };
}

/** Returns a function that reads Corosync's present nodes and key. */
export function createMembersReader(node: string): () => Members {
  let last: { readonly text: string; readonly read: () => Members } | undefined;
  return () => {
    const text = readFileSync('/etc/corosync/corosync.conf', 'utf8');
    if (last?.text !== text) last = { text, read: parseMembers(text, node) };
    return last.read();
  };
}
