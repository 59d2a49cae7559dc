// Plays a provoked state: status, check, diagnose and the alerts of a real Prometheus must all report it, and nothing
// afterwards.
import { alerts } from '../../../status/serve/metrics/alerts.ts';
import type { StatusObject } from '../../../status/report/status-object.ts';
import {
  monitoredCase,
  startPrometheus,
  untilGreen,
  untilStatus,
  type Monitored,
} from '../../harness/region/kinds/monitored.ts';
import { expect, untilFits } from '../../harness/waiting.ts';
import { states, type ProvokedState } from './states.ts';
import { limitTime } from '../../harness/suite/time-limits.ts';

type Evaluate = Awaited<ReturnType<typeof startPrometheus>>;

const hasCode = (status: StatusObject, code: string): boolean =>
  status.not_writable === code || [...status.problems, ...status.warnings].some((one) => one.code === code);

async function expectCommands(
  region: Monitored,
  { status: [exit, code], check, diagnosis = code, on }: ProvokedState,
): Promise<void> {
  if (check === undefined) return;
  const node = region[on ?? 'primary'];
  const expectOutput = (host: string, argv: readonly string[], [wanted, text]: readonly [number, string]) =>
    untilFits(
      argv.join(' '),
      () => region.on(host, argv),
      (found) => found.code === wanted && found.stdout.includes(text),
    );
  await expectOutput(node, ['cfha', 'status', '--json'], [exit, `"${code}"`]);
  await untilFits(
    'the status on the other node is not green',
    () => region.on(region.otherThan(node), ['cfha', 'status']),
    (found) => found.code !== 0,
  );
  await expectOutput(node, ['cfha', 'check', check[0]], [check[1], '']);
  await expectOutput('admin', [region.cfha, 'diagnose', region.region.path, '--json'], [1, `"${diagnosis}"`]);
}

/**
 * Returns by how many seconds the alert fired later than its duration. An alert for planned work waits an hour, and
 * only has to be pending.
 */
async function measureAlert(name: string, evaluate: Evaluate, { say }: Monitored): Promise<number> {
  const began = performance.now();
  const { seconds = NaN } = alerts[name] ?? {};
  const state = seconds > 60 ? 'pending' : 'firing';
  await untilFits(
    `${name} is ${state}`,
    () => evaluate('ALERTS'),
    (all) => all.some((one) => one['alertname'] === name && one['alertstate'] === state),
  );
  const took = (performance.now() - began) / 1000;
  say(`     ${name} (for ${seconds} s): ${state} after ${took.toFixed(0)} s`);
  return took - seconds;
}

async function playState(region: Monitored, state: ProvokedState): Promise<void> {
  const evaluate = await startPrometheus(region);
  const beganSeconds = Date.now() / 1000;
  for (const act of state.provoke) await act(region);
  await untilStatus(region, (status) => status.code === state.status[0] && hasCode(status, state.status[1]));
  const [, ...delays] = await Promise.all([
    expectCommands(region, state),
    ...state.alerts.map((name) => measureAlert(`Cfha${name}`, evaluate, region)),
  ]);
  for (const act of state.undo) await act(region);
  await untilGreen(region);
  await untilFits(
    'no alert remains',
    // This one stays for ten minutes after a failover, also that of an earlier case.
    () => evaluate('ALERTS{alertname!="CfhaFailover"}'),
    (all) => all.length === 0,
  );
  const failovers = await evaluate(`cfha_failover_last_timestamp_seconds > ${beganSeconds}`);
  expect(state.mayFailOver === true || failovers.length === 0, 'the region has failed over');
  expect(Math.max(...delays) <= limitTime(15), 'an alert fired more than 15 s after its duration');
}

export const stateCases = Object.entries(states).flatMap(([group, all]) =>
  all.map((state) =>
    monitoredCase(`state of the ${group}: ${state.name}`, (region) => playState(region, state), state.level),
  ),
);
