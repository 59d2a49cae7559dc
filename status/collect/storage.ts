// Finds out, before a command touches the data disk, whether that disk hangs.
import { findUser } from '../../lib/host/identity.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { hangLimitMs, isAnyDirectoryHanging, type DiskAccess } from '../../lib/host/storage/hang-check.ts';
import { readLocalName } from '../../lib/pacemaker/attributes.ts';
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import type { ParameterValues } from '../../meta/parameters.ts';
import { readStorageReports } from './storage-reports.ts';
import type { StorageReport, StorageReports } from '../judge/cluster/storage-rules.ts';

/** `ownHang`: set if this node's disk hangs, so that the caller must not touch it. */
export type StorageLook = { readonly reports: StorageReports; readonly ownHang?: StorageReport };

/**
 * Returns the guards' reports. This node's own check replaces its report if the guard has not noticed a hang yet, or
 * does not run.
 */
export async function lookAtStorage(
  { pgdata, tmpdir, pgdba }: ParameterValues,
  exec: Exec,
  { access, knownNode }: { readonly access: DiskAccess; readonly knownNode?: string },
): Promise<StorageLook> {
  const [reports, node, user] = await Promise.all([
    readStorageReports(exec),
    knownNode ?? readLocalName(exec),
    findUser(pgdba, exec),
  ]);
  const own = findValueForNode(reports, node);
  if (own?.state === 'stalled') return { reports, ownHang: own };
  if (user === undefined || !(await isAnyDirectoryHanging([pgdata, `${pgdata}/pg_wal`, tmpdir], user, access)))
    return { reports };
  const ownHang: StorageReport =
    own?.state === 'slow'
      ? own
      : {
          limitSeconds: 0,
          primaryWalSeconds: 0,
          ...own,
          state: 'stalled',
          seconds: hangLimitMs / 1000,
          detail: pgdata,
        };
  return { reports: { ...reports, [node]: ownHang }, ownHang };
}
