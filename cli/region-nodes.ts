// Connects to the nodes for commands that change nothing, such as `cfha history`. With a region file, all nodes are reached over ssh.
// Without a region file, commands run only on this host.
import { hostname } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { Command, Result } from '../lib/host/processes/exec.ts';
import type { Output } from '../lib/host/terminal.ts';

export type RegionNodes = {
  /** The name of the region; empty without a region file. */
  readonly region: string;
  readonly names: readonly string[];
  readonly run: (node: string, command: Command) => Promise<Result>;
  readonly close: () => Promise<void>;
};

/** Returns the connections to the nodes. If the region file is invalid, prints its problems and returns undefined. */
export async function openRegionNodes(file: string | undefined, output: Output): Promise<RegionNodes | undefined> {
  if (file === undefined) {
    const { localExec } = await import('../lib/host/processes/local.ts');
    const { readLocalName } = await import('../lib/pacemaker/attributes.ts');
    // Callers need Pacemaker's name for this node, to find the agent's messages in the logs. If Pacemaker does not answer, the host name is
    // used; both names are usually the same.
    const name = (await readLocalName(localExec)) || hostname();
    return {
      region: '',
      names: [name],
      run: (_, command) => localExec(command),
      close: () => Promise.resolve(),
    };
  }
  const { readRegionSpec } = await import('../bootstrap/region-file/file-without-passwords.ts');
  const { connectHosts } = await import('../bootstrap/hosts/connections.ts');
  const spec = readRegionSpec(file, output);
  if (spec === undefined) return undefined;
  const { run, close } = connectHosts(spec, dirname(resolve(file)), 'impatient');
  return { region: spec.region, names: spec.nodes.map(({ name }) => name), run, close };
}
