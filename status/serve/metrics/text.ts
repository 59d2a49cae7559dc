// Formats the metrics for Prometheus. https://prometheus.io/docs/instrumenting/exposition_formats/#text-based-format
// Pure.
import type { HealthCheckResult } from '../answer.ts';
import { metrics } from './declarations.ts';
import type { MetricDeclaration, Sample } from './samples.ts';

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

/** Returns the text of /metrics. */
export function formatMetrics(checkResult: HealthCheckResult): string {
  return Object.entries<MetricDeclaration>(metrics)
    .map(([name, { type, help, read }]) => {
      const lines = read(checkResult).map((sample) => formatSample(name, sample));
      return lines.length === 0 ? '' : [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ''].join('\n');
    })
    .join('');
}

function formatSample(name: string, { value, labels = {} }: Sample): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeLabel(text)}"`);
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${String(value)}`;
}

/** Escapes a backslash, a quotation mark and a line feed, as Prometheus's text format requires. */
function escapeLabel(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
