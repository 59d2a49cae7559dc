// Reads from the nodes' record of changes which region files were applied.
import type { ChangeEntry } from '../../../lib/changes/entry.ts';
import { readChanges } from '../../../lib/changes/store.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { selectApplications } from './undone.ts';

/** Throws if no node's copy can be read: a run would take that for a region to which nothing was applied. */
export async function readApplications(hosts: Hosts): Promise<readonly ChangeEntry[]> {
  const { entries, missing } = await readChanges(hosts);
  const [first] = missing;
  if (first !== undefined && missing.length === hosts.names.length)
    throw new OperationalError(`${first.node}: the record of changes cannot be read: ${first.problem}`);
  return selectApplications(entries);
}
