// The stage of suites on real servers without a testbed: namespaces and a directory that end with the suite.
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { ourAgent, upstreamAgent } from '../agent/programs.ts';
import type { Rig } from '../agent/side.ts';
import { ensureInstallation } from '../postgres/installations.ts';
import { isEnclosed, makeRig, runEnclosed } from '../postgres/rig.ts';
import { playAll, playCase, say, type Case } from './case.ts';
import { installPackages } from './debian-packages.ts';
import type { Suite } from './suite.ts';

type Servers<World> = Readonly<{
  /** The beginning of the path of the servers' directory. */
  prefix: string;
  /** Debian's packages beside PostgreSQL and resource-agents, and a path of each. */
  packages?: Readonly<Record<string, string>>;
  /** The number of tests at a time. */
  jobs: number;
  /** Makes the world of test `n`. */
  open: (rig: Rig, n: number) => World;
  close?: (world: World) => Promise<void>;
}>;

const always = { postgresql: '/usr/lib/postgresql', 'resource-agents': upstreamAgent };

const rootVariable = 'CFHA_SERVERS';

/** Plays tests on real servers, each in a world of its own. */
export function onServers<World>(servers: Servers<World>): Suite<Case<World>>['play'] {
  return async (cases, options) => {
    const root = process.env[rootVariable];
    if (!isEnclosed() || root === undefined) {
      runInDirectory(servers, options.keep);
      return undefined;
    }
    const { postgres } = options;
    const rig = makeRig(root, postgres === undefined ? undefined : await ensureInstallation(postgres, say));
    return playAll(cases, { ...options, jobs: options.jobs ?? servers.jobs }, (one, n) => {
      const world = servers.open(rig, n);
      return playCase(one, world, options).finally(() => servers.close?.(world));
    });
  };
}

/**
 * Runs this program again, in namespaces. The directory goes when all of its processes have ended, after a signal as
 * well.
 */
function runInDirectory({ prefix, packages = {} }: Pick<Servers<never>, 'prefix' | 'packages'>, keep: boolean): void {
  installPackages({ ...always, ...packages });
  ourAgent();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  const root = mkdtempSync(prefix);
  chmodSync(root, 0o755);
  try {
    process.exitCode = runEnclosed({ [rootVariable]: root });
  } finally {
    if (keep) say(`kept: ${root}`);
    else rmSync(root, { recursive: true, force: true });
  }
}
