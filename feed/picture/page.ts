// Formats the page of `cfha feed status --html`: each region's status, and a chart of the WAL that the global database
// has not confirmed (the backlog). The chart also marks promotions.
import { escapeMarkup, formatElement } from '../../lib/markup.ts';
import { formatSize, kilobyte, megabyte } from '../../lib/units/size.ts';
import { formatFeedStatus } from '../rules/stream-text.ts';
import type { FeedStatus } from '../rules/stream.ts';
import { formatSamplesElement, type BacklogSample } from './samples.ts';

const plot = { left: 70, top: 34, width: 860, height: 160 } as const;
const labelWidth = 45;
const bottom = plot.top + plot.height;

const style = `body{font:15px system-ui,sans-serif;max-width:960px;margin:2em auto;padding:0 1em;color:#1b1f24}
pre{white-space:pre-wrap;background:#f4f5f7;padding:.8em}text{font-size:12px;fill:#444}
.grid{stroke:#ddd}.backlog{fill:none;stroke:#1558b0;stroke-width:2;stroke-linecap:round;stroke-linejoin:round}
.halt{fill:#fbe3c4;shape-rendering:crispEdges}.region,.global{stroke:#b3261e;stroke-dasharray:4 3}.global{stroke:#6a3fb5}`;

/** Returns a self-contained HTML page. */
export function formatBacklogPage(feeds: readonly FeedStatus[], samples: readonly BacklogSample[]): string {
  const sections = feeds.map((feed) => {
    const chart = formatChart(samples.filter(({ region }) => region === feed.region));
    return `<h2>Region ${feed.region}</h2>\n<pre>${escapeMarkup(formatFeedStatus(feed))}</pre>\n${chart}\n`;
  });
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>cfha feed: backlog</title>
<style>${style}</style>
<h1>Backlog of the global database</h1>
<p>The line is the WAL that the global database has not confirmed. Shaded: the feed did not stream, or was incomplete.
Dashed: a failover or switchover of the region or of the global database. Times are in UTC.</p>
${sections.join('')}${formatSamplesElement(samples)}
</html>
`;
}

type Scales = { readonly x: (atMs: number) => number; readonly y: (bytes: number) => number };

function formatChart(samples: readonly BacklogSample[]): string {
  const fromMs = samples[0]?.atMs ?? 0;
  const untilMs = samples.at(-1)?.atMs ?? 0;
  // The axis is logarithmic: a backlog of kilobytes and one of gigabytes must both be visible.
  const units = Math.ceil(Math.log2(Math.max(megabyte, ...samples.map(({ bytes = 0 }) => bytes))) / 10);
  const scales: Scales = {
    x: (atMs) => Math.round(plot.left + (plot.width * (atMs - fromMs)) / Math.max(1, untilMs - fromMs)),
    y: (bytes) => Math.round(bottom - (plot.height * Math.log2(bytes + 1)) / (10 * units)),
  };
  const grid = Array.from({ length: units + 1 }, (_, n) => formatGridLine(n === 0 ? 0 : kilobyte ** n, scales));
  return formatElement(
    'svg',
    { viewBox: `0 0 ${plot.left + plot.width + 30} ${bottom + 26}`, role: 'img', 'aria-label': 'backlog over time' },
    ...formatInterruptions(samples, scales),
    ...grid,
    formatElement('path', { class: 'backlog', d: formatBacklogLine(samples, scales) }),
    ...formatPromotionMarks(samples, 'region', scales),
    ...formatPromotionMarks(samples, 'global', scales),
    formatElement('text', { x: plot.left, y: bottom + 18 }, formatTime(fromMs)),
    formatElement('text', { x: plot.left + plot.width, y: bottom + 18, 'text-anchor': 'end' }, formatTime(untilMs)),
  );
}

const formatTime = (ms: number): string => new Date(ms).toISOString().slice(0, 19).replace('T', ' ');

function formatGridLine(bytes: number, { y }: Scales): string {
  const line = formatElement('path', { class: 'grid', d: `M${plot.left} ${y(bytes)}h${plot.width}` });
  return line + formatElement('text', { x: plot.left - 6, y: y(bytes) + 4, 'text-anchor': 'end' }, formatSize(bytes));
}

/** Returns the SVG path of the backlog. The line is interrupted where the backlog is unknown. */
function formatBacklogLine(samples: readonly BacklogSample[], { x, y }: Scales): string {
  const parts = samples.map(({ atMs, bytes }, n) => {
    if (bytes === undefined) return '';
    return samples[n - 1]?.bytes === undefined ? `M${x(atMs)} ${y(bytes)}h0` : `L${x(atMs)} ${y(bytes)}`;
  });
  return parts.join('');
}

/** Returns a shaded SVG rectangle for each period in which the feed had another state than `streaming`. */
function formatInterruptions(samples: readonly BacklogSample[], { x }: Scales): readonly string[] {
  const changes = samples.filter(({ state }, n) => state !== samples[n - 1]?.state);
  return changes.flatMap(({ atMs, state }, n) => {
    if (state === 'streaming') return [];
    const width = Math.max(2, x((changes[n + 1] ?? samples.at(-1))?.atMs ?? atMs) - x(atMs));
    const title = formatElement('title', {}, `${formatTime(atMs)}: ${state}`);
    return [formatElement('rect', { class: 'halt', x: x(atMs), y: plot.top, width, height: plot.height }, title)];
  });
}

function formatPromotionMarks(
  samples: readonly BacklogSample[],
  side: 'region' | 'global',
  { x }: Scales,
): readonly string[] {
  const [key, top] =
    side === 'region' ? (['timeline', plot.top - 4] as const) : (['globalTimeline', plot.top - 18] as const);
  const known = samples.filter((sample) => (sample[key] ?? 0) > 0);
  const marks = known.filter((sample, n) => n > 0 && sample[key] !== known[n - 1]?.[key]).map(({ atMs }) => x(atMs));
  // If several marks are close together, only the first mark gets a label.
  const labelled = marks.filter((at, n) => at - (marks[n - 1] ?? -Infinity) >= labelWidth);
  return [
    ...marks.map((at) => formatElement('path', { class: side, d: `M${at} ${top}V${bottom}` })),
    ...labelled.map((at) => formatElement('text', { x: at, y: top - 3, 'text-anchor': 'middle' }, side)),
  ];
}
