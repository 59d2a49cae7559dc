// The constraint that keeps PostgreSQL off a node while `cfha bootstrap` adds or removes that node. The constraint also
// forbids probes, because the agent reports a fatal error on a node that node_list lacks. After an interruption, it
// shows which change is unfinished.
import type { Argv } from '../host/processes/exec.ts';

const idPrefix = 'cfha-node-change-';

export const formatNodeChangeId = (node: string): string => `${idPrefix}${node}`;

/** Returns the node of such a constraint; undefined for any other id. */
export function parseNodeChangeId(id: string): string | undefined {
  return id.startsWith(idPrefix) ? id.slice(idPrefix.length) : undefined;
}

export function beginNodeChangeArgv(clone: string, node: string): Argv {
  const xml = `<rsc_location id="${formatNodeChangeId(node)}" rsc="${clone}" node="${node}" score="-INFINITY" resource-discovery="never"/>`;
  return ['cibadmin', '--modify', '--allow-create', '--scope=constraints', `--xml-text=${xml}`];
}

export const nodeChangeAdvice =
  'cfha bootstrap adds or removes a node; if it no longer runs, repeat it with the same arguments. Do not delete its constraint';
