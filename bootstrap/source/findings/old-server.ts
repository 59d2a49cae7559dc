// Refuses a move after which the old server could take writes that the region lacks. Pure.
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';

const accept = 'add --accept SOURCE_UNSEEN';

function listUnreachedFindings({ tar, dump_file: dumpFile }: Source): Message[] {
  const file = tar ?? dumpFile;
  if (file === undefined) return [];
  const remedy = `Stop that server for good before you make the file, unless the region is only a copy. Then ${accept}`;
  return [{ code: 'SOURCE_UNSEEN', because: `it knows the server only by the file ${file}`, remedy }];
}

type Source = NonNullable<RegionSpec['postgres']['source']>;

const refuse = (because: string, remedy: string): Message[] => [{ code: 'MOVE_REFUSED', because, remedy }];

/** `canBeStopped`: whether the user of a running source can shut it down. */
export function listOldServerFindings({ spec, move }: RegionContext, canBeStopped: boolean): Message[] {
  const { source = {} } = spec.postgres;
  const server = source.clone ?? source.dump;
  if (move === 'prepare' || source.clone?.follow === true) return [];
  if (server === undefined) return listUnreachedFindings(source);
  const key = `postgres.source.${source.clone === undefined ? 'dump' : 'clone'}`;
  if (server.stop === undefined)
    return refuse(
      `the region file does not say what becomes of ${server.address}, to which a client could still write after the copy`,
      `Add \`stop: true\` to ${key}: cfha then shuts that server down for good, once the region has its last commit. For a copy of a server that stays in use, add \`stop: false\``,
    );
  if (!server.stop || canBeStopped) return [];
  return refuse(
    `cfha can shut ${server.address} down only if it is a primary of version 9.4 or later without standbys, and the user is a superuser`,
    `Stop its standbys, or name a superuser. Otherwise write \`stop: false\` into ${key}, and stop that server for good yourself`,
  );
}

/** An earlier run has copied the data, and the region has not started since. */
export function listContinuedFindings({ spec }: RegionContext): Message[] {
  const { clone, dump, upgrade } = spec.postgres.source ?? {};
  if ((clone ?? dump)?.stop !== true && upgrade === undefined) return [];
  const remedy = `If the old server has not run since, ${accept}. Otherwise delete the region’s data directory on all nodes, so that the copy is made again`;
  return [{ code: 'SOURCE_UNSEEN', because: 'an earlier run has copied and stopped it', remedy }];
}
