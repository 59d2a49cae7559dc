// cfha feed check-schema: compares the tables of the regions with those of the global database, and the feeds with
// their file.
import { runReportingErrors, type Output } from '../../lib/host/terminal.ts';
import { readFeedFacts } from '../look/feed-facts.ts';
import { findSchemaDifferences } from '../rules/schema-differences.ts';
import { openFeedFile, printUnreadableRegions, reportSetupDifferences, type FeedOptions } from './feed-command.ts';
import { createReporter } from '../../lib/command/plan.ts';

/**
 * Returns the exit code. 0: no difference stops a feed; 1: a server cannot be read; 2: the feed file is invalid. 3: a
 * difference stops a feed, or a feed sends other rows than its file selects.
 */
export async function feedCheckSchemaCommand(options: FeedOptions, terminal: Output): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const report = createReporter(options.json, terminal);
  return runReportingErrors(terminal, async () => {
    const { global, candidates, readErrors } = await readFeedFacts(file, []);
    if (printUnreadableRegions(readErrors, terminal)) return 1;
    const all = candidates.flatMap(({ number, facts, tables, setup }) => {
      const covered = facts.tables.filter((table) => tables.includes(table) || setup.wanted.tables.has(table.name));
      return findSchemaDifferences(covered, global.tables).map((difference) => ({ region: number, ...difference }));
    });
    for (const one of all) {
      const effect = one.isFatal ? 'stops the feed' : 'the feed runs while the values fit the global type';
      report('difference', one, `${effect}: region ${one.region}: ${one.table}: ${one.text}`);
    }
    const differsFromFile = reportSetupDifferences(candidates, [], report);
    if (all.length === 0 && !differsFromFile) report('done', { differences: 0 }, 'The tables are compatible.');
    return differsFromFile || all.some(({ isFatal }) => isFatal) ? 3 : 0;
  });
}
