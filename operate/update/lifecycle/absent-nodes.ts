// Lets a part of a region start without the other nodes, which the administrator has confirmed to be off.
import { executablePath } from '../../../region/inventory/paths.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { findNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { probeHost } from '../../roles/confirm-off/signs-of-life.ts';
import { awaitsFencing } from '../../../status/judge/fencing/failed-fencing.ts';
import { listNodes, runOn, waitForState } from '../region.ts';
import { failIf, type ReachedRegion, type Step } from './plan.ts';
import { describeSilence, surveyRegion } from './survey.ts';

export type Confirmation = { readonly confirmOff: readonly string[]; readonly ignoreDevice: boolean };

/** Returns no step if the cluster does not wait for a node. Throws if one is unconfirmed, or shows a sign of life. */
export async function planWithoutAbsentNodes(
  region: ReachedRegion,
  view: View,
  confirmation: Confirmation,
): Promise<readonly Step[]> {
  const absent = [...region.silent.keys()];
  for (const node of confirmation.confirmOff) {
    failIf(!listNodes(region).includes(node), `--confirm-off ${node}: the nodes are ${listNodes(region).join(', ')}`);
    failIf(!absent.includes(node), `${node} is not off: it answers over ssh`);
  }
  failIf(
    absent.some((node) => findNode(view, node)?.online === true),
    `${describeSilence(region)}, but the cluster still has it as a member`,
  );
  if (absent.length === 0 || (view.quorate && !view.nodes.some(awaitsFencing))) return [];
  await expectConfirmedOff(region, confirmation);
  failIf(
    view.watchdogFencing === true && !view.quorate && region.present.length <= absent.length,
    'fencing by watchdogs is safe only with a real quorum. Start more nodes, or the quorum device',
  );
  const says = `continue without ${absent.join(', ')}: look for signs of life, tell Pacemaker, and grant the quorum`;
  return [{ says, run: () => continueWithout(region, confirmation) }];
}

async function expectConfirmedOff(region: ReachedRegion, { confirmOff }: Confirmation): Promise<void> {
  const absent = region.spec.nodes.filter(({ name }) => region.silent.has(name));
  failIf(
    absent.some(({ name }) => !confirmOff.includes(name)),
    `${describeSilence(region)}. Power all nodes on, and run this command again. Only if you have made sure that the missing ones are off, add ${absent.map(({ name }) => `--confirm-off ${name}`).join(' ')}`,
  );
  for (const { name, address } of absent) {
    const signs = await probeHost(address, [region.spec.postgres.port], createSpawnExec());
    failIf(signs.length > 0, `${name} is not off: ${signs.join('; ')}`);
  }
}

/**
 * The confirmation precedes the quorum, because with quorum Pacemaker would fence the absent nodes, which powers them
 * on.
 */
async function continueWithout(region: ReachedRegion, { ignoreDevice }: Confirmation): Promise<void> {
  const { on, cib, view } = await surveyRegion(region);
  const options = ['--without-quorum', '--yes', ...(ignoreDevice ? ['--ignore-device'] : [])];
  for (const node of region.silent.keys()) await runOn(region, on, [executablePath, 'confirm-off', node, ...options]);
  if (view.quorate) return;
  // An absent node may have a later version of the CIB, which would replace this one when that node returns.
  const epoch = Number(cib.attributes['admin_epoch']) + 1;
  await runOn(region, on, ['cibadmin', '--modify', `--xml-text=<cib admin_epoch="${epoch}"/>`]);
  await runOn(region, on, ['corosync-cmapctl', '-s', 'quorum.cancel_wait_for_all', 'u8', '1']);
  // Corosync raises the expected votes again when a node joins. votequorum(5)
  if (view.nodes.length > 2 || region.spec.quorum !== undefined)
    await runOn(region, on, ['corosync-quorumtool', '-e', String(region.present.length)]);
  await waitForState(region, 'the cluster has quorum', async () => (await surveyRegion(region)).view.quorate);
}
