// The major versions of PostgreSQL that cfha supports, and the rule for later ones.

/** The comparison of a former primary's data needs `pg_waldump --quiet`, which version 12 lacks. */
export const supportedVersions = { from: 13, to: 19 } as const;

/** A table that has this type among its keys does not compile until it has a row for a new version. */
export type NewestVersion = typeof supportedVersions.to;

export const supportedVersionsText = `${supportedVersions.from} to ${supportedVersions.to}`;

/**
 * A later version may have changed any file, view or message that cfha reads. So an administrator's command refuses it
 * before its first change. The agent and the services keep it running, and warn.
 */
export const isUnknownVersion = (major: number | undefined): major is number => (major ?? 0) > supportedVersions.to;

export const unknownVersionRemedy =
  'install a release of cfha that supports this version, and run its cfha upgrade-cfha';

export const describeUnknownVersion = (major: number): string =>
  `PostgreSQL ${major} is newer than this cfha, which knows ${supportedVersionsText}`;

/**
 * Only this guard of `cfha wal restore` reads the bytes of pg_control. The others ask PostgreSQL, and fail if they
 * cannot read its answer.
 */
export const unknownVersionEffect = 'the guard against foreign timelines is off';

/** Returns why a command must change nothing; undefined for a known version, and for data that have none. */
export function findVersionRefusal(major: number | undefined): string | undefined {
  return isUnknownVersion(major)
    ? `[VERSION_UNKNOWN] ${describeUnknownVersion(major)}: ${unknownVersionRemedy}`
    : undefined;
}
