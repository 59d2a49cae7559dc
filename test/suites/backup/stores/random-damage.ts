// Damages one file of a store at a time, as a seed chooses. If the check calls the store intact, a restore must equal
// the original.
import { chownSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expectJob, startJob } from '../../../harness/backup/servers.ts';
import { locateStore } from '../../../harness/backup/stores.ts';
import { between, pick, seeded, type Random } from '../../../harness/random.ts';
import { say } from '../../../harness/suite/case.ts';
import { expectContent, listBackups, loseServers, openPast, type Stage } from './stage.ts';

/**
 * Most files are data, so one of each sort is drawn. The first pattern that matches decides; all other files describe
 * the store.
 */
const sorts = [/\.history$/, /pg_wal\//, /\/[\dA-F]{24}[^/]*$/, /manifest/, /data\/(base|global)\//, /data\//];

/** Half of the positions lie near the start, because most of a segment is unused. */
const drawPosition = (random: Random, { length }: Buffer): number =>
  between(random, 0, Math.min(length, pick(random, [64, 512, length, length])) - 1);

function flipBit(bytes: Buffer, random: Random): Buffer {
  const [changed, at] = [Buffer.from(bytes), drawPosition(random, bytes)];
  changed.writeUInt8(bytes.readUInt8(at) ^ (1 << between(random, 0, 7)), at);
  return changed;
}

/** Each returns the new content of a file that is not empty; undefined removes the file. */
const damages: Readonly<Record<string, (bytes: Buffer, random: Random) => Buffer | undefined>> = {
  'is removed': () => undefined,
  'is emptied': () => Buffer.alloc(0),
  'is cut': (bytes, random) => bytes.subarray(0, drawPosition(random, bytes)),
  'ends in zeros': (bytes, random) => Buffer.from(bytes).fill(0, drawPosition(random, bytes)),
  'has a wrong bit': flipBit,
  'has two wrong bits': (bytes, random) => flipBit(flipBit(bytes, random), random),
};

/**
 * The number of segments between two backups depends on timing, and so do their names. So a seed chooses a file of the
 * archive by its distance from a backup's history file, or from an end of the archive.
 */
function drawFile(random: Random, files: readonly string[]): string {
  const backups = files.flatMap((file, n) => (/\.[\dA-F]{8}\.backup/.test(file) ? n : []));
  if (backups.length === 0) return pick(random, files);
  return files.at((pick(random, [0, ...backups]) + between(random, -3, 3)) % files.length) ?? '';
}

type Damage = { readonly file: string; readonly says: string; readonly content: Buffer | undefined };

function drawDamages(store: string, random: Random): readonly Damage[] {
  const files = readdirSync(store, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort();
  return [...Map.groupBy(files, (file) => sorts.find((sort) => sort.test(file))).values()].map((ofSort) => {
    const file = drawFile(random, ofSort);
    const bytes = readFileSync(file);
    const [how, damage] = pick(random, Object.entries(damages).slice(0, bytes.length === 0 ? 1 : undefined));
    return { file, says: `${relative(store, file)} ${how}`, content: damage(bytes, random) };
  });
}

async function whileDamaged<T>({ file, content }: Damage, work: () => Promise<T>): Promise<T> {
  const [bytes, { uid, gid, mode }] = [readFileSync(file), statSync(file)];
  if (content === undefined) rmSync(file);
  else writeFileSync(file, content);
  const result = await work();
  writeFileSync(file, bytes, { mode });
  chownSync(file, uid, gid);
  return result;
}

export async function damageAtRandom(stage: Stage, seed: number): Promise<void> {
  const primary = await openPast(stage);
  await expectJob(stage, primary, { run: 'backup check', says: /The backups are intact/ });
  const accepted: Damage[] = [];
  for (const damage of drawDamages(locateStore(stage), seeded(seed))) {
    const code = await whileDamaged(damage, async () => {
      const { child, ended } = startJob(stage, primary, ['backup', 'check']);
      await ended;
      return child.exitCode;
    });
    say(`     --seed ${seed}: ${damage.says}; the check exits with ${String(code)}`);
    if (code === 0) accepted.push(damage);
  }
  const [content, backups] = [await loseServers(stage, primary), listBackups(stage)];
  for (const damage of accepted) {
    say(`     restoring while ${damage.says}`);
    // The oldest backup needs all WAL.
    const from = backups.findLast((id) => damage.file.includes(id)) ?? backups[0];
    await whileDamaged(damage, () => expectContent(stage, content, from));
  }
}
