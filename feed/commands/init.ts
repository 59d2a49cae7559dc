// cfha feed init: checks all databases, prints the plan, brings the feeds to the state of the feed file, and waits for
// the initial copy.
import { setTimeout as sleep } from 'node:timers/promises';
import { runReportingErrors, type Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { buildLoginSecrets, readTableChange, readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { findGlobalProblems, findRegionProblems } from '../rules/findings.ts';
import {
  createFindingConverter,
  formatFinding,
  type InspectedRegion,
  type Finding,
} from '../rules/findings/finding.ts';
import { findSharedPublicationError } from '../rules/findings/setup.ts';
import { findRenamedTables } from '../rules/findings/tables.ts';
import { planFeedSetup, planTimelineComment, type Step } from '../rules/steps/init-steps.ts';
import { planTableChanges } from '../rules/steps/table-changes.ts';
import { formatFeedStatus } from '../rules/stream-text.ts';
import { computeFeedStatus } from '../rules/stream.ts';
import { followCopies } from './copies.ts';
import { changeFeed, openFeedFile, proposeSteps, type FeedChangeOptions } from './feed-command.ts';
import { findLostTablesRefusal } from '../rules/states/lost-tables.ts';

export type InitOptions = FeedChangeOptions & {
  /** The regions whose rows cfha is allowed to delete in the global database. */
  readonly replaceRegions: readonly number[];
  /** True if a publication may be changed although another subscriber may read it, or a table may have been renamed. */
  readonly updateTables: boolean;
};

/**
 * Returns the exit code. 0: the feed streams, or --plan found no error; 1: failed; 2: refused, nothing was changed;
 * 130: interrupted.
 */
export async function feedInitCommand(options: InitOptions, terminal: Terminal): Promise<number> {
  const code = await changeFeed({ ...options, requiresTls: true }, terminal, async (file, io) => {
    const read = await readFeedFacts(file, options.replaceRegions);
    const refused = findLostTablesRefusal(read.candidates);
    if (refused !== undefined) return { refused };
    const candidates: InspectedRegion[] = [];
    for (const one of read.candidates) candidates.push(await readTableChange(file, read.global, one));
    const facts = { ...read, candidates };
    const findings = listFindings(facts, options);
    const printFacts = () => findings.forEach((finding) => io.report('finding', finding, formatFinding(finding)));
    if (findings.some(({ level }) => level === 'error')) {
      printFacts();
      return { refused: 'the feed cannot be created' };
    }
    return proposeSteps(planAllFeeds(file, facts), { file, io, printFacts, nothing: 'Everything exists already.' });
  });
  if (code !== 0 || options.plan) return code;
  return (await followCopies(options, terminal)) || runReportingErrors(terminal, () => confirmFeeds(options, terminal));
}

/**
 * PostgreSQL restarts the worker of a changed subscription after a pause. For this many seconds, a stopped feed is no
 * failure.
 */
const restartSeconds = 30;

/**
 * Returns 0 if the status finds all feeds running as the file selects. Prints the reason and the remedy for each that
 * does not stream.
 */
async function confirmFeeds(options: InitOptions, terminal: Terminal): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 1;
  for (let seconds = 0; !terminal.stopping(); seconds++) {
    const feeds = (await readStreamFacts(file)).map(computeFeedStatus).filter(({ state }) => state !== 'streaming');
    const areRunning = feeds.every(({ state }) => state === 'incomplete');
    if (areRunning || feeds.some(({ state }) => state === 'lost') || seconds === restartSeconds) {
      terminal.err(feeds.map(formatFeedStatus).join(''));
      return areRunning ? 0 : 1;
    }
    if (seconds === 0) terminal.err('waiting for the feeds to run\n');
    await sleep(1000);
  }
  return 130;
}

function listFindings(
  { global, candidates, readErrors }: FeedFacts,
  { updateTables }: InitOptions,
): readonly Finding[] {
  const unread = Object.entries(readErrors).map(([region, problem]): Finding => ({
    level: 'error',
    code: 'FEED_SILENT',
    where: `region ${region}`,
    problem,
    remedy: 'correct host, user, the password file, or pg_hba.conf of the region',
  }));
  return [
    ...findGlobalProblems(global, candidates.length),
    ...unread,
    ...candidates.flatMap((one) => {
      const doubts = updateTables ? [] : [...findSharedPublicationError(one, global), ...findRenamedTables(one)];
      return [
        ...doubts.map(createFindingConverter('error', `region ${one.number}`)),
        ...findRegionProblems(one, global),
      ];
    }),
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
          ...planTableChanges(candidate, global),
        ];
  });
}
