// A region that is built once, is always busy, and lives through a drawn sequence of faults and commands.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { resultsFolder } from '../../harness/checkout.ts';
import { withDisks } from '../../harness/region/disks.ts';
import { showEvidence } from '../../harness/region/evidence.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { drawLife, type Life, type Wanted } from './draw.ts';
import { playLife } from './life.ts';
import { buildRegion } from './region.ts';

const transcriptsFolder = join(resultsFolder, 'endurance');

function playWithTranscript(bare: Stage, { shape, events }: Life, name: string): Promise<readonly string[]> {
  const file = join(transcriptsFolder, `${name}.log`);
  mkdirSync(transcriptsFolder, { recursive: true });
  writeFileSync(file, '');
  bare.say(`   mode ${shape.mode}, PostgreSQL ${shape.from} and then ${shape.to}; the transcript: ${file}`);
  const say = (text: string): void =>
    appendFileSync(file, `${new Date().toISOString().slice(11, 19)} ${text.replaceAll('\n', '\n    ')}\n`);
  const stage = { ...bare, say };
  return withDisks(stage.testbed, async (disks) => {
    const problems = await playLife(await buildRegion(stage, shape, disks), events);
    if (problems.length > 0) await showEvidence(stage);
    return problems;
  });
}

function defineCase(name: string, level: RegionCase['level'], { count, mode, version }: Wanted): RegionCase {
  return {
    name,
    level,
    from: 'bare',
    play: (stage, { seed, postgres }) => {
      // The cases of one seed get different lives.
      const life = drawLife(100 * seed + (version ?? 0), { count, mode, version: version ?? postgres });
      return playWithTranscript(stage, life, `${count}-events-${life.shape.from}-${life.shape.to}-seed-${seed}`);
    },
  };
}

const cases = [
  defineCase('forty events with the defaults, on the version of the seed', 'release', { count: 40, mode: 'sync' }),
  defineCase('twenty events in mode async on PostgreSQL 17', 'full', { count: 20, mode: 'async', version: 17 }),
];

await runSuite({ cases, labels: ['data-safety'], play: onTestbed({ name: 'endurance' }) });
