// Regions on nodes in the shape of EL 8, 9 and 10, through sudo: from dnf to the removal of cfha. docs/start/support.md names what this leaves open.
import { changeOwnerArgv } from '../../../bootstrap/files/storage.ts';
import { makePackages, type Packages } from '../../harness/packages/packages.ts';
import { shapes, type Shape } from '../../harness/region/kinds/el-shape.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { say } from '../../harness/suite/case.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { expect } from '../../harness/waiting.ts';
import { adaptStage, coreSteps, steps } from './steps.ts';
import { root } from '../../harness/checkout.ts';

/** Without these capabilities root is any other user, as on an export with root_squash. */
async function prepareSquashedArchive(stage: Stage): Promise<void> {
  const [node] = stage.nodes;
  const own = (at: string) =>
    stage.on(node, [
      'setpriv',
      '--bounding-set=-chown,-fowner,-dac_override,-dac_read_search',
      ...changeOwnerArgv(at, '0700'),
    ]);
  await shell(stage, node, 'install -d -o postgres -m 755 /srv/ready; install -d -o daemon /srv/foreign');
  const ready = await own('/srv/ready');
  expect(ready.code === 0 && (await shell(stage, node, 'stat -c %a /srv/ready')) === '700\n', ready.stderr);
  const { code, stderr } = await own('/srv/foreign');
  expect(code === 1 && stderr.includes('root_squash') && stderr.includes('uid'), stderr);
}

/** The cells of each shape that was played. A row ends at its first failure. */
const rows = new Map<string, string[]>();

let builtPackages: Packages | undefined;
const buildPackagesOnce = (): Packages => (builtPackages ??= makePackages(root));

async function playSteps(plain: Stage, shape: Shape, chosen: typeof steps): Promise<void> {
  const stage = adaptStage(plain, shape);
  const cells: string[] = [];
  rows.set(shape.name, cells);
  for (const step of chosen) {
    const index = steps.indexOf(step);
    say(`-- ${shape.name}: ${step.name}`);
    cells[index] = 'FAIL';
    cells[index] = (await step.play(stage, { shape, buildPackages: buildPackagesOnce })) ?? 'ok';
  }
}

const buildCase = (shape: Shape, chosen: typeof steps): RegionCase => ({
  name: `${shape.name}: ${chosen.map(({ name }) => name).join(', ')}`,
  level: shape === shapes.el9Pgdg ? 'default' : 'full',
  suite: shape.release.suite === 'bookworm' ? undefined : shape.release.suite,
  play: (stage) => playSteps(stage, shape, chosen),
});

function formatTable(): string {
  const head = ['shape', ...steps.map(({ name }) => name)];
  const body = [...rows].map(([name, cells]) => [name, ...steps.map((_, index) => cells[index] ?? '')]);
  return [head, head.map(() => '---'), ...body].map((row) => `| ${row.join(' | ')} |`).join('\n');
}

await runSuite<RegionCase>({
  cases: ({ level }) => [
    ...Object.values(shapes).map((shape) => buildCase(shape, level === 'default' ? coreSteps : steps)),
    {
      level: 'full',
      from: 'bare',
      name: 'root_squash: an archive that postgres owns needs no chown',
      play: prepareSquashedArchive,
    },
  ],
  play: (cases, options) => {
    // Before a stage takes the executable, because the build of the packages may replace it.
    if (options.level === 'full') buildPackagesOnce();
    return onTestbed({ name: 'el', mode: 'sync' })(cases, options);
  },
  summary: formatTable,
});
