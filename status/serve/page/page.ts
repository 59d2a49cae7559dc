// The status page (/ui): one document with its style and its script, and the headers that allow nothing else.
import { hash } from 'node:crypto';
import { maxRecordAgeMs } from '../../../lib/host/files/timed-record.ts';
import { selectRegion } from '../../../lib/pacemaker/status-record.ts';
import { selectSite } from '../../../lib/pair/site-record.ts';
import type { HealthCheckResult } from '../answer.ts';
import { drawAnswers, drawVerdict } from './answers.ts';
import { drawBackups } from './backups.ts';
import { listRecordedEvents } from './events.ts';
import { drawHistory } from './history.ts';
import { element as e, type Content } from './html.ts';
import { drawNodes } from './nodes.ts';
import { drawNote, drawTime } from './parts.ts';
import { maxPageAgeMs, browserCode } from './script.ts';
import { pageStyle } from './style.ts';
import { summarize, type Summary } from './summary.ts';

const digest = (text: string): string => `sha256-${hash('sha256', text, 'base64')}`;

export const pageHeaders = {
  'content-security-policy': [
    "default-src 'none'",
    `script-src '${digest(browserCode)}'`,
    `style-src '${digest(pageStyle)}'`,
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
} as const;

/** An open page reloads when this value changes, after an upgrade of cfha. */
const edition = digest(browserCode + pageStyle);

const staleNotice = e(
  'div',
  { id: 'stale', role: 'alert' },
  e(
    'div',
    {},
    e('h2', {}, 'Out of date'),
    e('span', { id: 'reason' }, 'This page needs JavaScript to stay current.'),
    ' Below is the last known state. Open the page of another node, or run cfha status.',
  ),
);

/** The name and the clocks of the host that serves the page. */
type Origin = Readonly<{ host: string; timeOfDayMs: number; monotonicMs: number }>;

export function formatPage(check: HealthCheckResult, origin: Origin): string {
  const summary = summarize(check, origin.host);
  const { name: region = '' } = selectRegion(check.record) ?? {};
  const name = region === '' ? summary.node : region;
  const ageMs = measureRecordAge(check, origin);
  const main = e(
    'main',
    { 'data-valid-ms': Math.floor(Math.min(maxPageAgeMs, maxRecordAgeMs - ageMs)) },
    e(
      'header',
      {},
      e('h1', {}, e('span', {}, 'cfha / '), name),
      drawNote(`as seen by ${summary.node} at `, drawTime(origin.timeOfDayMs - ageMs)),
    ),
    drawSections(summary, check, origin.timeOfDayMs),
  );
  const title = e('title', {}, `${name}: ${summary.headline} · cfha`);
  return `<!doctype html>
<html lang="en" data-edition="${edition}">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
${title.markup}<style>${pageStyle}</style></head>
<body>${staleNotice.markup}${main.markup}<script>${browserCode}</script></body>
</html>
`;
}

/** Returns the age of the oldest record whose status the page shows. */
function measureRecordAge({ record, siteRecord }: HealthCheckResult, { monotonicMs }: Origin): number {
  const ages = [record, siteRecord].map((one) => (one === undefined || 'problem' in one ? 0 : monotonicMs - one.at));
  return Math.max(0, ...ages);
}

function drawSections(summary: Summary, check: HealthCheckResult, nowMs: number): Content {
  const recorded = selectRegion(check.record) ?? selectSite(check.siteRecord);
  const events = listRecordedEvents(check);
  return [
    e('div', { 'aria-live': 'polite' }, drawVerdict(summary)),
    drawAnswers(summary),
    drawNodes(summary),
    recorded && summary.status && drawBackups(summary.status, recorded.backups ?? [], nowMs),
    events && drawHistory(events, summary.node, nowMs),
  ];
}
