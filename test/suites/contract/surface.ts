// Derives all facts from a source tree: the checkout, or the tree of a release.
import { listCommandFacts } from './commands.ts';
import { listFileFacts } from './files.ts';
import { listJsonFacts } from './json/values.ts';
import { listNameFacts } from './names.ts';
import { readSources, type Sources } from './sources.ts';
import { listTableFacts } from './tables.ts';

export async function deriveFacts(tree: string, sources: Sources = readSources(tree)): Promise<readonly string[]> {
  const loaded = [await listCommandFacts(tree), await listTableFacts(tree), await listFileFacts(tree)];
  return [...loaded.flat(), ...listJsonFacts(sources), ...listNameFacts(sources)];
}
