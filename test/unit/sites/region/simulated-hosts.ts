// A pair with one or two regions, made of data: the watch and the voter of each host run the real rules. Pacemaker is a
// model that promotes one node, and only with the ticket. Messages are lost and late, clocks drift, and programs pause
// between their steps.
import { findOtherSite, siteNames, type SiteName } from '../../../../sites/config/site-name.ts';
import * as majority from '../../../../sites/lease/majority.ts';
import { buildRestartedVoter, decideLeaseRequest, emptyVoterRecord } from '../../../../sites/lease/voter.ts';
import type { LeaseRequest, Voter, VoterAnswer } from '../../../../sites/lease/voter.ts';
import type { Facts, OtherServer, ServerState, SiteState, Step } from '../../../../sites/rules/facts.ts';
import { calculateNextLookMs, isFailureCountDue } from '../../../../sites/rules/look-schedule.ts';
import { selectRepresentativeAnswer } from '../../../../sites/rules/region.ts';
import { decideSiteSteps } from '../../../../sites/rules/situations.ts';
import { between, chance, pick, seeded, type Random } from '../../../harness/random.ts';
import { Agenda } from '../agenda.ts';
import { Lies } from '../simulated-lies.ts';
import { askMs, drift, failover, leaseMs, witnessNames } from '../simulated-terms.ts';
import { calculateLossLimit, noLoss } from '../../../../sites/rules/loss/bound.ts';

export type Process<T = void> = Generator<number, T, void>;

/** A machine with a voter. `boot` counts its power losses; `rate` is the speed of its clock. */
export type Machine = { readonly name: string; readonly rate: number; on: boolean; boot: number; voter: Voter };

export type Host = Machine & {
  readonly site: SiteName;
  server: ServerState;
  asStandby: boolean;
  timeline: number;
  state: SiteState;
  openUntil: number;
  isLocked: boolean;
};

export type Cluster = { ticket: boolean; following: boolean; stopped: boolean; promoted: Host | undefined };

/** The rules that a variant replaces, to show that the simulation notices their absence. */
export const rules = { combineSiteAnswers: majority.combineSiteAnswers, decideLeaseRequest };
export type Rules = typeof rules;

const isGranted = (answer: VoterAnswer | undefined): boolean => answer?.granted === true;

export class RegionWorld {
  now = 0;
  violation: string | undefined;
  readonly tally = { sitePromotions: 0, localPromotions: 0, rejoins: 0, switchovers: 0 };
  protected readonly random: Random;
  protected readonly hosts: Readonly<Record<SiteName, readonly Host[]>>;
  protected readonly clusters: Partial<Record<SiteName, Cluster>> = {};
  protected readonly witnesses: readonly Machine[];
  protected readonly lies: Lies;
  /** The hosts whose checks of the other site another server answers. */
  protected readonly deceived = new Set<Host>();
  protected readonly cuts = new Set<readonly [readonly Machine[], readonly Machine[]]>();
  /** The share of messages that are lost, and of messages and steps that are late. */
  protected loss = 0.02;
  private readonly used: Rules;
  private readonly agenda = new Agenda();
  private attempts = 0;

  constructor(seed: number, used: Rules) {
    this.random = seeded(seed);
    this.used = used;
    this.lies = new Lies(this.random, pick(this.random, witnessNames));
    const [first, second] = pick(this.random, [
      [2, 1],
      [2, 2],
      [3, 2],
      [1, 2],
    ] as const);
    this.witnesses = witnessNames.map((name) => this.createMachine(name));
    this.hosts = { first: this.createSite('first', first), second: this.createSite('second', second) };
    for (const host of this.allHosts) this.go(host, this.watch(host));
  }

  protected get allHosts(): readonly Host[] {
    return siteNames.flatMap((site) => this.hosts[site]);
  }

  private createMachine(name: string): Machine {
    const rate = 1 + (between(this.random, -1000, 1000) / 1000) * drift;
    return { name, rate, on: true, boot: 0, voter: buildRestartedVoter(emptyVoterRecord, 0) };
  }

  private createSite(site: SiteName, count: number): readonly Host[] {
    const hosts = Array.from({ length: count }, (_, index): Host => {
      const asStandby = site === 'second' || index > 0;
      const state = { epoch: 0, requested: 0, followed: 0, failures: 0 };
      const server = asStandby ? 'standby' : 'primary';
      return {
        ...this.createMachine(`${site}${index}`),
        site,
        server,
        asStandby,
        timeline: 1,
        state,
        openUntil: 0,
        isLocked: false,
      };
    });
    const leads = site === 'first';
    if (count > 1)
      this.clusters[site] = {
        ticket: leads,
        following: !leads,
        stopped: false,
        promoted: leads ? hosts[0] : undefined,
      };
    return hosts;
  }

  run(untilMs: number): void {
    for (let next = this.agenda.next(); next !== undefined && next.at <= untilMs; next = this.agenda.next()) {
      this.now = next.at;
      next.work();
      if (this.violation !== undefined) return;
    }
  }

  isServing(): boolean {
    return this.allHosts.some(({ openUntil, server }) => openUntil > this.now && server === 'primary');
  }

  protected after(ms: number, work: () => void): void {
    this.agenda.add(this.now + ms, work);
  }

  /** Runs a process, which yields its waits in ms. The process dies with its machine. */
  protected go(machine: Pick<Machine, 'boot'>, process: Process): void {
    const { boot } = machine;
    const resume = (): void => {
      const step = machine.boot === boot ? process.next() : undefined;
      if (step?.done === false) this.after(step.value, resume);
    };
    this.after(0, resume);
  }

  protected reaches(from: Machine, to: Machine): boolean {
    if (from === to) return true;
    for (const [a, b] of this.cuts)
      if ((a.includes(from) && b.includes(to)) || (a.includes(to) && b.includes(from))) return false;
    return to.on && !chance(this.random, this.loss);
  }

  private delay(longMs: number): number {
    return chance(this.random, this.loss) ? between(this.random, 100, longMs) : between(this.random, 0, 30);
  }

  protected *watch(host: Host): Process {
    for (let countedMs = -Infinity; ;) {
      while (host.isLocked) yield 100;
      host.isLocked = true;
      const beganMs = this.now * host.rate;
      const facts = yield* this.look(host);
      const counted = isFailureCountDue(failover, { beganMs, countedMs });
      if (counted) countedMs = beganMs;
      const { steps } = decideSiteSteps(facts, counted);
      yield* this.takeSteps(steps, host);
      host.isLocked = false;
      const next = calculateNextLookMs(failover, { facts, steps }, { beganMs, countedMs, hasWitnesses: true });
      yield Math.max(50, next / host.rate - this.now);
    }
  }

  protected *look(host: Host): Process<Facts> {
    const { site, server, timeline, state } = host;
    const gate = host.openUntil > this.now ? 'open' : 'closed';
    const region = this.readRegion(host, gate === 'open');
    const other = this.checkOtherSite(host);
    const streams = this.follows(host) && other.answers && !other.inRecovery && other.timeline === timeline;
    const reports = {
      ...(yield* this.askVoters(host, { operation: 'read', epoch: 0, attempt: '' })),
      lying: 1 as const,
    };
    if (!other.answers) yield between(this.random, 1, 800);
    return {
      site,
      server,
      timeline,
      state,
      gate,
      other,
      streams,
      ...(region && { region }),
      hosts: { first: 'first', second: 'second' },
      systemId: '1',
      loss: noLoss,
      lossLimit: calculateLossLimit(failover),
      passfile: 'private',
      startsAs: host.asStandby ? 'standby' : 'primary',
      reports: majority.removeImplausibleReports(reports, state),
      limit: failover.failures + this.hosts[site].indexOf(host),
      isOtherRegion: this.clusters[findOtherSite(site)] !== undefined,
    };
  }

  protected follows({ site, server }: Host): boolean {
    return server === 'standby' && this.clusters[site]?.following !== false;
  }

  private readRegion(host: Host, isOpen: boolean): Facts['region'] {
    const cluster = this.clusters[host.site];
    if (cluster === undefined) return undefined;
    if (isOpen || chance(this.random, this.loss)) return { node: host.name, role: undefined, isPromoted: false };
    const own = cluster.ticket ? 'leading' : 'waiting';
    const disabledClone = cluster.stopped ? 'postgresql-clone' : undefined;
    return {
      node: host.name,
      role: cluster.following ? 'following' : own,
      isPromoted: cluster.promoted === host,
      disabledClone,
    };
  }

  private checkOtherSite(host: Host): OtherServer {
    if (this.deceived.has(host)) return this.lies.server(host.timeline);
    const check = (other: Host): OtherServer =>
      (other.server === 'primary' || other.server === 'standby') && this.reaches(host, other)
        ? {
            answers: true,
            inRecovery: other.server === 'standby',
            timeline: other.timeline,
            systemId: '1',
            position: 0n,
          }
        : { answers: false, because: 'no answer' };
    return selectRepresentativeAnswer(this.hosts[findOtherSite(host.site)].map(check));
  }

  private *askVoters(host: Host, operation: Pick<LeaseRequest, 'operation' | 'epoch' | 'attempt'>) {
    const request: LeaseRequest = { site: host.site, leaseMs, ...operation };
    const others = this.hosts[findOtherSite(host.site)];
    const awaited = [host, ...others, ...this.witnesses];
    const peers = request.operation === 'renew' ? this.hosts[host.site].filter((one) => one !== host) : [];
    const answers = new Map<Machine, VoterAnswer>();
    for (const to of awaited) this.send([host, to], request, (answer) => answers.set(to, answer));
    for (const to of peers) this.send([host, to], request, () => undefined);
    for (const end = this.now + askMs / host.rate; this.now < end && answers.size < awaited.length;) yield 60;
    const other = this.used.combineSiteAnswers(others.map((one) => answers.get(one)));
    return { own: answers.get(host), other, witnesses: this.witnesses.map((one) => answers.get(one)) };
  }

  private send([from, to]: [Host, Machine], request: LeaseRequest, receive: (answer: VoterAnswer) => void): void {
    const delayMs = this.delay(4000);
    if (majority.isStaleRequest(delayMs * to.rate, leaseMs) || !this.reaches(from, to)) return;
    this.after(delayMs, () => {
      if (!to.on) return;
      const isLie = this.lies.lying && to.name === this.lies.liar;
      const { voter, answer } = isLie
        ? this.lies.answer(to.voter, request, this.now * to.rate)
        : this.used.decideLeaseRequest(to.voter, request, this.now * to.rate);
      to.voter = voter;
      if (answer !== undefined && this.reaches(to, from)) this.after(this.delay(4000), () => receive(answer));
    });
  }

  protected *takeSteps(steps: readonly Step[], host: Host): Process<boolean> {
    for (const step of steps) {
      yield this.delay(5000);
      if (step.do === 'renew lease' && !(yield* this.renew(step.epoch, host))) return false;
      if (step.do === 'acquire lease' && !(yield* this.acquire(step.epoch, host))) return false;
      yield* this.takeLocalStep(step, host);
    }
    return true;
  }

  private *takeLocalStep(step: Step, host: Host): Process {
    const cluster = this.clusters[host.site];
    if (step.do === 'close gate') host.openUntil = 0;
    else if (step.do === 'save state') host.state = { ...host.state, ...step.state };
    else if (step.do === 'wait') yield step.ms / host.rate;
    else if (step.do === 'release lease') yield* this.release(step.epoch, host);
    else if (cluster !== undefined) yield* this.takeRegionStep(step, cluster, host.site);
    else this.takeServerStep(step, host);
  }

  private takeServerStep(step: Step, host: Host): void {
    if (step.do === 'stop server') host.server = 'stopped';
    if (step.do === 'start server' && host.server === 'stopped') host.server = host.asStandby ? 'standby' : 'primary';
    if (step.do !== 'promote' || host.server !== 'standby') return;
    this.tally.sitePromotions += 1;
    this.promote(host);
  }

  private *takeRegionStep(step: Step, cluster: Cluster, site: SiteName): Process {
    if (step.do === 'promote') {
      this.tally.sitePromotions += Number(cluster.following);
      cluster.following = false;
      yield this.delay(5000);
    }
    if (step.do === 'promote' || step.do === 'grant ticket') cluster.ticket = true;
    if (step.do === 'start server') cluster.stopped = false;
    if (step.do !== 'stop server') return;
    cluster.stopped = true;
    const isStopping = () => cluster.stopped && this.hosts[site].some(({ server }) => server !== 'stopped');
    while (isStopping()) yield 100;
    cluster.ticket = false;
  }

  protected promote(host: Host): void {
    Object.assign(host, { server: 'primary', asStandby: false, timeline: host.timeline + 1 });
  }

  private *release(epoch: number, host: Host): Process {
    yield* this.askVoters(host, { operation: 'release', epoch, attempt: '' });
    yield majority.calculateRequestLifetimeMs(leaseMs) / host.rate;
  }

  private *renew(epoch: number, host: Host): Process<boolean> {
    const until = this.now + majority.calculateHolderLeaseMs(leaseMs) / host.rate;
    const { other, witnesses } = yield* this.askVoters(host, { operation: 'renew', epoch, attempt: '' });
    if (!majority.isRenewalGranted({ own: false, other: isGranted(other), witnesses: witnesses.map(isGranted) }))
      return false;
    // The kernel's timeout may start late, by at most a sixth of the remaining lease.
    host.openUntil = until + (chance(this.random, 0.1) ? (until - this.now) / 6 : 5);
    const rival = this.hosts[findOtherSite(host.site)].find(({ openUntil }) => openUntil > this.now);
    if (rival !== undefined)
      this.violation = `both gates are open at ${Math.round(this.now)} ms: ${host.name} (epoch ${epoch}) and ${rival.name} (epoch ${rival.state.epoch})`;
    return true;
  }

  private *acquire(epoch: number, host: Host): Process<boolean> {
    const attempt = String(this.attempts++);
    const { own, witnesses } = yield* this.askVoters(host, { operation: 'acquire', epoch, attempt });
    if (majority.isAcquisitionGranted({ own: isGranted(own), other: false, witnesses: witnesses.map(isGranted) }, 1))
      return true;
    yield* this.askVoters(host, { operation: 'cancel', epoch, attempt });
    return false;
  }
}
