// Queues the runs of all checkouts of this machine. A claim is an abstract socket, which the kernel frees however its
// process ends: unix(7).
import { once } from 'node:events';
import { createServer } from 'node:net';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

type Release = () => void;

/** The number of testbeds that may run at a time. */
export const slotCount = availableParallelism();

const slots = Array.from({ length: slotCount }, (_, n) => `core ${n + 1}`);

async function tryClaim(name: string): Promise<Release | undefined> {
  const server = createServer().listen(`\0cfha-test/${name}`).unref();
  try {
    await once(server, 'listening');
    return () => void server.close();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
}

/** Waits until one of the names is free, and holds it. */
export async function claimOneOf(names: readonly string[], signal?: AbortSignal): Promise<Release> {
  for (let tries = 0; ; tries++) {
    for (const name of names) {
      const release = await tryClaim(name);
      if (release !== undefined) return release;
    }
    if (tries === 0) process.stderr.write(`waiting for ${names.join(' or ')}, which another run uses\n`);
    await sleep(500, undefined, { signal });
  }
}

/**
 * Two runs on one testbed would load their own states there, and remove each other's nodes. A run claims all its
 * testbeds before any core, and all runs claim in the same order, so that no two wait for each other.
 */
export async function claimTestbeds(names: readonly string[]): Promise<ReadonlyMap<string, Release>> {
  const releases = new Map<string, Release>();
  for (const name of new Set(names.toSorted())) releases.set(name, await claimOneOf([`the testbed ${name}`]));
  return releases;
}

export const claimCore = (signal?: AbortSignal): Promise<Release> => claimOneOf(slots, signal);

export async function claimAllCores(signal?: AbortSignal): Promise<Release> {
  const releases: Release[] = [];
  for (const slot of slots.toSorted()) releases.push(await claimOneOf([slot], signal));
  return () => releases.forEach((release) => release());
}
