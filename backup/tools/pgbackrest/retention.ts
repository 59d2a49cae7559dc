// Asks pgBackRest what its retention removes, and what it keeps. Source: pgBackRest src/command/expire/expire.c.
import type { Job } from '../../../lib/jobs/job.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { Expiry } from '../tool.ts';
import { listPageErrorOptions, openPgbackrestProgram, type Pgbackrest } from './catalog.ts';
import type { Repository } from './info.ts';

/** Returns what `pgbackrest expire` would remove from a repository. */
export async function proposeExpiry(job: Job, program: Pgbackrest, key: number): Promise<Expiry | undefined> {
  if (/^current: (n|false)$/m.test(await program.run('help', 'backup', 'expire-auto'))) return undefined;
  const expire = ['expire', `--repo=${key}`, ...(await listPageErrorOptions(program))];
  const log = await openPgbackrestProgram(job, program.stanza, 'detail').run(...expire, '--dry-run');
  if (!/ remove (expired|archive|history)/.test(log)) return undefined;
  const lines = [...log.matchAll(/ expire (\S+) backup (.*)/g)];
  const ids = lines
    .flatMap(([, , labels = '']) => labels.match(/\d{8}-[\w-]+/g) ?? [])
    .sort()
    .reverse();
  const remove = async (removed: readonly string[]): Promise<void> => {
    if (removed.length === ids.length) await program.run(...expire);
    else for (const id of removed) await program.run(...expire, `--set=${id}`);
  };
  return { ids, isByAge: lines.some(([, rule]) => rule === 'time-based'), remove };
}

/** The last letters of the labels that count for each value of `repo-retention-archive-type`. */
const countedTypes: Readonly<Record<string, string>> = { full: 'F', diff: 'FD', incr: 'FDI' };

/** Returns the labels of the backups before the oldest one for which `repo-retention-archive` keeps the WAL. */
export async function listOutlivingWal(program: Pgbackrest, { key, backups }: Repository): Promise<readonly string[]> {
  const count = backups.length < 2 ? undefined : await readOption(program, 'repo-retention-archive', key);
  if (count === undefined) return [];
  const letters = getOwn(countedTypes, (await readOption(program, 'repo-retention-archive-type', key)) ?? 'full') ?? '';
  const labels = backups.map(({ label }) => label);
  const oldest = labels.filter((label) => letters.includes(label.slice(-1))).at(-Number(count));
  return oldest === undefined ? [] : labels.slice(0, labels.indexOf(oldest));
}

/**
 * Returns the configured value of an option. An unnamed value is that of all repositories, but in early versions only
 * that of repo1.
 */
async function readOption(program: Pgbackrest, name: string, key: number): Promise<string | undefined> {
  const help = await program.run('help', 'expire', name);
  const isUnnamedValid = key === 1 || (await program.isVersionFrom(55));
  const [, value] = new RegExp(`^(?: +repo${key}${isUnnamedValid ? '|current' : ''}): (\\w+)$`, 'm').exec(help) ?? [];
  return value;
}
