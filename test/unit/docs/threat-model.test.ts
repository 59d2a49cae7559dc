// docs/internals/threat-model.md names a test for each crossing that is defended. Each of these tests exists.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { root } from '../../harness/checkout.ts';

const page = readFileSync(join(root, 'docs/internals/threat-model.md'), 'utf8');

/** Returns the text between a heading of the second level and the next one. */
const section = (heading: string): string => page.split(/^## /m).find((text) => text.startsWith(heading)) ?? '';

/** Returns the cells of each table row in a text, without the tables' headings. */
function rowsIn(text: string): readonly (readonly string[])[] {
  const lines = text.split('\n').filter((line) => line.startsWith('|'));
  const heads = new Set(lines.flatMap((line, n) => (/^\| ?-/.test(line) ? [n - 1, n] : [])));
  return lines
    .filter((_, n) => !heads.has(n))
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

const defended = rowsIn(section('What is defended'));
const proofs = /`([^`]+\.ts)`: "([^"]+)"/g;

describe('the threat model', () => {
  it.each(defended.map((cells) => [cells[0] ?? '', cells] as const))(
    'has a test that exists for: %s',
    (_, [, mechanism, proof = '']) => {
      const named = [...proof.matchAll(proofs)];
      expect(mechanism).not.toBe('');
      expect(named.length).toBeGreaterThan(0);
      // The cell has only proofs: a mistyped one would be ignored.
      expect(proof.replaceAll(proofs, '').replaceAll(/[; ]/g, '')).toBe('');
      for (const [, file = '', name = ''] of named) {
        expect([file, existsSync(join(root, file))]).toEqual([file, true]);
        const text = readFileSync(join(root, file), 'utf8');
        // The start of a test's name, or of a case's, which may be a row of a table.
        const begins = [`'`, '"', '`'].flatMap((quote) => ['(', '[', 'name: '].map((start) => start + quote + name));
        expect([name, begins.some((words) => text.includes(words))]).toEqual([name, true]);
      }
    },
  );

  it('is read as it is written', () => {
    expect(defended.length).toBeGreaterThan(20);
    for (const cells of defended) expect(cells).toHaveLength(3);
    expect(rowsIn('| a | b |\n| - | - |\n| c | d |\n')).toEqual([['c', 'd']]);
  });
});
