// Times the steps that are under way. A standby that does not stream also reports whether it replays, and why it cannot
// connect.
import { monotonicMs } from '../../lib/host/clock.ts';
import { descendants } from '../../lib/pacemaker/cib/element.ts';
import { readPrimitive } from '../../lib/pacemaker/cib/sections.ts';
import { parseDurationSeconds } from '../../lib/pacemaker/cib/values.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { findLocalTarget, queryLocalTarget, runServiceScript } from '../../status/collect/server/service-access.ts';
import { createStepClock, listSteps, stepsTopic, type Step, type StepTimes } from '../../status/facts/topics/steps.ts';

/** Prints the size of the server's log, and the last error of the WAL receiver after a former size. */
const receiverErrorScript = `read -r data; read -r log; read -r from
cd "$data" 2>&- || exit 0
[ ! -r current_logfiles ] || read -r _ log <current_logfiles
[ -f "$log" ] || exit 0
stat -L -c %s "$log"
[ -z "$from" ] || tail -c "+$((from + 1))" "$log" | tail -c 65536 |
  grep -aoE 'could not (connect to the primary server|receive data from WAL stream|start WAL streaming): .*' | tail -n 1`;

async function readReplayPosition(context: MeasureContext): Promise<string | undefined> {
  const target = await findLocalTarget(context);
  if (target === undefined) return undefined;
  const [answer] = await queryLocalTarget(target, ['select pg_last_wal_replay_lsn() as lsn']);
  // A server that does not answer shows no progress.
  return answer !== undefined && 'rows' in answer ? String(answer.rows[0]?.['lsn']) : undefined;
}

/** The key of a pending operation begins with the operation's name. */
function findTimeout({ cib, view }: MeasureContext, { key }: Step): number | undefined {
  const resource = descendants(cib.resources, 'primitive')
    .map(readPrimitive)
    .find(({ id }) => id === view.resource);
  return parseDurationSeconds(resource?.operations.find(({ name }) => name === key.split(' ')[0])?.['timeout']);
}

export function createStepsMeasurer(): Measurer<StepTimes> {
  const timeSteps = createStepClock();
  let logSize = '';
  const inspectStandby = async (context: MeasureContext): Promise<Partial<Step>> => {
    const { pgdata, logfile } = readAgentParameters(context.view);
    const [size = '', error = ''] = (
      await runServiceScript(context, receiverErrorScript, [pgdata, logfile, logSize])
    ).split('\n');
    logSize = /^\d+$/.test(size) ? size : '';
    return { progress: await readReplayPosition(context), cause: error === '' ? undefined : error };
  };
  const measure = async (context: MeasureContext): Promise<StepTimes> => {
    const steps = listSteps(context.view);
    const own = steps.find(({ key }) => key === `stream ${context.node}`);
    if (own === undefined) logSize = '';
    const inspected = own && (await inspectStandby(context));
    return timeSteps(
      steps.map((step) => ({ ...step, ...(step === own ? inspected : { limit: findTimeout(context, step) }) })),
      monotonicMs(),
    );
  };
  return { topic: stepsTopic, intervalMs: 4000, limitMs: 10_000, measure };
}
