// Queries the server of this node for what would delay its shutdown.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { readRegion } from '../command-run.ts';
import { queryLocalServer } from '../local-query.ts';
import { listKnownReceivers, parseShutdownBlockers, shutdownBlockersSql } from './shutdown-blockers.ts';

/** Returns what would delay a shutdown of the primary; empty unless this node is the primary and its server answers. */
export async function findShutdownBlockers(resource: string | undefined): Promise<readonly string[]> {
  const exec = createSpawnExec();
  try {
    const view = await readRegion(exec, resource);
    return parseShutdownBlockers(await queryLocalServer(shutdownBlockersSql, view, exec), listKnownReceivers(view));
  } catch (error) {
    if (error instanceof OperationalError) return []; // performRegionCommand reports this error
    throw error;
  }
}
