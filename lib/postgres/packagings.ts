// Lists where the PostgreSQL packages of Debian, PGDG and AppStream put the binaries, the data directory and the
// systemd unit. Every default path comes from this table.
import { supportedVersions } from './versions.ts';

/** The paths and names that one distribution's PostgreSQL packages use. */
export type Packaging = {
  /** The directory of the programs, such as pg_ctl. */
  readonly programs: string;
  /** The home directory of the user postgres. */
  readonly home: string;
  readonly data: string;
  /**
   * `unit`: the systemd unit that starts PostgreSQL at boot. `service`: the systemd service that starts only this
   * instance.
   */
  readonly unit: string;
  readonly service: string;
  /** The package of the server. */
  readonly server: string;
  /** The package with pg_waldump and the extensions. The server package does not always depend on this package. */
  readonly contrib: string;
};

/** Each function takes a major version, or `*` to get the paths as shell globs. */
// prettier-ignore
const packagings = {
  debian:    (v: string): Packaging => ({ programs: `/usr/lib/postgresql/${v}/bin`, home: '/var/lib/postgresql', data: `/var/lib/postgresql/${v}/main`, unit: 'postgresql.service',      service: `postgresql@${v}-main`, server: `postgresql-${v}`,       contrib: `postgresql-${v}` }),
  pgdg:      (v: string): Packaging => ({ programs: `/usr/pgsql-${v}/bin`,          home: '/var/lib/pgsql',      data: `/var/lib/pgsql/${v}/data`,      unit: `postgresql-${v}.service`, service: `postgresql-${v}`,      server: `postgresql${v}-server`, contrib: `postgresql${v}-contrib` }),
  appStream: (_: string): Packaging => ({ programs: '/usr/bin',                     home: '/var/lib/pgsql',      data: '/var/lib/pgsql/data',           unit: 'postgresql.service',      service: 'postgresql',           server: 'postgresql-server',     contrib: 'postgresql-contrib' }),
} as const;

/** The programs without which a region cannot start, or cannot rejoin a former primary. */
export const requiredServerPrograms = [
  'initdb',
  'pg_ctl',
  'psql',
  'pg_controldata',
  'pg_basebackup',
  'pg_verifybackup',
  'pg_rewind',
  'pg_waldump',
  'pg_receivewal',
];

/** Returns the packagings of a major version. The packagings with the version in their paths come first. */
export function listPackagings(version: number | string): readonly Packaging[] {
  return Object.values(packagings).map((describe) => describe(String(version)));
}

/**
 * Returns the packagings of all supported versions, the newest first, and then the AppStream packaging, whose paths
 * have no version.
 */
export function listSupportedPackagings(): readonly Packaging[] {
  const { from, to } = supportedVersions;
  const versions = Array.from({ length: to - from + 1 }, (_, n) => String(to - n));
  return [...versions.flatMap((v) => [packagings.debian(v), packagings.pgdg(v)]), packagings.appStream('')];
}

/** Returns the packaging that has this bindir; the AppStream packaging for an unknown bindir. */
export function findPackaging(programs: string, version: number): Packaging {
  return listPackagings(version).find((one) => one.programs === programs) ?? packagings.appStream('');
}
