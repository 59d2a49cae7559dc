// A locale other than C, for servers that translate their messages or sort by glibc.
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { promisify } from 'node:util';

export const germanLocale = 'de_DE.UTF-8';

/** Generates the locale on this host, unless it exists. */
export function ensureGermanLocale(): void {
  const there = execFileSync('locale', ['-a'], { encoding: 'utf8' });
  if (!there.includes('de_DE.utf8')) execFileSync('localedef', ['-i', 'de_DE', '-f', 'UTF-8', germanLocale]);
}

/** Creates a locale en_US.UTF-8 that sorts by bytes, and returns its LOCPATH. */
export async function createOtherOrder(folder: string): Promise<string> {
  mkdirSync(`${folder}/locales`, { recursive: true, mode: 0o755 });
  await promisify(execFile)('localedef', ['-i', 'C', '-f', 'UTF-8', `${folder}/locales/en_US.UTF-8`]);
  return `${folder}/locales`;
}
