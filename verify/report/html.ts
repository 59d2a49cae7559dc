// The report of `cfha verify` as one self-contained HTML file: verdict, problems, a timeline for each drill, evidence, versions and
// configuration.
import { isFailedCheck } from '../static/checks.ts';
import type { DrillResult, DrillMeasurements } from '../drills/result.ts';
import type { JudgedCheck } from '../static/check.ts';
import type { VerificationResult } from '../verification-result.ts';
import type { RegionVerificationResult } from '../region/verify.ts';
import { formatVerdictCounts } from './static-text.ts';
import { hideSecretsInSetting } from '../../lib/host/log.ts';
import { formatElement as e, escapeMarkup } from '../../lib/markup.ts';
import { getOwn } from '../../lib/own-property.ts';
import { formatPhases, judgeVerification } from './text.ts';
import { drawTimeline } from './timeline.ts';

const pageStyle = `body{font:15px/1.45 system-ui,sans-serif;margin:2em auto;max-width:1000px;padding:0 1em;color:#1b1f24;background:#fff}
h1{font-size:1.6em}h2{margin-top:2em;border-bottom:1px solid #d0d7de}h3{margin:1.6em 0 .3em}
table{border-collapse:collapse;width:100%;font-size:.9em}td,th{text-align:left;vertical-align:top;padding:.25em .6em;border-bottom:1px solid #e4e8ec}
.held{color:#116329}.broken-verdict,.bad{color:#a40e26;font-weight:600}.skipped{color:#57606a}.verdict{padding:.8em 1em;border-radius:6px;font-size:1.1em}
.verdict.ok{background:#dafbe1}.verdict.no{background:#ffebe9}
svg{width:100%;height:auto;background:#fbfcfd;border:1px solid #e4e8ec}svg text{font:12px system-ui,sans-serif;fill:#1b1f24}svg .small{font-size:10px}
.writes{fill:#4493f8}.gap{fill:#ffcecb}.writable{fill:#4ac26b}.tick{stroke:#8c959f}.broken{stroke:#a40e26;stroke-width:2}.phase{stroke:#6e40c9;stroke-dasharray:3 2}
pre{font-size:11px;overflow:auto;background:#f6f8fa;padding:.6em;max-height:24em}code{font-size:.95em}
@media (prefers-color-scheme:dark){body{color:#e6edf3;background:#0d1117}svg{background:#f6f8fa}.verdict{color:#1b1f24}pre{background:#161b22}}`;

export function formatTable(rows: readonly (readonly string[])[], head: readonly string[] = []): string {
  const top = head.length === 0 ? '' : e('tr', {}, ...head.map((cell) => e('th', {}, escapeMarkup(cell))));
  return e('table', {}, top, ...rows.map((row) => e('tr', {}, ...row.map((cell) => e('td', {}, cell)))));
}

function formatList(lines: readonly string[], kind = ''): string {
  return lines.length === 0 ? '' : e('ul', { class: kind }, ...lines.map((line) => e('li', {}, escapeMarkup(line))));
}

const verdictCssClasses = {
  held: 'held',
  broken: 'broken-verdict',
  refused: 'skipped',
  'not played': 'broken-verdict',
} as const;

function describeRecovery(healthyMs: number | undefined, brokenMs: number | undefined): string {
  if (healthyMs === undefined) return 'not in time';
  return brokenMs === undefined ? 'yes: nothing was broken' : `after ${((healthyMs - brokenMs) / 1000).toFixed(0)} s`;
}

function formatMeasurements(
  { measure, primaryAfter, healthyMs, brokenMs, phases }: DrillMeasurements,
  before: string,
): string {
  return formatTable([
    [
      'longest gap',
      `${measure.longestGap.toFixed(1)} s${phases.length === 0 ? '' : `: ${escapeMarkup(formatPhases(phases))}`}`,
    ],
    [
      'writes',
      `${String(measure.acknowledged)} acknowledged, ${String(measure.failed)} failed, ${String(measure.uncertain)} uncertain (${String(measure.uncertainKept)} of them are in the table), <b>${measure.lost === undefined ? 'unknown' : String(measure.lost)} lost</b>, ${String(measure.duplicated)} duplicated`,
    ],
    ['primary', escapeMarkup(`${before} → ${primaryAfter ?? 'none'}`)],
    ['healthy without an administrator', describeRecovery(healthyMs, brokenMs)],
  ]);
}

function formatLog({ lines, brokenMs, beganMs }: DrillMeasurements): string {
  const zero = brokenMs ?? beganMs;
  return lines
    .map(({ atMs, node, text }) => `${((atMs - zero) / 1000).toFixed(3).padStart(9)} s ${node} ${text}`)
    .join('\n');
}

function formatDrill(
  { name, says, verdict, because, notes, played, primaryBefore }: DrillResult,
  nodes: readonly string[],
): string {
  const head = e(
    'h3',
    { id: name },
    escapeMarkup(`${name}: `),
    e('span', { class: verdictCssClasses[verdict] }, escapeMarkup(verdict)),
  );
  const reasons = formatList(because, verdict === 'refused' ? 'skipped' : 'bad');
  if (played === undefined) return head + e('p', {}, escapeMarkup(says)) + reasons;
  const steps = played.steps.map(({ says: step, atMs, failed }) => [
    `${((atMs - played.beganMs) / 1000).toFixed(1)} s`,
    escapeMarkup(step),
    failed === undefined ? '' : escapeMarkup(failed),
  ]);
  return [
    head,
    e('p', {}, escapeMarkup(says)),
    reasons,
    drawTimeline(played, nodes),
    formatMeasurements(played, primaryBefore),
    formatList(notes),
    e(
      'details',
      {},
      e('summary', {}, 'Steps, and the hosts’ journals (seconds since the failure)'),
      formatTable(steps),
      e('pre', {}, escapeMarkup(formatLog(played))),
    ),
  ].join('\n');
}

function formatCheckTable(checks: readonly JudgedCheck[]): string {
  const rows = checks.map((check) => {
    const { code, severity, verdict, says, evidence } = check;
    const kind = isFailedCheck(check) ? 'broken-verdict' : verdict === 'held' ? 'held' : 'skipped';
    return [
      e('code', {}, escapeMarkup(code)),
      severity,
      e('span', { class: kind }, verdict),
      escapeMarkup(says),
      escapeMarkup(evidence.join('; ')),
    ];
  });
  return formatTable(rows, ['code', 'severity', 'verdict', 'condition', 'evidence']);
}

function formatProblems({ checks, drills, changed }: VerificationResult): string {
  const broken = checks
    .filter(({ verdict }) => verdict === 'broken')
    .map(({ code, evidence, remedy }) => `${code}: ${evidence.join('; ')}. Remedy: ${remedy}`);
  const bad = drills
    .filter(({ verdict }) => verdict === 'broken')
    .map(({ name, because }) => `drill ${name}: ${because.join('; ')}`);
  const all = [...broken, ...bad, ...(changed ?? []).map((line) => `changed: ${line}`)];
  return all.length === 0 ? e('p', {}, 'None.') : formatList(all);
}

function formatConfiguration({ facts: { cib, nodes } }: RegionVerificationResult): string {
  const versions = nodes.map(({ node, versions: of }) => [
    escapeMarkup(node),
    ...['postgres', 'pacemaker', 'corosync', 'cfha'].map((what) => escapeMarkup(getOwn(of, what) ?? '')),
  ]);
  const pairs = (of: Readonly<Record<string, string>>) =>
    Object.entries(of).map(([name, value]) => [
      e('code', {}, escapeMarkup(name)),
      escapeMarkup(hideSecretsInSetting(name, value)),
    ]);
  const resources = cib.primitives.map(
    ({ id, agent, attributes }) => e('h3', {}, escapeMarkup(`${id} (${agent})`)) + formatTable(pairs(attributes)),
  );
  return [
    formatTable(versions, ['node', 'PostgreSQL', 'Pacemaker', 'Corosync', 'cfha']),
    e('h3', {}, 'Cluster properties'),
    formatTable(pairs(cib.properties)),
    ...resources,
  ].join('\n');
}

/** The parts of the HTML report that differ between a region and a pair of sites. */
export type ReportPage = {
  readonly title: string;
  /** The hosts that the timelines show. */
  readonly nodes: readonly string[];
  /** The section about versions and configuration, as HTML. */
  readonly configuration: string;
};

export function createRegionPage(outcome: RegionVerificationResult, region: string): ReportPage {
  const nodes = outcome.facts.cib.view.nodes.map(({ name }) => name);
  return { title: `cfha verify: region ${region}`, nodes, configuration: formatConfiguration(outcome) };
}

export function formatHtmlReport(
  findings: VerificationResult,
  { title, nodes, configuration: setting }: ReportPage,
): string {
  const { code, says } = judgeVerification(findings);
  const { drills, checks, beganMs, endedMs } = findings;
  const when = `${new Date(beganMs).toISOString().slice(0, 16).replace('T', ' ')} UTC, ${((endedMs - beganMs) / 60_000).toFixed(1)} minutes`;
  const summary = drills.map(({ name, verdict, played }) => [
    e('a', { href: `#${name}` }, name),
    e('span', { class: verdictCssClasses[verdict] }, verdict),
    played === undefined ? '' : `${played.measure.longestGap.toFixed(1)} s`,
    played?.measure.lost === undefined ? '' : String(played.measure.lost),
  ]);
  const body = [
    e('h1', {}, escapeMarkup(title)),
    e('p', {}, escapeMarkup(when)),
    e('p', { class: code === 0 ? 'verdict ok' : 'verdict no' }, escapeMarkup(says)),
    e('h2', {}, 'Problems'),
    formatProblems(findings),
    ...(drills.length === 0
      ? []
      : [
          e('h2', {}, 'Drills'),
          formatTable(summary, ['drill', 'verdict', 'longest gap', 'lost']),
          ...drills.map((drill) => formatDrill(drill, nodes)),
        ]),
    e('h2', {}, 'Checks'),
    e('p', {}, escapeMarkup(formatVerdictCounts(checks))),
    formatCheckTable(checks),
    e('h2', {}, 'Versions and configuration'),
    setting,
  ];
  return `<!doctype html>\n<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${escapeMarkup(title)}</title><style>${pageStyle}</style></head>\n<body>\n${body.join('\n')}\n</body></html>\n`;
}
