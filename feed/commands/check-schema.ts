// cfha feed check-schema: compares the tables of the regions with those of the global database.
import { runReportingErrors, type Output } from '../../lib/host/terminal.ts';
import { readFeedFacts } from '../look/feed-facts.ts';
import { findSchemaDifferences } from '../rules/schema-differences.ts';
import { openFeedFile, printUnreadableRegions, type FeedOptions } from './feed-command.ts';
import { createReporter } from '../../lib/command/plan.ts';

/**
 * Returns the exit code. 0: no difference stops a feed; 1: a server cannot be read; 2: the feed file is invalid; 3: a difference stops a
 * feed.
 */
export async function feedCheckSchemaCommand(options: FeedOptions, terminal: Output): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const report = createReporter(options.json, terminal);
  return runReportingErrors(terminal, async () => {
    const { global, candidates, readErrors } = await readFeedFacts(file, []);
    if (printUnreadableRegions(readErrors, terminal)) return 1;
    const all = candidates.flatMap(({ number, tables }) =>
      findSchemaDifferences(tables, global.tables).map((difference) => ({ region: number, ...difference })),
    );
    for (const one of all) {
      const effect = one.isFatal ? 'stops the feed' : 'harmless while the values fit the global type';
      report('difference', one, `${effect}: region ${one.region}: ${one.table}: ${one.text}`);
    }
    if (all.length === 0) report('done', { differences: 0 }, 'The tables are compatible.');
    return all.some(({ isFatal }) => isFatal) ? 3 : 0;
  });
}
