// Gives the executable the code caches of its large bundles (cli/bundles.ts).
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cachedBundles, cacheVariable } from '../cli/bundles.ts';

const buildMark = (name: string): Buffer => Buffer.from(`\0\0\0\0room for the code cache of ${name}.cjs`);

/** In bytes. A cache grows with its bundle, because it describes every function. */
const measureRoom = (folder: string, name: string): number => 2 ** 20 + statSync(join(folder, `${name}.cjs`)).size;

/** Writes an empty asset for each cache into the folder of the bundles. Returns their paths by name. */
export function reserveCodeCaches(folder: string): Readonly<Record<string, string>> {
  const reserve = (name: string): readonly [string, string] => {
    const path = join(folder, `${name}.cache`);
    writeFileSync(path, Buffer.concat([buildMark(name)], measureRoom(folder, name)));
    return [`${name}.cache`, path];
  };
  return Object.fromEntries(cachedBundles.map(reserve));
}

/** `emulator`: the words that run a program of the executable's architecture; none for this machine's. */
export function fillCodeCaches(folder: string, emulator: readonly string[]): void {
  const executable = join(folder, 'cfha');
  const bytes = readFileSync(executable);
  for (const name of cachedBundles) {
    const printed = execFileSync('env', [`${cacheVariable}=${name}`, ...emulator, executable], { maxBuffer: Infinity });
    const cache = Buffer.from(printed.toString(), 'base64');
    const at = bytes.indexOf(buildMark(name));
    if (at < 0 || 4 + cache.length > measureRoom(folder, name))
      throw new Error(`no room for the ${cache.length} bytes of the code cache of ${name}`);
    bytes.writeUInt32LE(cache.length, at);
    cache.copy(bytes, at + 4);
  }
  writeFileSync(executable, bytes);
}
