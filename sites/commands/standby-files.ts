// Makes a data directory start as a standby of the other site, or as a primary: writes postgresql.auto.conf and
// standby.signal.
import { readFirstLine } from '../../lib/host/files/bounded-read.ts';
import { deleteFile, isMissing, replaceFile, rewriteFile } from '../../lib/host/files/disk.ts';
import {
  requireAuthByMethod,
  firstVersionWithRequireAuth,
  type PasswordMethod,
} from '../../lib/postgres/client/authentication.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { formatConninfo } from '../../lib/postgres/client/conninfo.ts';
import { buildTlsConninfo } from '../config/tls.ts';
import { appendConfigLines, quoteConfigValue, removeConfigLines } from '../../lib/postgres/settings/config-text.ts';
import { quoteCommandWord } from '../../lib/postgres/wal/restore-command.ts';

export const standbySettingNames = [
  'primary_conninfo',
  'restore_command',
  'recovery_target_timeline',
  'primary_slot_name',
] as const;

/** Replaces the replication settings in the text of postgresql.auto.conf. All other settings stay. */
export function replaceStandbySettings(text: string, settings: Readonly<Record<string, string>>): string {
  const rest = removeConfigLines(text, ({ name }) => standbySettingNames.some((one) => one === name));
  const lines = Object.entries(settings).map(([name, value]) => `${name} = ${quoteConfigValue(value)}`);
  return appendConfigLines(rest, lines);
}

/**
 * Returns the restore_command that reads this site's archive and its read-only copy (mirror) of the other site's
 * archive; undefined if the pair has no archive. During a promotion PostgreSQL requests several files that do not
 * exist, and `test` avoids starting cfha for each of them. Every failure becomes exit code 1, because PostgreSQL stops
 * a standby whose restore_command is not found or is killed.
 */
export function buildRestoreCommand({ archive }: Pick<Site['spec'], 'archive'>, cfha: string): string | undefined {
  if (archive === undefined) return undefined;
  const write = quoteCommandWord(archive.write);
  const read = quoteCommandWord(archive.read);
  return `test -e ${write}/%f -o -e ${read}/%f && ${quoteCommandWord(cfha)} wal restore %f %p --directory ${write} --mirror ${read} || exit 1`;
}

/**
 * Returns the libpq option require_auth, which refuses password methods weaker than `passwords`. Returns '' for
 * versions before PostgreSQL 16, because their libpq lacks the option.
 */
function buildRequireAuthOption(data: string, passwords: PasswordMethod): string {
  const value = requireAuthByMethod[passwords];
  const isOlder = Number(readFirstLine(`${data}/PG_VERSION`, 16) ?? 0) < firstVersionWithRequireAuth;
  return value === undefined || isOlder ? '' : ` require_auth=${value}`;
}

/**
 * Makes a data directory start as a standby of the other site. `data`: the data directory, or a base backup that will
 * replace it.
 */
export function writeStandbyFiles(site: Pick<Site, 'spec' | 'site' | 'user'>, data: string): void {
  writeStandbySettings(site, data);
  asServiceUser(site.user, () => replaceFile(`${data}/standby.signal`, '', { ...site.user, mode: 0o600 }));
}

/** A primary ignores these settings. */
export function writeStandbySettings(site: Pick<Site, 'spec' | 'site' | 'user'>, data: string): void {
  const { database, postgres } = site.spec;
  const restore = buildRestoreCommand(site.spec, findOwnExecutable() ?? 'cfha');
  const file = `${data}/postgresql.auto.conf`;
  const settings = {
    primary_conninfo:
      `host=${getOtherSiteSpec(site).address} port=${postgres.port} ${formatConninfo({ user: database.replication_user, passfile: database.passfile })} application_name=${site.spec[site.site].host} connect_timeout=5${buildRequireAuthOption(data, database.password_auth)} ${formatConninfo(buildTlsConninfo(site.spec))}`.trimEnd(),
    ...(restore === undefined ? {} : { restore_command: restore }),
    recovery_target_timeline: 'latest',
  };
  asServiceUser(site.user, () => {
    if (isMissing(file)) replaceFile(file, '', { ...site.user, mode: 0o600 });
    rewriteFile(file, (text) => replaceStandbySettings(text, settings));
  });
}

/** Makes a standby's data directory start as a primary. */
export function removeStandbyFiles({ user }: Pick<Site, 'user'>, data: string): void {
  asServiceUser(user, () => ['standby.signal', 'recovery.signal'].forEach((name) => deleteFile(`${data}/${name}`)));
}
