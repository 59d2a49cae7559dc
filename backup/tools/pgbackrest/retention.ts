// Finds the backups that pgBackRest keeps longer than the WAL after them. Source: pgBackRest src/command/expire/expire.c.
import { getOwn } from '../../../lib/own-property.ts';
import type { Pgbackrest } from './catalog.ts';
import type { Repository } from './info.ts';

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

/** Returns the configured value of an option. An unnamed value is that of all repositories, but in early versions only that of repo1. */
async function readOption(program: Pgbackrest, name: string, key: number): Promise<string | undefined> {
  const help = await program.run('help', 'expire', name);
  const isUnnamedValid = key === 1 || (await program.isVersionFrom(55));
  const [, value] = new RegExp(`^(?: +repo${key}${isUnnamedValid ? '|current' : ''}): (\\w+)$`, 'm').exec(help) ?? [];
  return value;
}
