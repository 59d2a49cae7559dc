// The faults of a simulated pair, and the administrator who restores its sites. After the faults, only the advice of
// `cfha status` is followed.
import { findOtherSite, siteNames, type SiteName } from '../../../sites/config/site-name.ts';
import { isRenewalBlocked } from '../../../sites/lease/majority.ts';
import { emptyVoterRecord } from '../../../sites/lease/voter.ts';
import type { Facts } from '../../../sites/rules/facts.ts';
import { findFailoverObstacle } from '../../../sites/rules/role-change.ts';
import { between, chance, pick } from '../../harness/random.ts';
import { AdvisedWorld } from './simulated-administrator.ts';
import type { Heard } from './simulated-lies.ts';
import { voterNames, rules, witnessNames, type End, type Node, type Rules, type Site } from './simulated-terms.ts';

export function play(seed: number, seconds: number, used: Rules = rules): End {
  const world = new History(seed, used);
  world.faults(seconds * 0.8);
  world.run(seconds * 1000);
  return { violation: world.violation, served: world.isServing(), tally: world.tally };
}

export class History extends AdvisedWorld {
  /** Until then faults begin; each ends after a while. */
  faults(seconds: number): void {
    for (let at = 5000; at < seconds * 1000; at += between(this.random, 200, 9000))
      this.at(at, () => this.fault(at, seconds * 1000));
    this.at(seconds * 1000, () => {
      this.loss = 0;
      this.calm = true;
      this.cut.clear();
      this.deaf.clear();
      this.lies.end();
      this.recover();
    });
    for (let at = 2000; at < seconds * 1000; at += 1000) this.at(at, () => this.restoreSites());
  }

  /** What happens when the faults are over. */
  protected recover(): void {
    for (const name of siteNames) this.powerOn(this.sites[name]);
    this.go(this.sites.first, this.followAdvice());
  }

  private fault(at: number, end: number): void {
    const until = Math.min(end, at + between(this.random, 200, 20_000));
    const kinds: readonly (() => void)[] = [
      () => this.cutOff(until),
      () => this.cutOff(until),
      () => this.cutOff(until),
      () => this.isolate(pick(this.random, siteNames), until),
      () => this.crash(pick(this.random, siteNames), until),
      () => this.restartKeeper(pick(this.random, voterNames), until),
      () => voterNames.forEach((name) => this.restartKeeper(name, at + between(this.random, 50, 400))),
      () => this.hang(pick(this.random, siteNames), until),
      () => this.switchover(),
      () => this.lossy(until),
      () => this.during(until, this.lies.deceived, pick(this.random, siteNames)),
      () => this.promoteByHand(),
      () => this.lieAsWitness(until),
      () => this.lieAsWitness(until),
      () => this.lead(until),
      () => this.replay(until),
      () => this.split(until),
      () => this.restartVotersDuringCut(until),
      () => this.during(Math.min(end, until + 10_000), this.voteless, pick(this.random, siteNames)),
      () => this.killServer(this.sites[pick(this.random, siteNames)]),
    ];
    pick(this.random, kinds)();
  }

  private during(until: number, set: Set<Node>, node: Node): void {
    set.add(node);
    this.at(until, () => set.delete(node));
  }

  /** pg_promote() on the standby: no voter is asked. */
  private promoteByHand(): void {
    const site = siteNames
      .map((name) => this.sites[name])
      .find(({ on, server, busy }) => on && !busy && server === 'standby');
    if (site === undefined) return;
    this.tally.rogues += 1;
    site.timeline += 1;
    site.server = 'primary';
    site.asStandby = false;
  }

  protected lieAsWitness(until: number): void {
    this.lies.lying = true;
    this.at(until, () => (this.lies.lying = false));
    for (let at = this.now + 50; at < until; at += between(this.random, 50, 1500)) this.at(at, () => this.forge());
    if (chance(this.random, 0.6)) this.split(until);
  }

  private forge(): void {
    for (const forged of this.lies.forged(this.voters))
      if (this.used.opensForged(forged.request, this.lies.liar, forged.to)) {
        this.tally.forged += 1;
        this.deliver(forged);
      }
  }

  private deliver({ request, to }: Heard): void {
    this.asked(to, request);
  }

  /** Connections for one voter end at another, from whichever site. */
  private lead(until: number): void {
    this.tally.misled += 1;
    const [meant, to] = [pick(this.random, witnessNames), pick(this.random, voterNames)];
    this.lies.led.set(meant, to);
    this.at(until, () => this.lies.led.delete(meant));
    if (chance(this.random, 0.6)) this.split(until);
  }

  private replay(until: number): void {
    this.lies.replaying = true;
    this.at(until, () => (this.lies.replaying = false));
    if (chance(this.random, 0.6)) this.isolate(pick(this.random, siteNames), until);
    if (this.lies.heard.length === 0) return;
    const heard = pick(this.random, this.lies.heard);
    for (const afterMs of [0, between(this.random, 10, 8000)])
      this.at(this.now + afterMs, () => {
        if (!this.used.opensAgain(heard.request, heard.to)) return;
        this.tally.replayed += 1;
        this.deliver(heard);
      });
  }

  /** Each site has a part of the witnesses; the one that may lie has both. */
  private split(until: number): void {
    this.tally.cuts += 1;
    const links = witnessNames
      .filter((name) => name !== this.lies.liar)
      .map((name, n) => `${siteNames[n % 2] ?? 'first'} ${name}`);
    for (const link of ['first second', ...links]) {
      this.cut.add(link);
      this.at(until, () => this.cut.delete(link));
    }
  }

  /** The voters restart just when the primary loses them, and the standby has counted its failed checks already. */
  private restartVotersDuringCut(until: number): void {
    if (until < this.now + 6000) return;
    this.cut.add('first second');
    this.at(this.now + between(this.random, 3000, 5000), () => {
      this.isolate('first', until);
      for (const name of voterNames) this.restartKeeper(name, this.now + 50);
    });
  }

  private cutOff(until: number): void {
    const [a, b] = [pick(this.random, siteNames), pick(this.random, voterNames)];
    if (a === b) return;
    this.tally.cuts += 1;
    this.cut.add(`${a} ${b}`);
    this.at(until, () => this.cut.delete(`${a} ${b}`));
  }

  private isolate(site: SiteName, until: number): void {
    this.tally.cuts += 1;
    const all = voterNames.filter((name) => name !== site).map((name) => `${site} ${name}`);
    for (const link of all) this.cut.add(link);
    this.at(until, () => all.forEach((link) => this.cut.delete(link)));
  }

  private lossy(until: number): void {
    this.loss = 0.4;
    this.at(until, () => (this.loss = Math.min(this.loss, 0.02)));
  }

  protected crash(name: SiteName, until: number): void {
    const site = this.sites[name];
    if (!site.on) return;
    this.tally.crashes += 1;
    site.on = false;
    site.boot += 1;
    site.openUntil = 0;
    this.at(until, () => this.powerOn(site));
  }

  protected powerOn(site: Site): void {
    if (site.on) return;
    const voter = this.voters.get(site.name);
    if (voter !== undefined) this.voters.set(site.name, this.used.started(voter.record, this.clock(site.name)));
    site.on = true;
    site.busy = false;
    site.working = false;
    // The worst that an administrator may have configured: what was a primary starts as one.
    if (site.server !== 'stopped') site.server = site.asStandby ? 'standby' : 'primary';
    this.watch(site);
  }

  private restartKeeper(name: Node, until: number): void {
    this.deaf.add(name);
    this.at(until, () => {
      const voter = this.voters.get(name);
      if (voter !== undefined) this.voters.set(name, this.used.started(voter.record, this.clock(name)));
      this.deaf.delete(name);
    });
  }

  private hang(name: SiteName, until: number): void {
    const site = this.sites[name];
    const { server } = site;
    if (server !== 'primary') return;
    site.server = 'hung';
    this.at(until, () => (site.server = site.server === 'hung' ? server : site.server));
  }

  private restoreSites(): void {
    for (const name of siteNames) {
      const [site, other] = [this.sites[name], this.sites[findOtherSite(name)]];
      if (site.on && site.server === 'stopped' && !site.busy && chance(this.random, 0.25)) this.bringBack(site, other);
    }
    this.maybeSwitchOver();
    this.maybeFailOver();
  }

  /** If no site serves, an administrator promotes a standby, which may be the first site. */
  protected maybeFailOver(): void {
    if (this.isServing()) return;
    for (const name of siteNames) {
      const site = this.sites[name];
      if (site.on && site.server === 'standby' && !site.busy && chance(this.random, 0.1))
        this.go(site, this.failover(site));
    }
  }

  private *failover(site: Site): Generator<number, void, void> {
    yield* this.lock(site);
    const permits = (facts: Facts) => findFailoverObstacle(facts, { received: 0n, acceptLoss: false }) === undefined;
    if (yield* this.promoteIf(site, permits)) this.tally.failovers += 1;
    site.busy = false;
  }

  /** As `cfha status` tells them to: the last epoch is the standby's. */
  private maybeSwitchOver(): void {
    const outbid = siteNames.some((name) => this.isRenewalBlocked(this.sites[name]));
    if (outbid && !this.isServing() && chance(this.random, 0.25)) this.switchover();
  }

  private isRenewalBlocked({ server, name, state }: Site): boolean {
    const view = (node: Node) => ({ ...(this.voters.get(node)?.record ?? emptyVoterRecord), waitMs: 0 });
    const reports = {
      own: view(name),
      other: view(findOtherSite(name)),
      witnesses: witnessNames.map(view),
      lying: this.used.lying,
    };
    return server === 'primary' && isRenewalBlocked(reports, name, state.epoch);
  }

  /** Makes a stopped site a standby of the other, or starts it again. */
  private bringBack(site: Site, other: Site): void {
    if (this.isLast(site)) {
      // Of two that could be it, the one that the voters name: cfha rejoin is refused there.
      site.server = 'primary';
      site.asStandby = false;
    } else if (other.server === 'primary' && this.answers(site, other)) {
      this.follow(site);
    } else if (other.server === 'standby' && site.state.epoch > other.state.epoch) {
      // A switchover was interrupted: the site that had the last epoch continues.
      site.server = 'primary';
      site.asStandby = false;
    }
  }

  private isLast({ name, state }: Site): boolean {
    const names = witnessNames.filter((one) => {
      const { epoch, holder } = this.voters.get(one)?.record ?? emptyVoterRecord;
      return holder === name && epoch === state.epoch;
    });
    return names.length > 1;
  }

  /** cfha switchover: the primary closes, stops, yields; the standby begins the next epoch. */
  private switchover(): void {
    const from = siteNames.map((name) => this.sites[name]).find((site) => site.server === 'primary' && site.on);
    const to = from && this.sites[findOtherSite(from.name)];
    if (from === undefined || to?.server !== 'standby' || !to.on || from.busy || !this.linked(from.name, to.name))
      return;
    this.tally.switchovers += 1;
    from.busy = true;
    this.go(from, this.handOver(from, to));
  }

  private *handOver(from: Site, to: Site): Generator<number, void, void> {
    yield* this.alone(from);
    yield* this.stopPrimary(from);
    if (to.on && to.server === 'standby') this.go(to, this.takeOver(to));
  }

  private *takeOver(to: Site): Generator<number, void, void> {
    yield* this.lock(to);
    yield 1000;
    yield* this.promoteIf(to, () => true);
    to.busy = false;
  }
}
