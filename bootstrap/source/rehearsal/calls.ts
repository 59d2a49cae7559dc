// The node calls for the throw-away copy of `cfha cutover --rehearse`. It is made from the first node's follower, so
// the old server has no work with it.
import * as z from 'zod';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { readTail } from '../../../lib/host/files/bounded-read.ts';
import { replaceWithSymlink } from '../../../lib/host/files/disk.ts';
import { removeFile } from '../../../lib/host/files/tree.ts';
import { keepFilesPrivate } from '../../../lib/host/files/umask.ts';
import { requireUser } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { createInterruptionSignal } from '../../../lib/host/processes/signals.ts';
import { baseBackupOptions, formatTablespaceMapping } from '../../../lib/postgres/data/base-backup.ts';
import { confineArgv } from '../../../lib/postgres/second-server/confinement.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { findSocketDirectory } from '../../database/private-socket.ts';
import { privateServerSchema, tryClient } from '../copy/clients.ts';
import { expectSuccess, tryProgram } from '../copy/programs.ts';
import { withRoom } from '../copy/room.ts';
import { listSourceTablespaces } from '../copy/tablespaces.ts';
import { formatFollowerConnection } from '../follower/server.ts';
import { readLibraryDirectories } from '../physical/recovery.ts';
import { createStartError, formatOptions } from '../upgrade/servers.ts';

/** The service user's call that fills the empty directory. The tablespaces go into it too, and so are removed with it. */
export const copyFollowerCall = defineNodeCall({
  name: 'copy-follower',
  request: privateServerSchema,
  answer: z.void(),
  run: async ({ bindir, data, port }) => {
    const follower = { bindir, connection: formatFollowerConnection(port) };
    keepFilesPrivate();
    const mappings = (await listSourceTablespaces(follower)).map(({ oid, location }) =>
      formatTablespaceMapping(location, `${data}/cfha-tablespaces/${oid}`),
    );
    const backup = ['pg_basebackup', '-D', data, ...baseBackupOptions.trial(), ...mappings] as const;
    const copy = (signal: AbortSignal): Promise<Result> => tryClient(follower, '', backup, { signal });
    expectSuccess(await withRoom(data, copy, createInterruptionSignal()));
    removeFile(`${data}/standby.signal`);
  },
});

/** Nothing leaves the copy, no job runs in it, and it fits beside the follower. */
const isolation = {
  listen_addresses: '',
  archive_mode: 'off',
  synchronous_standby_names: '',
  max_worker_processes: 0,
  max_logical_replication_workers: 0,
  autovacuum: 'off',
  shared_buffers: '128MB',
  huge_pages: 'off',
  logging_collector: 'off',
  log_destination: 'stderr',
};

/** Root's call. The server is confined (docs/decisions/0036). `readable`: the folder of the node's certificate. */
export const startRehearsalCall = defineNodeCall({
  name: 'start-rehearsal',
  request: z.object({ server: privateServerSchema, readable: z.array(z.string()).readonly() }),
  answer: z.void(),
  run: async ({ server, readable }, { exec }) => {
    const { bindir, data, port } = server;
    const user = await requireUser(serviceUser, exec);
    const socket = findSocketDirectory(server);
    if (socket !== data) replaceWithSymlink(socket, data);
    const writable = socket === data ? [data] : [data, { source: data, target: socket }];
    const libraries = await readLibraryDirectories(user, bindir, data);
    const options = formatCommandLine(formatOptions({ ...isolation, port, unix_socket_directories: socket }));
    const log = `${data}/cfha-start.log`;
    const start = [`${bindir}/pg_ctl`, '-w', '-t', '86400', '-D', data, '-l', log, '-o', options, 'start'] as const;
    const result = await tryProgram(
      confineArgv({ user: user.name, writable, programs: [bindir], libraries, readable }, start),
    );
    if (result.code !== 0) throw createStartError(asServiceUser(user, () => readTail(log, 65_536)) ?? result.stderr);
  },
});
