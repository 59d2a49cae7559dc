import { expect, test } from '@jest/globals';
import { program } from '../../../cli/command-list.ts';
import { listCommands } from '../../../cli/command-tree.ts';
import { productSources } from '../product-sources.ts';

// With a region file, cfha chooses the node itself: pasted there, "cfha scan, on db1" would scan db2.
test('a remedy names the node of a relayed command with --on', () => {
  const relayed = listCommands(program).filter(({ command }) => command?.target === 'one node');
  const names = relayed.map(({ name }) => name).join('|');
  const placeInProse = new RegExp(`(${names})( [a-z]+)?,? on (\\$\\{|NODE)`, 'g');
  expect('cfha scan, on NODE').toMatch(placeInProse);
  const found = productSources.flatMap(({ path, code }) => code.match(placeInProse)?.map((text) => [path, text]) ?? []);
  expect(found).toEqual([]);
});
