// Which release of pgBackRest a version of PostgreSQL or a kind of repository needs. Source:
// https://pgbackrest.org/release.html
import type { NewestVersion } from '../../lib/postgres/versions.ts';
import type { RepositoryKeys } from '../file/schema/repository.ts';

const oldestRelease = '2.33';
const firstReleases: Readonly<Record<number, string> & Record<NewestVersion, string>> = {
  14: '2.34',
  15: '2.39',
  16: '2.46',
  17: '2.53.1',
  18: '2.55',
  19: '2.59',
};

function toNumber(text: string): number {
  const [, first = 0, second = 0, third = 0] = /(\d+)\.(\d+)(?:\.(\d+))?/.exec(text) ?? [];
  return Number(first) * 1e6 + Number(second) * 1e3 + Number(third);
}

/**
 * Returns the release that is needed; undefined if the installed one suffices. `printed`: the output of
 * `pgbackrest version`.
 */
export function findNeededRelease(printed: string, major: number): string | undefined {
  const needed = firstReleases[major] ?? oldestRelease;
  return toNumber(printed) < toNumber(needed) ? needed : undefined;
}

const s3Features = [
  { feature: 'a bucket with a dot in its name', needed: '2.58', key: 'bucket', pattern: /\./ },
  { feature: 'an endpoint that is an IP address', needed: '2.53', key: 'endpoint', pattern: /^[\d.]+(:\d+)?$/ },
] as const;

/** Returns what the installed release lacks for a repository. */
export function findMissingFeature(
  printed: string,
  { s3 }: RepositoryKeys,
): Readonly<Record<'feature' | 'needed', string>> | undefined {
  const missing = s3Features.find(
    ({ needed, key, pattern }) => pattern.test(s3?.[key] ?? '') && toNumber(printed) < toNumber(needed),
  );
  return missing && { feature: missing.feature, needed: missing.needed };
}
