// cfha feed status: shows for each region whether rows arrive, the lag, and whether a failover would interrupt the
// feed.
import { resolve } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readBoundedText } from '../../lib/host/files/bounded-read.ts';
import { replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { runReportingErrors, type Output } from '../../lib/host/terminal.ts';
import { limits } from '../../lib/limits.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin } from '../look/feed-facts.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { formatBacklogPage } from '../picture/page.ts';
import { addSamples, parseSamples } from '../picture/samples.ts';
import { computeFeedStatus, selectExitCode, type FeedStatus, type StreamFacts } from '../rules/stream.ts';
import { formatFeedStatus } from '../rules/stream-text.ts';
import { countRepairServices } from '../service/locks.ts';
import { openFeedFile, type FeedOptions } from './feed-command.ts';
import { createLogFormatter, repeatWork } from './watch.ts';

type StatusOptions = FeedOptions & {
  /** Seconds between two reports; undefined for one report. */
  readonly watch: number | undefined;
  readonly html: string | undefined;
};

/**
 * Returns the exit code. 0: healthy; 1: the global database cannot be read; 2: the file is invalid. 3: a failover of a
 * region would stop its feed; 4: a feed neither streams nor copies.
 */
export async function feedStatusCommand(options: StatusOptions, output: Output): Promise<number> {
  const file = openFeedFile(options, output);
  if (file === undefined) return 2;
  const { watch, html, json } = options;
  const formatLogLine = createLogFormatter();
  const report = async (): Promise<number> => {
    const streams = await readStreamFacts(file);
    const services = await withSession(buildGlobalLogin(file), countRepairServices);
    const feeds = streams.map((stream) => ({
      ...computeFeedStatus(stream),
      repairServices: services.get(stream.region) ?? 0,
    }));
    const texts =
      watch === undefined
        ? feeds.map((feed) => formatFeedStatus(feed) + formatRepairLine(feed))
        : streams.map(formatLogLine);
    output.out(json ? `${JSON.stringify({ feeds })}\n` : texts.join(''));
    if (html !== undefined) updateBacklogPage(resolve(html), streams);
    return selectExitCode(feeds);
  };
  return watch === undefined ? runReportingErrors(output, report) : repeatWork(report, watch, output);
}

/** A feed whose slot survives a failover needs no repair service. */
function formatRepairLine({
  repairServices: count,
  failover,
}: FeedStatus & { readonly repairServices: number }): string {
  if (count > 0) return `  repair:    automatic, by ${count === 1 ? 'one service' : `one of ${count} services`}\n`;
  return failover.isReady
    ? ''
    : '  repair:    no repair service works for this feed; the key feed of a region file installs one\n';
}

/**
 * Adds the current backlog to the HTML page. Throws `OperationalError` if the file is not such a page, or cannot be
 * written.
 */
function updateBacklogPage(path: string, streams: readonly StreamFacts[]): void {
  const read = readBoundedText(path, limits.feedPage.max);
  if ('problem' in read) throw new OperationalError(`${path} ${read.problem}`);
  const earlier = 'missing' in read ? [] : parseSamples(read.text);
  if (earlier === undefined)
    throw new OperationalError(`--html ${path} exists, but was not written by cfha feed status. Name another file`);
  const page = formatBacklogPage(streams.map(computeFeedStatus), addSamples(earlier, streams, timeOfDayMs()));
  try {
    replaceFile(path, page, { uid: -1, gid: -1, mode: 0o644 });
  } catch (error) {
    throw new OperationalError(
      `--html ${path} cannot be written: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}
