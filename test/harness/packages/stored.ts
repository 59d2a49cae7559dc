// What earlier releases have stored, as their own code has written it to test/recordings/stored.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HostFacts } from '../../../bootstrap/look/facts.ts';

export const storedFolder = join(import.meta.dirname, '../../recordings/stored');

/** The commits of the recorded releases. */
export const storedReleases = readdirSync(storedFolder).filter((name) => !name.includes('.'));

/** The recorded files take their passwords from this environment. */
export const storedEnvironment = { PASSWORD: 'a-password-for-the-recordings-of-releases' };

/** `keys`: a region file. `spec`: what the release has read from it. The rest is what that release's bootstrap has made of it. */
export type BuiltRegion = Readonly<{
  keys: object;
  spec: object;
  files: Readonly<Record<string, HostFacts['files']>>;
  host: Pick<HostFacts, 'units' | 'corosync' | 'access'>;
  configuration: Partial<NonNullable<HostFacts['cluster']>['configuration']>;
  grants: readonly string[];
}>;

export function readStored(release: string, name: string): unknown {
  return JSON.parse(readFileSync(join(storedFolder, release, `${name}.json`), 'utf8'));
}

export const readBuiltRegions = (release: string) =>
  readStored(release, 'regions') as Readonly<Record<string, BuiltRegion>>;
