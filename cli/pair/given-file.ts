// Finds the file of a call that describes a pair of sites. A call without a file loads no parser for that.
import { existsSync } from 'node:fs';
import { getOwn } from '../../lib/own-property.ts';
import { configFile } from '../../sites/config/site-name.ts';
import type { ParsedCall } from '../command-tree.ts';

function listGivenFiles({ node, command, values }: ParsedCall): readonly string[] {
  return [...node.positionals, ...node.options]
    .filter(({ name, isRegionFile }) => isRegionFile === true || (command.target === 'feed' && name === 'file'))
    .flatMap(({ name }) => (getOwn(values, name) ?? []) as string | string[]);
}

/** A global.yaml in --config does not count: the commands of `cfha sites` read that file themselves. */
export async function findPairFile(call: ParsedCall): Promise<string | undefined> {
  const files = listGivenFiles(call);
  const configs = [call.values['config']].filter((one) => typeof one === 'string').filter((one) => one !== configFile);
  if (files.length + configs.length === 0) return undefined;
  const { findPairFileKind } = await import('../../sites/remote/file-kind.ts');
  return (
    files.find((file) => findPairFileKind(file) !== undefined) ??
    configs.find((file) => findPairFileKind(file) === 'sites file')
  );
}

/** Whether a call without a file means the pair of this host. On a node of a region, it means the region. */
export async function meansOwnPair({ command }: ParsedCall): Promise<boolean> {
  if (command.forPair?.isDefaultOnSite !== true || !existsSync(configFile)) return false;
  return (await import('../../sites/status/own-site.ts')).isSingleServerSite();
}
