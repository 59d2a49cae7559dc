// Changes node_list and clone-max without a restart of PostgreSQL, on a node. Pacemaker restarts an instance whose last
// start or probe had other parameters. So, in a pause of some seconds, each instance is probed again with the new list.
// docs/decisions/0050
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { describeFailedRun, runChecked } from '../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { endPauseArgv, formatCibTime, pauseArgv } from '../../lib/pacemaker/cib/pause.ts';

export const pauseOwner = 'cfha bootstrap';

const requestSchema = z.object({
  resource: z.string(),
  clone: z.string(),
  list: z.array(z.string()),
  /** In the order of their probes. */
  probed: z.array(z.string()),
});
type Relisting = z.infer<typeof requestSchema>;

/** clone-max changes last, so a value that differs from the length of node_list shows that probes may be missing. */
export const relistCall = defineNodeCall({
  name: 'relist-nodes',
  request: requestSchema,
  answer: z.void(),
  run: async (request, { exec }) => {
    await expectNoMaintenance(exec);
    try {
      await relist(request, exec);
    } finally {
      await runChecked(exec, endPauseArgv);
    }
  },
});

const noMatchCode = 105;

/** Returns the matching parts of the CIB; undefined if there are none. */
async function query(exec: Exec, xpath: string): Promise<string | undefined> {
  const { code, stdout } = await exec({ argv: ['cibadmin', '--query', `--xpath=${xpath}`] });
  if (code !== 0 && code !== noMatchCode) throw new OperationalError('Pacemaker does not answer');
  return code === 0 ? stdout : undefined;
}

const has = async (exec: Exec, xpath: string): Promise<boolean> => (await query(exec, xpath)) !== undefined;

/** An option without a rule would override the pause, even with the value false. */
async function expectNoMaintenance(exec: Exec): Promise<void> {
  const option = '//cluster_property_set[not(rule)]/nvpair[@name="maintenance-mode"]';
  const isOn = `${option}[contains(' true on yes y 1 ', concat(' ', @value, ' '))]`;
  const foreign = `//cluster_property_set[nvpair[@name="cfha-pause-by"][@value!="${pauseOwner}"]]//date_expression`;
  const now = formatCibTime(timeOfDayMs()).replaceAll(/\D/g, '');
  if (await has(exec, `${isOn} | ${foreign}[translate(@end, '-: Z', '') > ${now}]`))
    throw new OperationalError('the cluster is in maintenance mode: end it first (cfha resume)');
  if (await has(exec, option)) await runChecked(exec, ['cibadmin', '--delete-all', '--force', `--xpath=${option}`]);
}

/** Waits until nothing in the CIB matches. */
type AwaitNone = (seconds: number, what: string, xpath: string) => Promise<void>;

/** Each wait starts or renews the pause. If this node dies, the pause ends within a minute. */
function waitInPause(exec: Exec): AwaitNone {
  const pause = { since: timeOfDayMs(), by: pauseOwner, why: 'the list of nodes changes' };
  let renewedMs = -Infinity;
  return async (seconds, what, xpath) => {
    for (const limitMs = monotonicMs() + seconds * 1000; ; await sleep(300)) {
      if (monotonicMs() >= renewedMs + 15_000) {
        renewedMs = monotonicMs();
        await runChecked(exec, pauseArgv({ ...pause, until: timeOfDayMs() + 60_000 }));
      }
      if (!(await has(exec, xpath))) return;
      if (monotonicMs() >= limitMs) throw new OperationalError(`waited ${seconds} s for ${what}`);
    }
  };
}

const online = '//node_state[@join="member"][@in_ccm!="false"][@in_ccm!="0"]';

/** The history keeps a monitor that a stop or a change of the role has ended. */
const running = `@interval!='0' and not(contains(@id, '_last_failure_')) and not(../*[@interval='0']/@call-id > @call-id)`;

async function relist({ resource, clone, list, probed }: Relisting, exec: Exec): Promise<void> {
  const awaitNone = waitInPause(exec);
  const operations = `lrm//lrm_resource[@id='${resource}']/lrm_rsc_op`;
  const set = (name: string, value: string, ...options: readonly string[]) =>
    runChecked(exec, ['crm_resource', ...options, `--set-parameter=${name}`, `--parameter-value=${value}`]);
  await awaitNone(
    90,
    'the monitors to end',
    `${online}/${operations}[(@interval='0' and @op-status='-1') or (${running})]`,
  );
  await set('node_list', list.join(' '), `--resource=${resource}`);
  for (const node of probed) {
    const state = `${online}[@uname='${node}']`;
    if (!(await has(exec, state))) continue;
    const calls = (await query(exec, `${state}/${operations}`))?.match(/(?<= call-id=")\d+/g) ?? [];
    const probe = `${operations}[@call-id > ${Math.max(0, ...calls.map(Number))}][@op-status!='-1']`;
    const refresh = await exec({ argv: ['crm_resource', '--refresh', `--resource=${resource}`, `--node=${node}`] });
    if (refresh.code !== 0 && (await has(exec, state)))
      throw new OperationalError(describeFailedRun(['crm_resource'], refresh));
    await awaitNone(300, `the probe on ${node}`, `${state}[not(${probe})]`);
  }
  await set('clone-max', String(list.length), `--resource=${clone}`, '--meta', '--force');
}
