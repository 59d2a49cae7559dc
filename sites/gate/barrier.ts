// Raises and lifts the barrier, which keeps PostgreSQL's answers from clients even if the gate's table is flushed.
import { exists } from '../../lib/host/files/disk.ts';
import {
  buildBlockingRule,
  changeRuleArgv,
  listRulesArgv,
  listWantedRules,
  parseBarrierRules,
  type AddressFamily,
  type BarrierRules,
  type RoutingRule,
} from '../../lib/host/network/routing-rules.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import type { Site } from '../config/site.ts';
import { calculateLeaseMs } from '../lease/majority.ts';
import { expectProgramOutput, runProgram } from '../site/programs.ts';
import { buildGateRules, resetClientConnections } from './clients.ts';
import { readOpenUntilMs } from './deadline.ts';
import { explainEndOfLease } from './permit.ts';

const ipTimeoutSeconds = 5;

export const listAddressFamilies = (): readonly AddressFamily[] =>
  exists('/proc/net/if_inet6') ? ['-4', '-6'] : ['-4'];

export const buildBarrierRules = (site: Pick<Site, 'spec' | 'site' | 'user'>): BarrierRules => ({
  ...buildGateRules(site),
  uid: site.user.uid,
});

async function readRules(exec: Exec, family: AddressFamily): Promise<readonly RoutingRule[]> {
  return parseBarrierRules(await runProgram({ exec }, listRulesArgv(family), ipTimeoutSeconds));
}

async function setRules(exec: Exec, family: AddressFamily, wanted: readonly RoutingRule[]): Promise<void> {
  const change = async (verb: 'add' | 'del', rule: RoutingRule): Promise<void> => {
    const argv = changeRuleArgv(family, verb, rule);
    const result = await exec({ argv, timeoutMs: ipTimeoutSeconds * 1000 });
    // Another process of cfha may have made the same change.
    if (result.code !== 0 && (await readRules(exec, family)).includes(rule) !== (verb === 'add'))
      expectProgramOutput(argv, result);
  };
  const present = await readRules(exec, family);
  for (const rule of wanted.filter((one) => !present.includes(one))) await change('add', rule);
  for (const rule of present.filter((one) => !wanted.includes(one))) await change('del', rule);
}

async function setBarrier(site: Site, isRaised: boolean): Promise<void> {
  const rules = buildBarrierRules(site);
  await Promise.all(
    listAddressFamilies().map((family) => setRules(site.exec, family, listWantedRules(rules, family, isRaised))),
  );
}

export async function isBarrierRaised(site: Site): Promise<boolean> {
  return (await readRules(site.exec, '-4')).includes(buildBlockingRule(buildBarrierRules(site)));
}

/** Raises the barrier, and resets the clients' connections. */
export async function raiseBarrier(site: Site): Promise<void> {
  const isNew = !(await isBarrierRaised(site));
  // The barrier would discard the resets too, so they go first, within a third of the lease's margin.
  if (isNew) await resetClientConnections(site, Math.floor(calculateLeaseMs(site.spec.failover) / 12));
  await setBarrier(site, true);
  if (isNew && readOpenUntilMs() > 0)
    site.log(['WARNING', `The gate is closed: the lease has ended, because ${explainEndOfLease()}`]);
}

/**
 * Only the guard may call this. Any other process could be held up before the call, until after the end of its lease.
 */
export const liftBarrier = (site: Site): Promise<void> => setBarrier(site, false);

export async function removeBarrier(exec: Exec): Promise<void> {
  for (const family of listAddressFamilies()) await setRules(exec, family, []);
}
