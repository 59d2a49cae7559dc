// Root trusts no input: a hostile postgres, hostile servers, roles, users and hosts, against the built executable as
// root.
import { execFileSync } from 'node:child_process';
import type { Rig } from '../../harness/agent/side.ts';
import type { Case } from '../../harness/suite/case.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { casesOf, prepareOnce, type Prepare } from './generated.ts';
import { allScenes } from './other-scenes.ts';
import { findProblems, proofs } from './proofs.ts';
import { cases } from './server/cases.ts';

/** What the agent and the servers write outside of their directories ends with this run. */
function encloseFiles(): void {
  for (const [directory, mode] of [
    ['/run', '755'],
    ['/dev/shm', '1777'],
  ] as const)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `mode=${mode}`, 'tmpfs', directory]);
}

let prepare: Prepare | undefined;

const openScenes =
  (rig: Rig, showsPaths: boolean): Prepare =>
  (scene) => {
    if (prepare === undefined) encloseFiles();
    prepare ??= prepareOnce(rig, showsPaths);
    return prepare(scene);
  };

await runSuite<Case<Prepare>>({
  cases: ({ flags }) => [
    ...(flags.includes('proofs') ? proofs : []).map((proof) => ({
      name: proof.name,
      level: 'full' as const,
      play: () => Promise.resolve(findProblems(proof)),
    })),
    ...cases.map(({ name, run }) => ({ name, level: 'release' as const, play: run })),
    ...allScenes.flatMap(casesOf),
  ],
  labels: ['security'],
  flags: {
    paths: 'print the paths that each action touches',
    'all-pairs': 'give every path every shape',
    proofs: 'also run the unit tests that reversals.ts needs',
  },
  play: (chosen, options) =>
    onServers({
      prefix: '/var/tmp/cfx-',
      packages: { systemd: '/usr/bin/systemd-analyze', strace: '/usr/bin/strace', time: '/usr/bin/time' },
      jobs: 1,
      open: (rig) => openScenes(rig, options.flags.includes('paths')),
    })(chosen, options),
});
