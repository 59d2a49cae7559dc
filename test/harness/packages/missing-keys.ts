// What a test needs to upgrade a file that lacks the keys of a later release.
import { parseDocument } from 'yaml';
import { buildCommit } from './earlier-build.ts';

/** Returns the path of the executable of release 1.3.0, whose files have none of these keys. */
export const buildReleaseWithoutKeys = (): string => buildCommit('22e9933c');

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
