// The archives of the sites, and their mirrors. A mirror is a folder that is filled on demand.
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeFiles } from '../testbed/layout.ts';
import { sites, type Pair, type SiteNode } from './pair.ts';
import { cfha } from './tell.ts';

export const home = '/var/lib/postgresql';
export const [archive, mirror] = [`${home}/archive`, `${home}/archive-of-other`];

/** Copies the other site's archive into a folder of this site, with the times of its files. */
export async function copyArchive(pair: Pair, to: SiteNode, folder: string): Promise<void> {
  const from = to === 'db1' ? 'db2' : 'db1';
  // This machine sees the root file system of a node, but not its data disk.
  const parcel = '/var/tmp/archive.tar';
  const locate = (node: SiteNode) => join(nodeFiles(pair.testbed.layout, node).root, parcel);
  // tar exits with 1 if the archiver adds a file meanwhile.
  await pair.sh(from, `tar -C ${archive} --exclude='.*.cfha-new' -cf ${parcel} . || [ $? = 1 ]`);
  await copyFile(locate(from), locate(to));
  await pair.sh(to, `mkdir -p ${folder} && find ${folder} -mindepth 1 -delete && tar -C ${folder} -xf ${parcel}`);
  for (const node of sites) await pair.sh(node, `rm ${parcel}`);
}

/**
 * Leaves both archives without findings. The WAL of earlier cases is removed, because its rate would predict a full
 * disk.
 */
export async function clearArchiveFindings(pair: Pair): Promise<void> {
  // A file that the archiver is writing stays, or the archiver would report a failure.
  const removeWal = `find ${archive} -type f -size +1M -not -name '.*.cfha-new' -delete`;
  for (const node of sites) await pair.sh(node, `cfha sites prune; ${removeWal}`);
  for (const node of sites) await copyArchive(pair, node, mirror);
  for (const node of sites) await cfha(pair, node, 'archive');
}
