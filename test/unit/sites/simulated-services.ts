// Adds to the simulated pair what its services do beside the watch's steps: the guard extends the lease, and the watch
// repairs the server.
import { findOtherSite, type SiteName } from '../../../sites/config/site-name.ts';
import { calculateExtensionPauseMs, isExtensionDue } from '../../../sites/gate/extension.ts';
import { permitMs } from '../../../sites/gate/permit.ts';
import type { Facts, Step } from '../../../sites/rules/facts.ts';
import { concludeFromEvidence, noEvidence, updateEvidence, type Evidence } from '../../../sites/rules/loss/bound.ts';
import { planRejoin } from '../../../sites/rules/role-change.ts';
import { hasOtherPrimaryNoLease } from '../../../sites/rules/serving/other-site.ts';
import { paceRepair, type RepairPace } from '../../../sites/rules/serving/repair.ts';
import { between, chance } from '../../harness/random.ts';
import { hungStorage } from './pretend-sites.ts';
import { leaseMs, type Node, type Site } from './simulated-terms.ts';
import { World } from './simulated-world.ts';

type Process<T = void> = Generator<number, T, void>;
type Memory = {
  permit?: { epoch: number; untilMs: number } | undefined;
  pace: RepairPace;
  evidence: Evidence;
  lookedMs: number;
};

const noMemory: Memory = { pace: {}, evidence: noEvidence, lookedMs: 0 };

export class ServedWorld extends World {
  protected rejoins = chance(this.random, 0.5);
  /** The sites that reach no other voter, although their servers answer each other. */
  protected readonly voteless = new Set<Node>();
  protected readonly stalledAt = new Map<SiteName, number>();
  protected readonly crashed = new Set<SiteName>();
  private readonly memory = { first: { ...noMemory }, second: { ...noMemory } };

  protected override watch(site: Site): void {
    this.go(site, this.guard(site));
    super.watch(site);
  }

  private *guard(site: Site): Process {
    const memory = (this.memory[site.name] = { ...noMemory });
    for (;;) {
      yield calculateExtensionPauseMs(leaseMs);
      const { epoch = 0, untilMs = 0 } = memory.permit ?? {};
      if (this.used.extends && untilMs > this.now && isExtensionDue(site.openUntil - this.now, leaseMs))
        this.go(site, this.extend(site, epoch));
    }
  }

  private *extend(site: Site, epoch: number): Process {
    const untilMs = yield* this.renew(epoch, site);
    if (!this.calm && chance(this.random, 0.1)) yield between(this.random, 100, 3000);
    const forMs = untilMs - this.clock(site.name);
    if (site.openUntil > this.now && forMs > 0) this.open(site, forMs);
  }

  protected override send(...[site, meant, message]: Parameters<World['send']>): void {
    if (meant === site.name || !this.voteless.has(site.name)) super.send(site, meant, message);
  }

  protected override *look(site: Site): Process<Facts> {
    const seen = yield* super.look(site);
    const memory = this.memory[site.name];
    const stalledMs = this.now - (this.stalledAt.get(site.name) ?? Infinity);
    if (site.server !== 'stopped') this.crashed.delete(site.name);
    const facts: Facts = {
      ...seen,
      rejoins: this.rejoins,
      hasCrashed: this.crashed.has(site.name),
      storage: stalledMs < 0 ? undefined : { ...hungStorage, seconds: stalledMs / 1000, limitSeconds: 15 },
      isOtherShut: hasOtherPrimaryNoLease(seen),
    };
    const times = { elapsedMs: this.now - memory.lookedMs, lookMs: 0, leaseMs };
    memory.evidence = updateEvidence(memory.evidence, { facts, ownEnd: 0n, message: undefined, ...times });
    memory.lookedMs = this.now;
    return { ...facts, ...concludeFromEvidence(memory.evidence, leaseMs), loss: seen.loss };
  }

  protected override stepsOf(facts: Facts, counted: boolean): readonly Step[] {
    const steps = super.stepsOf(facts, counted);
    const [site, memory] = [this.sites[facts.site], this.memory[facts.site]];
    const renewal = steps.find((step) => step.do === 'renew lease');
    memory.permit = renewal && { epoch: renewal.epoch, untilMs: this.now + permitMs };
    const { due } = (memory.pace = paceRepair(memory.pace, facts, this.now));
    if (due === 'restart') site.server = site.asStandby ? 'standby' : 'primary';
    if (due === 'rejoin') this.rejoinByItself(site, facts);
    return steps;
  }

  private rejoinByItself(site: Site, facts: Facts): void {
    this.expectNotHolder(site);
    this.rejoin(site, facts);
  }

  protected killServer(site: Site): void {
    if (!site.on || site.server === 'stopped') return;
    site.server = 'stopped';
    this.crashed.add(site.name);
  }

  protected rejoin(site: Site, facts: Facts): void {
    if (!('refused' in planRejoin(facts, { clone: false }))) this.follow(site);
  }

  protected follow(site: Site): void {
    this.tally.rejoins += 1;
    site.openUntil = 0;
    site.server = 'standby';
    site.asStandby = true;
    site.timeline = this.sites[findOtherSite(site.name)].timeline;
  }
}
