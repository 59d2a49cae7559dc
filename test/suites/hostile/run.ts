// Root trusts no input: a hostile postgres, hostile servers, roles, users and hosts, against the built executable as root.
//   scripts/with-node test/suites/hostile/run.ts [--core] [--case TEXT …] [--seed N] [--lines] [--paths] [--keep] [--list]
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { ourAgent, upstreamAgent } from '../../harness/agent/programs.ts';
import { enclosed, makeRig } from '../../harness/postgres/rig.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { namesOf, playGenerated } from './generated.ts';
import { allScenes } from './other-scenes.ts';
import { uncoverAll } from './paths/overlay.ts';
import { problemsOf, proofs } from './proofs.ts';
import { cases } from './server/cases.ts';
import { endProcesses } from './stage.ts';

const { values: options } = parseArgs({
  options: {
    core: { type: 'boolean', default: false },
    case: { type: 'string', multiple: true, default: [] },
    seed: { type: 'string', default: '1' },
    lines: { type: 'boolean', default: false },
    paths: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
});

const packages = { systemd: '/usr/bin/systemd-analyze', postgresql: '/usr/lib/postgresql', 'resource-agents': upstreamAgent, strace: '/usr/bin/strace', time: '/usr/bin/time' }; // prettier-ignore

const count = { passed: 0, failed: 0 };

function tell(name: string, problems: readonly string[], tried: number): void {
  const well = problems.length === 0;
  console.log(`${well ? 'ok    ' : 'FAILED'} ${name} (${tried})`);
  for (const problem of problems) console.log(problem.replaceAll(/^/gm, '    '));
  count[well ? 'passed' : 'failed'] += 1;
}

/** What the agent and the servers write outside of their directories ends with this run. */
function encloseFiles(): void {
  for (const [directory, mode] of [
    ['/run', '755'],
    ['/dev/shm', '1777'],
  ] as const)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `mode=${mode}`, 'tmpfs', directory]);
}

const linksAreProtected = (): boolean => readFileSync('/proc/sys/fs/protected_hardlinks', 'utf8').trim() === '1';

/** Each --case has a part of a name. Without any, all cases are chosen. */
const isChosen = (name: string): boolean =>
  options.case.length === 0 || options.case.some((text) => name.includes(text));

async function playNamed(): Promise<void> {
  const chosen = proofs.filter(({ name }) => isChosen(name));
  if (chosen.length > 0) for (const [name, problems] of problemsOf(chosen)) tell(name, problems, 1);
  for (const { name, run } of cases) {
    if (!isChosen(name)) continue;
    const problems = await run().then(
      () => [],
      (error: unknown) => [error instanceof Error ? (error.stack ?? error.message) : String(error)],
    );
    tell(name, problems, 1);
  }
}

async function main(): Promise<void> {
  const hasScenes = allScenes.flatMap(namesOf).some(isChosen);
  if (hasScenes) ourAgent();
  await playNamed();
  if (hasScenes) await playScenes();
  console.log(`Tests: ${count.passed} passed, ${count.failed} failed`);
  if (count.failed > 0 || count.passed === 0) process.exitCode = 1;
}

async function playScenes(): Promise<void> {
  encloseFiles();
  const root = mkdtempSync('/var/tmp/cfx-');
  execFileSync('chmod', ['755', root]);
  try {
    const seed = Number(options.seed);
    const { core, paths, lines } = options;
    const tried = await playGenerated(makeRig(root), { core, seed, isChosen, paths, lines }, tell);
    console.log(`seed ${seed}: ${tried}`);
    if (linksAreProtected())
      console.log('fs.protected_hardlinks is 1: postgres could not have made the second names itself');
  } finally {
    await endProcesses();
    if (options.keep) console.log(`kept: ${root}`);
    else {
      uncoverAll();
      rmSync(root, { recursive: true, force: true });
    }
  }
}

const names = (): readonly string[] => [
  ...[...proofs, ...cases].map(({ name }) => name),
  ...allScenes.flatMap(namesOf),
];

if (options.list) console.log(names().join('\n'));
else await enclosed(() => installPackages(packages), main);
