// cfha feed init: checks all databases, prints the plan, creates what is missing, and waits for the initial copy.
import type { Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { buildLoginSecrets, readTableAdditions, readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import { findSubscription } from '../rules/facts.ts';
import { findAddedTableProblems, findGlobalProblems, findRegionProblems } from '../rules/findings.ts';
import { formatFinding, type InspectedRegion, type Finding } from '../rules/findings/finding.ts';
import { planFeedSetup, planTimelineComment, type Step } from '../rules/steps/init-steps.ts';
import { planTableChanges } from '../rules/steps/table-changes.ts';
import { followCopies } from './copies.ts';
import { changeFeed, proposeSteps, type FeedChangeOptions } from './feed-command.ts';

export type InitOptions = FeedChangeOptions & {
  /** The regions whose rows cfha is allowed to delete in the global database. */
  readonly replaceRegions: readonly number[];
  /** True if existing publications are changed to contain the tables that the feed file selects. */
  readonly updateTables: boolean;
};

/** Returns the exit code. 0: the feed streams, or --plan found no error; 1: failed; 2: refused, nothing was changed; 130: interrupted. */
export async function feedInitCommand(options: InitOptions, terminal: Terminal): Promise<number> {
  const code = await changeFeed(options, terminal, async (file, io) => {
    const facts = await readFeedFacts(file, options.replaceRegions);
    const additions = options.updateTables ? await readTablesToAdd(file, facts) : [];
    const findings = listFindings(facts, additions);
    const printFacts = () => findings.forEach((finding) => io.report('finding', finding, formatFinding(finding)));
    if (findings.some(({ level }) => level === 'error')) {
      printFacts();
      return { refused: 'the feed cannot be created' };
    }
    const steps = [...planAllFeeds(file, facts), ...planTableUpdates(facts, additions)];
    return proposeSteps(steps, { file, io, printFacts, nothing: 'Everything exists already.' });
  });
  return code === 0 && !options.plan ? followCopies(options, terminal) : code;
}

/** Returns the tables that --update-tables adds: one entry per region with an enabled subscription, whose `tables` are the missing ones. */
async function readTablesToAdd(file: FeedFile, facts: FeedFacts): Promise<readonly InspectedRegion[]> {
  const existing = facts.candidates.filter((one) => findSubscription(facts.global, one.name)?.isEnabled === true);
  return Promise.all(existing.map((one) => readTableAdditions(file, facts, one)));
}

function listFindings(
  { global, candidates, readErrors }: FeedFacts,
  additions: readonly InspectedRegion[],
): readonly Finding[] {
  const unread = Object.entries(readErrors).map(([region, problem]): Finding => ({
    level: 'error',
    code: 'SILENT',
    where: `region ${region}`,
    problem,
    remedy: 'correct host, user, the password file, or pg_hba.conf of the region',
  }));
  return [
    ...findGlobalProblems(global, candidates.length),
    ...unread,
    ...candidates.flatMap((one) => {
      // With --update-tables this run corrects the publication, so a difference from the feed file is not reported.
      const isUpdated = additions.some(({ number }) => number === one.number);
      return findRegionProblems(isUpdated ? { ...one, changes: { added: [], removed: [] } } : one, global);
    }),
    ...additions.flatMap((one) => findAddedTableProblems(one, global)),
  ];
}

function planAllFeeds(file: FeedFile, { global, candidates }: FeedFacts): readonly Step[] {
  return file.spec.regions.flatMap((region) => {
    const candidate = candidates.find(({ number }) => number === region.number);
    return candidate === undefined
      ? []
      : [
          ...planFeedSetup(candidate, global, buildLoginSecrets(file, region, global)),
          ...planTimelineComment(candidate, global),
        ];
  });
}

/** Returns the steps of --update-tables, which add tables to existing publications and remove excluded ones. */
function planTableUpdates(facts: FeedFacts, additions: readonly InspectedRegion[]): readonly Step[] {
  return additions.flatMap((one) => {
    const subscription = findSubscription(facts.global, one.name);
    return subscription === undefined ? [] : planTableChanges(one, one.changes.removed, subscription);
  });
}
