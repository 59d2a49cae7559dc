// cfha update for a pair. The record, the lock, the question and the progress are those of a region's update.
import type { ChangeTerminal } from '../../../lib/command/change.ts';
import { connectHosts, selectConnectionMode } from '../../../lib/host/connections.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatLastOutputLines } from '../../../lib/jobs/programs.ts';
import {
  performProcedure,
  proposeSteps,
  refusesOwnReboot,
  type ProcedureOptions,
  type ProposeProcedure,
} from '../../../operate/update/command.ts';
import { hasRegion } from '../../config/site-hosts.ts';
import { listPairServers, type DescribedPair } from '../described-pair.ts';
import { fetchInstalledConfig } from '../installed-config.ts';
import { planPairUpdate } from './plan.ts';

export function updatePair(pair: DescribedPair, options: ProcedureOptions, terminal: ChangeTerminal): Promise<number> {
  if (hasRegion(pair))
    throw new OperationalError('a site of this pair is a region, and cfha update serves only pairs of two servers');
  const nodes = listPairServers(pair).map(({ host: name, address }) => ({ name, address }));
  const addresses = pair.witnesses?.hosts ?? [];
  const all = [...nodes, ...addresses.map((address) => ({ name: address, address }))];
  if (refusesOwnReboot(all, options, terminal)) return Promise.resolve(2);
  const hosts = connectHosts({ nodes: all, ssh: pair.ssh }, '/', selectConnectionMode(options.plan));
  const propose: ProposeProcedure = async (connected, { startMs, fail }) => {
    const config = await fetchInstalledConfig(pair, hosts);
    const spared = options.back === true ? [] : await listClusterNodes(hosts, addresses);
    const witnesses = addresses.filter((address) => !spared.includes(address));
    const request = { ...options, version: pair.keys?.postgres.version };
    const plan = await planPairUpdate({ ...connected, config, witnesses }, request, startMs);
    const notes = spared.map((address) => `The witness ${address} is left out: it is a node of a region.`);
    return proposeSteps(connected, { ...plan, losses: [...plan.losses, ...notes] }, fail);
  };
  return performProcedure({ spec: { region: pair.name, nodes }, hosts, propose }, options, terminal);
}

/** Only the update of its own region may reboot a node. */
async function listClusterNodes({ run }: Hosts, witnesses: readonly string[]): Promise<readonly string[]> {
  const look = async (witness: string): Promise<readonly string[]> => {
    const result = await run(witness, { argv: ['systemctl', 'is-active', 'pacemaker'], timeoutMs: 660_000 });
    if (result.stdout === '')
      throw new OperationalError(`the witness ${witness}: ${result.failure ?? formatLastOutputLines(result)}`);
    return result.code === 0 ? [witness] : [];
  };
  return (await Promise.all(witnesses.map(look))).flat();
}
