// Keeps two runs off one testbed. Each would load its own states there, and remove the nodes at its end.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Part } from './parts.ts';

/** Returns the testbeds of these parts. A suite's name stands for its own testbeds. */
export function listTestbeds(parts: readonly Part[]): readonly string[] {
  return [...new Set(parts.flatMap(({ name, testbed }) => (testbed === 'own' ? name : (testbed ?? []))))];
}

/**
 * Holds the testbeds until this process ends. Throws if another run holds one. A claim is an abstract socket, which the kernel frees
 * however its process ends: unix(7).
 */
export async function claimTestbeds(names: readonly string[]): Promise<void> {
  for (const name of names) {
    try {
      await once(createServer().listen(`\0cfha-testbed/${name}`).unref(), 'listening');
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw cause;
      throw new Error(`another run uses the testbed ${name}; wait for its end, or run scripts/test SUITE --name NAME`, {
        cause,
      });
    }
  }
}
