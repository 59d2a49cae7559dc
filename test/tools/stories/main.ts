// Writes the recorded stories again by the present rules, or adds one from the facts of a live node.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parse, stringify } from 'yaml';
import { folder, readStory, retell, storyNames } from './story.ts';

const usage = `scripts/with-node test/tools/stories/main.ts --update        write all stories by the present rules; then read the difference
ssh root@NODE cfha explain --facts | scripts/with-node test/tools/stories/main.ts --add NAME`;

const { values } = parseArgs({
  options: { update: { type: 'boolean' }, add: { type: 'string' }, help: { type: 'boolean' } },
});

async function write(name: string, text: string): Promise<void> {
  writeFileSync(join(folder, name), await retell(text));
}

if (values.add !== undefined) {
  const facts: unknown = parse(readFileSync(0, 'utf8'));
  await write(`${values.add}.txt`, `# (what has happened, in a sentence)\n${stringify(facts, { lineWidth: 140 })}`);
} else if (values.update) {
  for (const name of storyNames()) await write(name, readStory(name));
} else {
  process.stdout.write(`${usage}\n`);
}
