import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';

/** These folders have one file for each entry of a list. */
const lists = ['cli/commands', 'test/suites/reports/cases'];

test('only a list has more than 15 source files in one folder', () => {
  const files = globSync('**/*.{ts,sh}', {
    cwd: join(import.meta.dirname, '../..'),
    exclude: ['node_modules', 'dist'],
  });
  const folders = files.map((file) => dirname(file));
  const crowded = [...new Set(folders)].filter((folder) => folders.filter((other) => other === folder).length > 15);
  expect(crowded.toSorted()).toEqual(lists);
});
