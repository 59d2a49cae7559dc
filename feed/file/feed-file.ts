// Reads a feed file and the password file that the feed file names. Returns the content of both files, or the problems
// that make a file unusable.
import { dirname } from 'node:path';
import { parseConfigText, type Problem } from '../../lib/config-file/yaml-file.ts';
import { readPrivateFile, readSmallFile, resolveConfiguredPath } from '../../lib/host/files/transfer.ts';
import { excludePresets } from './exclude-presets.ts';
import type { RowClaim } from '../rules/facts.ts';
import { feedSchema, type FeedSpec, type RegionSpec, type ServerSpec } from './schema.ts';

export type FeedFile = {
  readonly spec: FeedSpec;
  /** The text of the password file. */
  readonly passwords: string;
  /** Covers all regions of the file, even if a command has narrowed `spec` to some of them. */
  readonly claims: readonly RowClaim[];
};

export function parseFeedSpec(text: string): { spec: FeedSpec } | { problems: readonly Problem[] } {
  return parseConfigText(text, feedSchema, (spec) => [
    ...findDuplicateRegions(spec),
    ...findTlsConflict(spec.global, 'global'),
    ...spec.regions.flatMap((region, index) => findTlsConflict(region, `regions[${index}]`)),
  ]);
}

function findTlsConflict({ ca, sslmode }: ServerSpec, path: string): readonly Problem[] {
  if (sslmode === undefined || sslmode.startsWith('verify-') === (ca !== undefined)) return [];
  const expected =
    ca === undefined ? 'disable, prefer or require, unless ca is set' : 'verify-ca or verify-full, because ca is set';
  return [{ path: `${path}.sslmode`, given: `"${sslmode}"`, expected }];
}

function findDuplicateRegions({ regions }: FeedSpec): readonly Problem[] {
  const numbers = regions.map(({ number }) => number);
  const names = regions.map(getSubscriptionName);
  return regions.flatMap(({ number }, index) => [
    ...(numbers.indexOf(number) === index
      ? []
      : [{ path: `regions[${index}].number`, given: `${number}`, expected: 'a number that no other region has' }]),
    ...(names.indexOf(names[index] ?? '') === index || numbers.indexOf(number) !== index
      ? []
      : [
          {
            path: `regions[${index}].subscription`,
            given: `"${names[index]}"`,
            expected: 'a name that no other region has',
          },
        ]),
  ]);
}

/** Returns the name of a region's subscription, which is also the name of its slot. ManageIQ uses the same names. */
export function getSubscriptionName({ number, subscription }: RegionSpec): string {
  return subscription ?? `region_${number}_subscription`;
}

/** Returns the names of a region's tables that are not replicated to the global database. */
export function listExcludedTables(spec: FeedSpec, region: RegionSpec): ReadonlySet<string> {
  return new Set(
    [spec, region].flatMap(({ exclude_presets, exclude_tables }) => [
      ...exclude_presets.flatMap((name) => [...excludePresets[name]]),
      ...exclude_tables,
    ]),
  );
}

/**
 * Returns the SQL row filter of each table. A region's own filter overrides the filter that the file sets for all
 * regions.
 */
export function getRowFilters(spec: FeedSpec, region: RegionSpec): Readonly<Record<string, string>> {
  return { ...spec.row_filters, ...region.row_filters };
}

/** Reads a feed file and its password file. */
export function readFeedFile(file: string): FeedFile | { problems: readonly Problem[] } {
  const read = readSmallFile(file);
  if ('problem' in read)
    return {
      problems: [
        {
          path: 'the file',
          given: `"${file}", which ${read.problem}`,
          expected: 'a feed file: docs/sites/feed.md has an example',
        },
      ],
    };
  const parsed = parseFeedSpec(read.text);
  if ('problems' in parsed) return parsed;
  const { passfile } = parsed.spec;
  const passwords = readPrivateFile(resolveConfiguredPath(dirname(file), passfile));
  if ('text' in passwords)
    return { spec: parsed.spec, passwords: passwords.text, claims: parsed.spec.regions.map(describeClaim) };
  const expected = passwords.expected ?? 'a password file with lines of the form HOST:PORT:DATABASE:ROLE:PASSWORD';
  return { problems: [{ path: 'passfile', given: `"${passfile}", which ${passwords.problem}`, expected }] };
}

function describeClaim(region: RegionSpec): RowClaim {
  return { number: region.number, subscription: getSubscriptionName(region), conditions: region.region_rows };
}
