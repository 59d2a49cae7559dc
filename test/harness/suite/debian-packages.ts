// The Debian packages that a suite needs on this machine.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

const setup = join(import.meta.dirname, '../../../scripts/setup');

/**
 * Installs each package whose file is missing. `packages` has the name of a package, and one of its files. Throws if
 * apt fails.
 */
export function installPackages(packages: Readonly<Record<string, string>>): void {
  const missing = Object.entries(packages).flatMap(([name, file]) => (existsSync(file) ? [] : [`${name} ${file}`]));
  if (missing.length > 0) execFileSync(setup, missing, { stdio: ['ignore', 'ignore', 'inherit'] });
}
