// cfha feed status: shows for each region whether rows arrive, the lag, and whether a failover would interrupt the feed.
import { resolve } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readBoundedText } from '../../lib/host/files/bounded-read.ts';
import { replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { runReportingErrors, type Output } from '../../lib/host/terminal.ts';
import { limits } from '../../lib/limits.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { formatBacklogPage } from '../picture/page.ts';
import { addSamples, parseSamples } from '../picture/samples.ts';
import { computeFeedStatus, selectExitCode, type StreamFacts } from '../rules/stream.ts';
import { formatFeedStatus } from '../rules/stream-text.ts';
import { openFeedFile, type FeedOptions } from './feed-command.ts';
import { createLogFormatter, repeatWork } from './watch.ts';

type StatusOptions = FeedOptions & {
  /** Seconds between two reports; undefined for one report. */
  readonly watch: number | undefined;
  readonly html: string | undefined;
};

/**
 * Returns the exit code. 0: healthy; 1: the global database cannot be read; 2: the file is invalid. 3: a failover of a region would stop
 * its feed; 4: a feed neither streams nor copies.
 */
export async function feedStatusCommand(options: StatusOptions, output: Output): Promise<number> {
  const file = openFeedFile(options, output);
  if (file === undefined) return 2;
  const { watch, html, json } = options;
  const format =
    watch === undefined ? (stream: StreamFacts) => formatFeedStatus(computeFeedStatus(stream)) : createLogFormatter();
  const report = async (): Promise<number> => {
    const streams = await readStreamFacts(file);
    const feeds = streams.map(computeFeedStatus);
    output.out(json ? `${JSON.stringify({ feeds })}\n` : streams.map(format).join(''));
    if (html !== undefined) updateBacklogPage(resolve(html), streams);
    return selectExitCode(feeds);
  };
  return watch === undefined ? runReportingErrors(output, report) : repeatWork(report, watch, output);
}

/** Adds the current backlog to the HTML page. Throws `OperationalError` if the file is not such a page, or cannot be written. */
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
