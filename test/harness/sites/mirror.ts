// The archives of the sites, and their mirrors. A mirror is a folder that rsync fills on demand.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { installPackages } from '../suite/debian-packages.ts';
import { nodeFiles } from '../testbed/layout.ts';
import { sites, type Pair, type SiteNode } from './pair.ts';
import { cfha } from './tell.ts';

export const home = '/var/lib/postgresql';
export const [archive, mirror] = [`${home}/archive`, `${home}/archive-of-other`];

/** Copies the other site's archive into a folder of this site, with the times of its files. */
export async function copyArchive(pair: Pair, to: SiteNode, folder: string): Promise<void> {
  const locate = (node: SiteNode, path: string) => `${join(nodeFiles(pair.testbed.layout, node).root, path)}/`;
  const options = ['-a', '--numeric-ids', '--delete', '--exclude=.*.cfha-new'];
  installPackages({ rsync: '/usr/bin/rsync' });
  await promisify(execFile)('rsync', [...options, locate(to === 'db1' ? 'db2' : 'db1', archive), locate(to, folder)]);
}

/** Leaves both archives without findings. The WAL of earlier cases is removed, because its rate would predict a full disk. */
export async function clearArchiveFindings(pair: Pair): Promise<void> {
  for (const node of sites) await pair.sh(node, `cfha sites prune; find ${archive} -type f -size +1M -delete`);
  for (const node of sites) await copyArchive(pair, node, mirror);
  for (const node of sites) await cfha(pair, node, 'archive');
}
