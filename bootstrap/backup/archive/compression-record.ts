// Keeps the record that stops a downgrade for as long as the archive has compressed segments, whatever the region file
// says about new ones.
import { getOwn } from '../../../lib/own-property.ts';
import type { Compression } from '../../../meta/wal/archive.ts';
import { withSizeAndHash, type RegionContext } from '../../context.ts';
import { compressionRecord } from './files.ts';
import type { HostFacts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { listFileProblems, listFileWrites, requireOnEachNode } from '../../hosts/goals.ts';

/** A node that cannot read the archive keeps its record. */
export function requireCompressionRecord(
  context: RegionContext,
  compression: Compression | undefined,
): Pick<Goal, 'lacks' | 'commands'> {
  const { path } = compressionRecord;
  const listWanted = ({ compressedWal }: HostFacts) =>
    compressedWal === 'present' ? [withSizeAndHash(compressionRecord)] : [];
  const isOutdated = ({ compressedWal, files }: HostFacts): boolean =>
    compression !== 'zstd' && compressedWal === 'absent' && getOwn(files, path) !== undefined;
  return requireOnEachNode(
    context,
    (host) =>
      isOutdated(host)
        ? [`${path} is left over: the archive has no compressed segment`]
        : listFileProblems(listWanted(host), host),
    (host, on) =>
      isOutdated(host)
        ? [{ on, summary: `remove ${path}`, run: ['rm', '-f', '--', path] }]
        : listFileWrites(listWanted(host), host, on),
  );
}
