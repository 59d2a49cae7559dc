// The three regions that are compared: with our agent, with pgsql, and with an agent that returns at once. All else is equal.
import { listCorosyncTimeouts } from '../../../bootstrap/inventory/corosync-timeouts.ts';
import { totemUpdateArgv } from '../../../lib/pacemaker/pcs.ts';
import { shell } from '../../endings/words.ts';
import type { Seen } from '../../scenarios/seen.ts';
import { begin, untilHealthy, type Stage } from '../../scenarios/stage.ts';
import { waitUntil } from '../../scenarios/waiting.ts';

export const subjects = ['ours', 'pgsql', 'floor'] as const;
export type Subject = (typeof subjects)[number];

/** Pacemaker's Stateful keeps the operations, the notifications and the constraints, and ignores the parameters. */
const replaceByStateful = `pcs resource disable postgresql-clone --wait=90
cibadmin --query --scope resources | sed 's/provider="custom"/provider="pacemaker"/; s/type="cfpgsql"/type="Stateful"/' >/run/floor.xml
cibadmin --replace --scope resources --xml-file /run/floor.xml
pcs resource enable postgresql-clone`;

const conversions = { pgsql: 'cfha migrate postgresql --back --yes', floor: replaceByStateful } as const;

/** Saves the disks of each subject that the testbed does not have yet. */
export async function prepareSubjects(stage: Stage): Promise<void> {
  for (const subject of ['pgsql', 'floor'] as const) {
    if (stage.testbed.status().saves.includes(subject)) continue;
    await begin(stage, 'bootstrapped');
    for (const node of stage.nodes) await shell(stage, node, 'systemctl disable --now cfha-watcher');
    await shell(stage, stage.nodes[0], conversions[subject]);
    const [primary = ''] = (await waitUntilReady(stage, subject)).promoted;
    for (const node of [stage.otherThan(primary), primary])
      await shell(stage, primary, `pcs cluster stop ${node} --force`);
    await stage.testbed.save(subject);
  }
}

/** Boots a subject. Returns its primary, once the standby streams. */
export async function bootSubject(stage: Stage, subject: Subject): Promise<string> {
  await (subject === 'ours' ? begin(stage, 'bootstrapped') : stage.testbed.load(subject));
  return (await waitUntilReady(stage, subject)).promoted[0] ?? '';
}

function waitUntilReady(stage: Stage, subject: Subject): Promise<Seen> {
  if (subject !== 'floor') return untilHealthy(stage, 240);
  const look = async () => {
    const seen = await stage.look();
    const hasRoles = seen?.promoted.length === 1 && /Unpromoted: \[/.test(seen.text);
    return hasRoles && /IPaddr2\):\s+Started/.test(seen.text) ? seen : undefined;
  };
  return waitUntil('Stateful has both roles', look, 120);
}

/** Gives a running cluster the timeouts that bootstrap sets for `failover: fast`. */
export async function useFastTimeouts(stage: Stage): Promise<void> {
  const { token, consensus } = listCorosyncTimeouts({ nodes: stage.nodes, cluster: { failover: 'fast' } });
  await stage.must(stage.nodes[0], totemUpdateArgv({ token: String(token), consensus: String(consensus) }));
  await shell(stage, stage.nodes[1], `corosync-cmapctl -g runtime.config.totem.token | grep -q ' = ${token}$'`);
}
