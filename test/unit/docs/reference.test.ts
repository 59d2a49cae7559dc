import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');

/** The kind and the name of each item that test/tools/record/reference.ts has found in the reference architecture. */
const items = read('test/recordings/reference-items.tsv')
  .trimEnd()
  .split('\n')
  .map((line) => line.split('\t'));

/** Commands that only handle the files of a step. The page maps that step. */
const fileCommands = ['cat', 'cd', 'chmod', 'chown', 'ln', 'mkdir', 'mv', 'rm', 'su'];

const page = read('docs/internals/reference-architecture.md');

/** Whether the page has the name as a whole word. A section does not count as a part of a subsection's number. */
function isMapped(name: string): boolean {
  return new RegExp(`(?<![\\w-])${name.replaceAll('.', '\\.')}(?![\\w-]|\\.\\d)`).test(page);
}

test.each(['section', 'command', 'parameter', 'script', 'file', 'message', 'attribute'])(
  'reference-architecture.md has each %s of the reference',
  (kind) => {
    const names = items.flatMap(([own, name = '']) => (own === kind ? [name] : []));
    expect(names.length).toBeGreaterThan(4);
    expect(names.filter((name) => !fileCommands.includes(name) && !isMapped(name))).toEqual([]);
  },
);
