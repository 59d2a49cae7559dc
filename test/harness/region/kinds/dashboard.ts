// The dashboard that the project ships, as input of the cases that run its queries in a real Prometheus.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the query of each panel, for the label `region` that `startPrometheus` sets. */
export function listDashboardQueries(): readonly string[] {
  const file = join(import.meta.dirname, '../../../../docs/monitoring/cfha-dashboard.json');
  const { panels } = JSON.parse(readFileSync(file, 'utf8')) as { panels: { targets: { expr: string }[] }[] };
  return panels.flatMap(({ targets }) => targets).map(({ expr }) => expr.replaceAll('$region', 'dc1'));
}
