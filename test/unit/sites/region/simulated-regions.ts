// The histories of a simulated pair with regions: Pacemaker, the faults, and an administrator who follows the advice of
// `cfha status`.
import { findOtherSite, siteNames, type SiteName } from '../../../../sites/config/site-name.ts';
import { calculateNextEpoch } from '../../../../sites/lease/majority.ts';
import { buildRestartedVoter } from '../../../../sites/lease/voter.ts';
import type { Facts } from '../../../../sites/rules/facts.ts';
import type { SiteView } from '../../../../sites/status/judge/site-view.ts';
import { findSwitchoverObstacle, planRejoin } from '../../../../sites/rules/role-change.ts';
import { planEpochAcquisition } from '../../../../sites/rules/steps/shared.ts';
import { between, chance, pick } from '../../../harness/random.ts';
import { permitsFailover, readAdvice, reportFacts } from '../simulated-administrator.ts';
import {
  RegionWorld,
  rules,
  type Cluster,
  type Host,
  type Machine,
  type Process,
  type Rules,
} from './simulated-hosts.ts';
import { noLoss } from '../../../../sites/rules/loss/bound.ts';

const faultsMs = 70_000;
const endMs = 120_000;
const eternal = { boot: 0 };

export type RegionEnd = Readonly<{ violation: string | undefined; served: boolean; tally: RegionWorld['tally'] }>;

/**
 * Plays one history. `local`: the only faults are failovers within the first site, and then the second site must never
 * be promoted.
 */
export function playRegions(
  seed: number,
  { used = rules, local = false }: { used?: Rules; local?: boolean } = {},
): RegionEnd {
  const world = new RegionHistory(seed, used);
  world.begin(local);
  world.run(endMs);
  const moved =
    local && world.tally.sitePromotions > 0 ? 'a failover within a region has promoted the other site' : undefined;
  return { violation: world.violation ?? moved, served: world.isServing(), tally: world.tally };
}

type Command = 'rejoin' | 'switchover' | 'failover' | 'start';

export class RegionHistory extends RegionWorld {
  begin(local: boolean): void {
    for (const site of siteNames) this.go(eternal, this.runPacemaker(site));
    if (local) this.loss = 0;
    for (let at = 5000; at < faultsMs; at += between(this.random, 200, 9000))
      this.after(at, () => (local ? this.failOverLocally() : this.startFault()));
    if (local) return;
    this.after(faultsMs, () => (this.loss = 0));
    this.go(eternal, this.administer());
  }

  private *runPacemaker(site: SiteName): Process {
    const cluster = this.clusters[site];
    for (const nodes = this.hosts[site]; ;) {
      yield between(this.random, 100, 2000);
      if (cluster !== undefined) this.reconcile(cluster, nodes);
      for (const node of nodes) this.stream(node);
    }
  }

  private reconcile(cluster: Cluster, nodes: readonly Host[]): void {
    const mayPromote = cluster.ticket && !cluster.stopped;
    const [candidate] = nodes.filter(({ server }) => server === 'standby').toSorted((a, b) => b.timeline - a.timeline);
    if (cluster.promoted?.server !== 'primary' || !mayPromote) cluster.promoted = undefined;
    const role = { server: cluster.stopped ? 'stopped' : 'standby', asStandby: true };
    for (const node of nodes.filter((one) => one.on && one !== cluster.promoted)) Object.assign(node, role);
    if (mayPromote) this.fillVacancy(cluster, candidate);
  }

  private fillVacancy(cluster: Cluster, candidate: Host | undefined): void {
    if (cluster.promoted !== undefined || candidate === undefined) return;
    this.tally.localPromotions += 1;
    cluster.promoted = candidate;
    this.promote(candidate);
  }

  /** A standby moves to the timeline of its upstream. */
  private stream(host: Host): void {
    const upstream = this.hosts[this.follows(host) ? findOtherSite(host.site) : host.site];
    const primary = upstream.find(({ server }) => server === 'primary');
    if (host.server === 'standby' && primary !== undefined && this.reaches(host, primary))
      host.timeline = Math.max(host.timeline, primary.timeline);
  }

  private failOverLocally(): void {
    const primary = this.clusters.first?.promoted;
    if (primary !== undefined && this.hosts.first.every(({ server }) => server !== 'stopped'))
      this.crash([primary], 9000);
  }

  /** No fault starts before the installation is complete: the first site has its first epoch. */
  private startFault(): void {
    if (this.hosts.first.every(({ state }) => state.epoch === 0)) return;
    const ms = Math.min(faultsMs - this.now, between(this.random, 200, 20_000));
    const site = this.hosts[pick(this.random, siteNames)];
    const host = pick(this.random, this.allHosts);
    const machines: readonly Machine[] = [...this.allHosts, ...this.witnesses];
    const some = () => machines.filter(() => chance(this.random, 0.4));
    const faults: readonly (() => void)[] = [
      () => this.crash([host], ms),
      () => this.crash(site, ms),
      () => this.crash([pick(this.random, this.witnesses)], ms),
      () => this.during(ms, this.cuts, [some(), some()]),
      () => this.during(ms, this.cuts, [some(), some()]),
      () => this.during(ms, this.cuts, [site, machines.filter((one) => !site.includes(one as Host))]),
      () => this.during(ms, this.cuts, [this.hosts.first, this.hosts.second]),
      () => this.during(ms, this.deceived, host),
      () => this.change(ms, (on) => (this.lies.lying = on)),
      () => this.change(ms, (on) => (this.loss = on ? 0.4 : Math.min(this.loss, 0.02))),
      () => this.go(host, this.runCommand(pick(this.random, ['switchover', 'switchover', 'failover', 'rejoin']), host)),
      () => host.server === 'standby' && this.promote(host),
    ];
    pick(this.random, faults)();
  }

  private change(ms: number, set: (on: boolean) => void): void {
    set(true);
    this.after(ms, () => set(false));
  }

  private during<T>(ms: number, set: Set<T>, member: T): void {
    this.change(ms, (on) => (on ? set.add(member) : set.delete(member)));
  }

  private crash(machines: readonly (Machine | Host)[], ms: number): void {
    for (const machine of machines.filter(({ on }) => on)) {
      Object.assign(machine, { on: false, boot: machine.boot + 1, openUntil: 0, isLocked: false, server: 'stopped' });
      this.after(ms, () => this.powerOn(machine));
    }
    // The ticket is a part of the CIB's status, which only running nodes have.
    for (const site of siteNames)
      if (this.hosts[site].every(({ on }) => !on)) Object.assign(this.clusters[site] ?? {}, { ticket: false });
  }

  private powerOn(machine: Machine | Host): void {
    machine.on = true;
    machine.voter = buildRestartedVoter(machine.voter.record, this.now * machine.rate);
    if (!('site' in machine)) return;
    if (this.clusters[machine.site] === undefined) machine.server = machine.asStandby ? 'standby' : 'primary';
    this.go(machine, this.watch(machine));
  }

  /** During the faults the administrator is slow, so that the rules meet their consequences. */
  private *administer(): Process {
    for (;;) {
      yield this.now < faultsMs ? between(this.random, 1000, 15_000) : 1000;
      const views: SiteView[] = [];
      for (const host of this.allHosts.filter(({ on }) => on)) views.push(reportFacts(yield* this.look(host)));
      const advice = readAdvice(views);
      const host = advice && this.allHosts.find(({ name }) => name.startsWith(advice.host));
      if (advice !== undefined && host !== undefined) yield* this.runAndWait(advice.command, host);
    }
  }

  private *runAndWait(command: Command, host: Host): Process {
    const { boot } = host;
    const run = { hasEnded: !host.on };
    const work = this.runCommand(command, host);
    this.go(
      host,
      (function* (): Process {
        yield* work;
        run.hasEnded = true;
      })(),
    );
    while (!run.hasEnded && host.boot === boot) yield 100;
  }

  private *withLock(host: Host, work: (facts: Facts) => Process): Process {
    while (host.isLocked) yield 20;
    host.isLocked = true;
    yield* work(yield* this.look(host));
    host.isLocked = false;
  }

  private *runCommand(command: Command, host: Host): Process {
    if (host.on) yield* this.withLock(host, (facts) => this[command](host, facts));
  }

  private *start(host: Host): Process {
    yield* this.takeSteps([{ do: 'start server' }], host);
  }

  private *rejoin(host: Host, facts: Facts): Process {
    const nodes = this.hosts[host.site];
    if ('refused' in planRejoin(facts, { clone: false }) || nodes.some(({ on }) => !on)) return;
    this.tally.rejoins += 1;
    yield* this.takeSteps([{ do: 'close gate', because: 'a change of roles' }, { do: 'stop server' }], host);
    Object.assign(this.clusters[host.site] ?? {}, { following: true });
    for (const node of nodes)
      Object.assign(node, { asStandby: true, timeline: facts.other.answers ? facts.other.timeline : 0 });
    yield* this.start(host);
  }

  private *failover(host: Host, facts: Facts): Process {
    if (permitsFailover(facts)) yield* this.takeOver(host);
  }

  private *switchover(host: Host, facts: Facts): Process {
    const primary = this.hosts[findOtherSite(host.site)].find(({ server }) => server === 'primary');
    if (findSwitchoverObstacle(facts, 0n) !== undefined || primary === undefined) return;
    if (!(yield* this.requestHandover(primary))) return;
    this.tally.switchovers += 1;
    for (let tries = 0; tries < 10; tries++) if (yield* this.takeOver(host)) return;
    this.go(primary, this.runCommand('start', primary));
  }

  /** Returns whether the primary has stopped within 15 s. */
  private *requestHandover(primary: Host): Process<boolean> {
    const run = { hasStopped: false };
    this.go(
      primary,
      this.withLock(primary, (facts) => this.handOver(primary, facts, run)),
    );
    for (
      const [end, boot] = [this.now + 15_000, primary.boot];
      !run.hasStopped && primary.boot === boot && this.now < end;
    )
      yield 100;
    return run.hasStopped;
  }

  private *handOver(host: Host, { server, state }: Facts, run: { hasStopped: boolean }): Process {
    if (server !== 'primary') return;
    yield* this.takeSteps(
      [
        { do: 'close gate', because: 'a change of roles' },
        { do: 'stop server' },
        { do: 'release lease', epoch: state.epoch },
      ],
      host,
    );
    run.hasStopped = true;
  }

  private *takeOver(host: Host): Process<boolean> {
    const epoch = calculateNextEpoch(yield* this.look(host));
    return yield* this.takeSteps([...planEpochAcquisition(epoch), { do: 'promote', loss: noLoss }], host);
  }
}
