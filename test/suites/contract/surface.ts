// Derives all facts from a source tree: the checkout, or the tree of a release.
import { listCommandFacts } from './commands.ts';
import { listFileFacts } from './files.ts';
import { listTableFacts } from './tables.ts';

export async function deriveFacts(tree: string): Promise<readonly string[]> {
  return [...(await listCommandFacts(tree)), ...(await listTableFacts(tree)), ...(await listFileFacts(tree))];
}
