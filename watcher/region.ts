// Reads the CIB for the watcher (cfha-watcher.service), which shortens failovers.
import { timeOfDayMs } from '../lib/host/clock.ts';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { OperationalError, type Exec } from '../lib/host/processes/exec.ts';
import { createStopSignal } from '../lib/host/processes/signals.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import type { Output } from '../lib/host/terminal.ts';
import { readLocalName } from '../lib/pacemaker/attributes.ts';
import { descendants } from '../lib/pacemaker/cib/element.ts';
import { buildRegionView } from '../lib/pacemaker/cib/region-view.ts';
import { parseCibadminOutput, readPrimitive, type Cib } from '../lib/pacemaker/cib/sections.ts';
import { queryCib } from '../status/collect/cib-query.ts';
import type { LocalView } from './act/rules.ts';
import { isOwnAgent } from '../meta/agent-names.ts';

export type WatcherContext = {
  readonly exec: Exec;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
  readonly readRegion: () => Promise<LocalView & { readonly cib: Cib }>;
};

/** Returns what each process of the watcher starts with. SIGTERM aborts the signal. */
export function createProcessContext(out: Output['out']): Omit<WatcherContext, 'readRegion'> {
  const log = (line: string): void => out(`cfha watcher: ${cleanLine(line)}\n`);
  return { exec: createSpawnExec(), log, signal: createStopSignal() };
}

/**
 * Returns a function that reads the present CIB. That function throws `OperationalError` if the cluster does not
 * answer, or if the agent of the resource is not cfpgsql. `anyAgent` is for a caller that never acts.
 */
export function createRegionReader(
  resource: string | undefined,
  exec: Exec,
  { anyAgent = false } = {},
): WatcherContext['readRegion'] {
  let node = '';
  return async () => {
    const cib = parseCibadminOutput(await queryCib(exec));
    const view = buildRegionView(cib, resource, timeOfDayMs());
    const primitives = descendants(cib.resources, 'primitive').map(readPrimitive);
    if (!anyAgent && !primitives.some(({ id, agent }) => id === view.resource && isOwnAgent(agent)))
      throw new OperationalError(`the agent of ${view.resource} is not cfpgsql, so the watcher does nothing`);
    node ||= await readLocalName(exec);
    if (node === '') throw new OperationalError('Pacemaker does not report the name of this node');
    return { cib, view, node };
  };
}
