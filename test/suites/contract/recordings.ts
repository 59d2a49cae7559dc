// The recordings: one file for each release, with the facts that no earlier release had.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from '../../harness/checkout.ts';

const folder = join(root, 'test/recordings/contract');

function readFacts(file: string): readonly string[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
}

/** Returns the facts by release. */
export function readRecordings(): ReadonlyMap<string, readonly string[]> {
  const names = readdirSync(folder).filter((name) => name.endsWith('.facts'));
  return new Map(names.map((name) => [basename(name, '.facts'), readFacts(join(folder, name))]));
}

/** Returns the recorded facts that are known not to hold. */
export function readExceptions(): readonly string[] {
  return readFacts(join(folder, 'exceptions.txt'));
}

export function addToRecording(release: string, facts: readonly string[]): void {
  const file = join(folder, `${release}.facts`);
  const all = [...(existsSync(file) ? readFacts(file) : []), ...facts].toSorted();
  writeFileSync(file, all.map((fact) => `${fact}\n`).join(''));
}
