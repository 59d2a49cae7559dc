// Compares a measurement with its thresholds, and formats the result in the output format of the Monitoring Plugins.
// Pure.
import type { Measurement } from './services.ts';
import { formatFigure, isExceeded, type Limits } from './threshold.ts';

/** Exit codes of the Monitoring Plugins: https://www.monitoring-plugins.org/doc/guidelines.html */
export const checkExitCodes = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const;

export type CheckState = keyof typeof checkExitCodes;
export type CheckResult = {
  readonly name: string;
  readonly state: CheckState;
  readonly says: string;
  readonly figures: readonly string[];
};

/**
 * Compares the first value of a measurement with the thresholds. The thresholds can make the state worse, never better.
 */
export function judgeMeasurement(name: string, { state, says, figures }: Measurement, limits: Limits): CheckResult {
  const [first] = figures;
  let exceeded: CheckState = 'ok';
  if (first !== undefined && isExceeded(limits.warning, first.value)) exceeded = 'warning';
  if (first !== undefined && isExceeded(limits.critical, first.value)) exceeded = 'critical';
  const none = { warning: undefined, critical: undefined };
  return {
    name,
    state: findWorstState([state, exceeded]),
    says,
    figures: figures.map((figure, n) => formatFigure(figure, n === 0 ? limits : none)),
  };
}

/**
 * The states from best to worst. `critical` is worse than `unknown`, because `critical` reports a confirmed problem,
 * and `unknown` only a failed measurement.
 */
const statesBySeverity: readonly CheckState[] = ['ok', 'warning', 'unknown', 'critical'];

export function findWorstState(states: readonly CheckState[]): CheckState {
  return statesBySeverity.findLast((state) => states.includes(state)) ?? 'ok';
}

/** Returns one line: `LAG OK - db2 is 512 bytes behind | lag=512B;16777216;268435456`. */
export function formatCheckResult({ name, state, says, figures }: CheckResult): string {
  const data = figures.length === 0 ? '' : ` | ${figures.join(' ')}`;
  return `${name.toUpperCase()} ${state.toUpperCase()} - ${says.replaceAll(/[|\n]/g, ' ')}${data}\n`;
}

/** Returns a summary line with the worst state and all performance data, followed by one line for each check. */
export function formatAllResults(results: readonly CheckResult[]): string {
  const state = findWorstState(results.map((result) => result.state));
  const bad = results.filter((result) => result.state !== 'ok').map(({ name }) => name);
  const says = bad.length === 0 ? `${results.length} services are OK` : `not OK: ${bad.join(', ')}`;
  const figures = results.flatMap((result) =>
    result.figures.map((text) => `${result.name}_${text.replace(/^'/, '')}`.replace(/^([^=]*)'=/, '$1=')),
  );
  const lines = results.map((result) => formatCheckResult({ ...result, figures: [] }));
  return formatCheckResult({ name: 'cfha', state, says, figures }) + lines.join('');
}
