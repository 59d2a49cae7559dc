// A locale other than C, for servers that translate their messages or sort by glibc.
import { execFileSync } from 'node:child_process';

export const germanLocale = 'de_DE.UTF-8';

/** Generates the locale on this host, unless it exists. */
export function ensureGermanLocale(): void {
  const there = execFileSync('locale', ['-a'], { encoding: 'utf8' });
  if (!there.includes('de_DE.utf8')) execFileSync('localedef', ['-i', 'de_DE', '-f', 'UTF-8', germanLocale]);
}
