// The three regions that are compared: with our agent, with pgsql, and with an agent that returns at once. All else is equal.
import { listCorosyncTimeouts } from '../../../../bootstrap/inventory/corosync-timeouts.ts';
import { reloadLinkTimeoutsArgv } from '../../../../lib/pacemaker/corosync/links.ts';
import { totemUpdateArgv } from '../../../../lib/pacemaker/pcs.ts';
import { mendShellfuncs } from '../../../harness/migration/by-hand.ts';
import type { Seen } from '../../../harness/region/seen.ts';
import { begin, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { waitUntil } from '../../../harness/waiting.ts';

export const subjects = ['ours', 'pgsql', 'floor'] as const;
export type Subject = (typeof subjects)[number];

const agents = { pgsql: ['heartbeat', 'pgsql'], floor: ['pacemaker', 'Stateful'] } as const;

/** Another agent keeps the operations, the notifications and the constraints. Each ignores the parameters that it does not have. */
async function replaceAgent(stage: Stage, [provider, type]: readonly [string, string]): Promise<void> {
  const [first] = stage.nodes;
  await shell(stage, first, 'pcs resource disable postgresql-clone --wait=90');
  for (const node of stage.nodes)
    await shell(stage, node, `systemctl disable --now cfha-watcher; rm -f ~postgres/tmp/PGSQL.lock; ${mendShellfuncs}`);
  const edit = `s/provider="custom"/provider="${provider}"/; s/type="cfpgsql"/type="${type}"/`;
  const replace = `cibadmin --query --scope resources | sed '${edit}' | cibadmin --replace --scope resources --xml-pipe`;
  await shell(stage, first, `${replace}; pcs resource enable postgresql-clone`);
}

/** Saves the disks of each subject that the testbed does not have yet. */
export async function prepareSubjects(stage: Stage): Promise<void> {
  for (const subject of ['pgsql', 'floor'] as const) {
    if (stage.testbed.status().saves.includes(subject)) continue;
    await begin(stage, 'bootstrapped');
    await replaceAgent(stage, agents[subject]);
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
    const hasRoles = seen?.promoted.length === 1 && seen.text.includes('Unpromoted: [');
    return hasRoles && /IPaddr2\):\s+Started/.test(seen.text) ? seen : undefined;
  };
  return waitUntil('Stateful has both roles', look, 120);
}

/** Gives a running cluster the timeouts that bootstrap sets for `failover: fast`. */
export async function useFastTimeouts(stage: Stage): Promise<void> {
  const { token, consensus } = listCorosyncTimeouts({ nodes: stage.nodes, cluster: { failover: 'fast' } });
  await stage.must(stage.nodes[0], totemUpdateArgv({ token: String(token), consensus: String(consensus) }));
  await stage.must(stage.nodes[0], reloadLinkTimeoutsArgv);
  const pingTimeout = 'corosync-cmapctl -g runtime.config.totem.interface.0.knet_ping_timeout';
  await shell(stage, stage.nodes[1], `${pingTimeout} | grep -q ' = ${token / 2}$'`);
}
