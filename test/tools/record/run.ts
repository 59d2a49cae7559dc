// Records what the real pcs of a Debian release makes of our commands. Usage: scripts/with-node
// test/tools/record/run.ts SUITE… A region is built in a file, spoiled, and repaired. That happens in a copy of the
// testbed's root filesystem, without a cluster.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { regionFileSchema } from '../../../region/file/schema.ts';
import { createCibFile } from '../../harness/platforms/cib-file.ts';
import { inRelease, type Release } from '../../harness/platforms/in-release.ts';
import { recordedRegion, spoiled } from '../../harness/region/kinds/recorded.ts';
import { ensureExecutable } from '../../harness/region/stage.ts';
import { asSuite } from '../../harness/testbed/disks/rootfs.ts';

async function record(release: Release): Promise<void> {
  const spec = regionFileSchema.parse(recordedRegion);
  const cib = await createCibFile(release);
  const build = await cib.configure(spec);
  const built = cib.read();
  cib.write(spoiled(built));
  const repair = await cib.configure(spec);
  const { system, versions } = cib.survey;
  const out = join(import.meta.dirname, '../../recordings/pcs', versions['pcs'] ?? system);
  mkdirSync(out, { recursive: true });
  writeFileSync(join(out, 'versions.json'), `${JSON.stringify({ system, ...versions })}\n`);
  writeFileSync(join(out, 'region.xml'), built);
  writeFileSync(join(out, 'build.txt'), `${build.join('\n')}\n`);
  writeFileSync(join(out, 'repair.txt'), `${repair.join('\n')}\n`);
  console.log(`${out}: ${build.length + repair.length} commands recorded`);
}

await ensureExecutable();
for (const suite of process.argv.slice(2)) await inRelease(asSuite(suite), record);
