// What a test needs to upgrade a file that lacks the keys of a later release.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { checkOutRelease } from './upgrade.ts';

/** Returns the path of its executable. */
export function buildRelease(version: string): string {
  const checkout = checkOutRelease(version);
  execFileSync(process.execPath, ['scripts/build.ts'], { cwd: checkout });
  return join(checkout, 'dist/cfha');
}

/** Returns the values that a refusal asks for, by paths with dots. */
export function listPrintedKeys(refusal: string): Record<string, unknown> {
  const lines = [...refusal.matchAll(/add the line "(\w+): (.*?)" (?:at the top level|under ([\w.]*\w))/g)];
  return Object.fromEntries(
    lines.map(([, name = '', value = '', parent]) => [
      parent === undefined ? name : `${parent}.${name}`,
      parseDocument(value).toJS() as unknown,
    ]),
  );
}
