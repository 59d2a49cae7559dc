// The major versions of PostgreSQL that cfha supports.

/** The comparison of a former primary's data needs `pg_waldump --quiet`, which version 12 lacks. */
export const supportedVersions = { from: 13, to: 18 } as const;

/** A table that has this type among its keys does not compile until it has a row for a new version. */
export type NewestVersion = typeof supportedVersions.to;

export const supportedVersionsText = `${supportedVersions.from} to ${supportedVersions.to}`;
