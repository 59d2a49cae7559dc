// Simulates two sites and three witnesses as data. The pair's rules face lost and late messages, drifting clocks, cuts,
// crashes, pauses, lies, and an administrator who brings sites back. One seed is one history.
import { findOtherSite, siteNames, type SiteName } from '../../../sites/config/site-name.ts';
import { convertAnswersToVotes, type Votes, calculateRequestLifetimeMs } from '../../../sites/lease/majority.ts';
import {
  decideLeaseRequest,
  emptyVoterRecord,
  buildRestartedVoter,
  type VoterAnswer,
  type Voter,
  type LeaseRequest,
} from '../../../sites/lease/voter.ts';
import type { Facts, OtherServer, Step } from '../../../sites/rules/facts.ts';
import { isFailureCountDue, calculateNextLookMs } from '../../../sites/rules/look-schedule.ts';
import { decideSiteSteps } from '../../../sites/rules/situations.ts';
import { isOtherPrimaryPromotedLater } from '../../../sites/rules/step-down.ts';
import { between, chance, pick, seeded, type Random } from '../../harness/random.ts';
import { Agenda } from './agenda.ts';
import { Lies } from './simulated-lies.ts';
import {
  askMs,
  drift,
  failover,
  voterNames,
  leaseMs,
  mostStep,
  noTally,
  witnessNames,
  type Node,
  type Rules,
  type Site,
  type Tally,
} from './simulated-terms.ts';
import { calculateLossLimit, noLoss } from '../../../sites/rules/loss/bound.ts';

export class World {
  now = 0;
  violation: string | undefined;
  readonly tally: Tally = { ...noTally };
  protected readonly random: Random;
  protected readonly used: Rules;
  protected readonly queue = new Agenda();
  protected n = 0;
  protected readonly rates = new Map<Node, number>();
  protected readonly voters = new Map<Node, Voter>();
  protected readonly cut = new Set<string>();
  protected readonly deaf = new Set<Node>();
  protected readonly sites: Record<SiteName, Site>;
  protected loss = 0.02;
  protected lateness = 0.02;
  /** Nothing is renewed up any more, nothing comes late. */
  protected calm = false;
  protected readonly lies: Lies;

  constructor(seed: number, used: Rules) {
    this.random = seeded(seed);
    this.used = used;
    this.lies = new Lies(this.random, pick(this.random, witnessNames));
    for (const name of voterNames) {
      this.rates.set(name, 1 + (between(this.random, -1000, 1000) / 1000) * drift);
      this.voters.set(name, buildRestartedVoter(emptyVoterRecord, 0));
    }
    const state = { epoch: 0, requested: 0, followed: 0, failures: 0 };
    const site = (name: SiteName, asStandby: boolean): Site => ({
      name,
      on: true,
      boot: 0,
      server: asStandby ? 'standby' : 'primary',
      asStandby,
      timeline: 1,
      state,
      openUntil: 0,
      busy: false,
      working: false,
    });
    this.sites = { first: site('first', false), second: site('second', true) };
    for (const name of siteNames) this.watch(this.sites[name]);
  }

  run(untilMs: number): void {
    for (let next = this.queue.next(); next !== undefined && this.violation === undefined; next = this.queue.next()) {
      if (next.at > untilMs) return;
      this.now = next.at;
      next.work();
    }
  }

  isServing(): boolean {
    return siteNames.some((name) => this.sites[name].openUntil > this.now);
  }

  protected at(at: number, work: () => void): void {
    this.queue.add(at, work);
  }

  protected clock(node: Node): number {
    return this.now * (this.rates.get(node) ?? 1);
  }

  /** How long that many milliseconds of a node's clock are in truth. */
  protected truly(node: Node, ms: number): number {
    return ms / (this.rates.get(node) ?? 1);
  }

  protected linked(a: Node, b: Node): boolean {
    return a === b || this.cut.size === 0 || !(this.cut.has(`${a} ${b}`) || this.cut.has(`${b} ${a}`));
  }

  /** A process of a site: a list of waits, in true milliseconds. The process dies with its host. */
  protected go(site: Site, process: Generator<number, void, void>): void {
    const { boot } = site;
    const on = (): void => {
      if (site.boot !== boot || !site.on) return;
      const step = process.next();
      if (step.done !== true) this.at(this.now + step.value, on);
    };
    this.at(this.now, on);
  }

  protected watch(site: Site): void {
    this.go(site, this.watching(site));
  }

  protected *watching(site: Site): Generator<number, void, void> {
    let countedMs = -Infinity;
    for (;;) {
      const beganMs = this.clock(site.name);
      if (!site.busy) {
        site.working = true;
        const facts = yield* this.look(site);
        const looks = { beganMs, countedMs };
        const counted = isFailureCountDue(failover, looks);
        if (counted) countedMs = looks.beganMs;
        const steps = this.stepsOf(facts, counted);
        if (steps.some((step) => step.do === 'stop server')) this.expectNotHolder(site);
        yield* this.actAll(this.variant(steps, facts), site);
        site.working = false;
        const next = calculateNextLookMs(failover, { facts, steps }, { beganMs, countedMs, hasWitnesses: true });
        yield Math.max(10, this.truly(site.name, next - this.clock(site.name)));
      } else yield 100;
    }
  }

  protected stepsOf(facts: Facts, counted: boolean): readonly Step[] {
    const overtaken = facts.server === 'primary' && isOtherPrimaryPromotedLater({ ...facts, reports: undefined });
    if (this.used.givesWayToSql && overtaken)
      return [{ do: 'close gate', because: 'a change of roles' }, { do: 'stop server' }];
    return decideSiteSteps(facts, counted).steps;
  }

  /** The rules that say how an epoch is requested are a part of the table: exchanged in its steps. */
  protected variant(steps: readonly Step[], facts: Facts): readonly Step[] {
    const take = steps.find((step) => step.do === 'acquire lease');
    if (take === undefined) return steps;
    const at = steps.indexOf(take);
    const epoch = this.used.nextEpoch(facts);
    const rest = steps.slice(at + 2).map((step) => (step.do === 'renew lease' ? { ...step, epoch } : step));
    return [...steps.slice(0, at - 1), ...this.used.begins(epoch), ...rest];
  }

  /** The site that all honest witnesses name as the holder must not stop by itself. */
  protected expectNotHolder({ name, state }: Site): void {
    const honest = witnessNames.filter((one) => one !== this.lies.liar);
    const names = honest.every((one) => {
      const { epoch, holder } = this.voters.get(one)?.record ?? emptyVoterRecord;
      return epoch === state.epoch && holder === name;
    });
    if (names)
      this.violation = `the holder of epoch ${state.epoch}, ${name}, stops by itself at ${Math.round(this.now)} ms`;
  }

  protected expectExplained(site: Site): void {
    if (site.state.epoch > (this.n + 1) * mostStep)
      this.violation = `${site.name} has epoch ${site.state.epoch} after ${this.n} attempts`;
  }

  protected *look(site: Site): Generator<number, Facts, void> {
    const { name } = site;
    const other = this.sites[findOtherSite(name)];
    const answers = yield* this.askVoters(site, { operation: 'read', epoch: 0, attempt: '' });
    // The other's database answers, or it does not: that takes its time.
    yield between(this.random, 1, 20);
    const answering = this.answers(site, other);
    if (!answering) yield between(this.random, 1, 800);
    return {
      site: name,
      hosts: { first: 'first', second: 'second' },
      server: site.server,
      timeline: site.timeline,
      systemId: '1',
      streams: site.server === 'standby' && answering && other.server === 'primary',
      startsAs: site.asStandby ? 'standby' : 'primary',
      other: this.otherSeen(site, answering),
      state: site.state,
      reports: this.used.explained({ ...answers, lying: this.used.lying }, site.state),
      gate: site.openUntil > this.now ? 'open' : 'closed',
      limit: failover.failures,
      // These histories have no WAL; those of simulated-commits.ts do.
      loss: noLoss,
      lossLimit: calculateLossLimit(failover),
      passfile: 'private',
    };
  }

  protected otherSeen({ name, timeline }: Site, answering: boolean): OtherServer {
    if (this.lies.deceived.has(name)) return this.lies.server(timeline);
    const other = this.sites[findOtherSite(name)];
    return answering
      ? { answers: true, inRecovery: other.server === 'standby', timeline: other.timeline, systemId: '1', position: 0n }
      : { answers: false, because: 'no answer' };
  }

  protected answers(site: Site, other: Site): boolean {
    const up = other.on && (other.server === 'primary' || other.server === 'standby');
    return up && this.linked(site.name, other.name) && !chance(this.random, this.loss);
  }

  protected *askVoters(
    site: Site,
    asked: Pick<LeaseRequest, 'operation' | 'epoch' | 'attempt'>,
    isEnough = (_: Votes) => false,
  ) {
    const request: LeaseRequest = { site: site.name, leaseMs, ...asked };
    const answers = new Map<Node, VoterAnswer>();
    const { boot } = site;
    for (const voter of voterNames)
      this.send(site, voter, {
        request,
        tell: (answer) => {
          if (site.boot === boot) answers.set(voter, answer);
        },
      });
    const end = this.now + this.truly(site.name, askMs);
    const group = () => ({
      own: answers.get(site.name),
      other: answers.get(findOtherSite(site.name)),
      witnesses: witnessNames.map((name) => answers.get(name)),
    });
    while (this.now < end && answers.size < voterNames.length && !isEnough(convertAnswersToVotes(group())))
      yield Math.min(60, Math.max(1, end - this.now));
    return group();
  }

  protected send(
    site: Site,
    meant: Node,
    { request, tell }: { request: LeaseRequest; tell: (answer: VoterAnswer) => void },
  ): void {
    const to = this.lies.led.get(meant) ?? meant;
    if (to !== meant && !this.used.opensElsewhere(request, meant, to)) return;
    const lost = () => !this.linked(site.name, to) || (to !== site.name && chance(this.random, this.loss));
    const late = (): number =>
      chance(this.random, this.lateness) ? between(this.random, 100, 4000) : between(this.random, 0, 30);
    // A connection is made first, and the voter gives out a number; then the request comes.
    const [connected, underWay] = [late(), late()];
    const again = this.lies.again(request, meant);
    if (again !== undefined && this.used.answersAgain(request, meant))
      return this.at(this.now + connected, () => tell(again));
    if (lost() || connected > this.truly(site.name, askMs)) return;
    this.at(this.now + connected + underWay, () => {
      if (this.used.isStaleRequest(underWay * (this.rates.get(to) ?? 1), leaseMs)) return;
      this.lies.hear(request, meant);
      const answer = this.asked(to, request);
      if (answer !== undefined) this.lies.overhear(request, meant, answer);
      if (answer !== undefined && !lost()) this.at(this.now + late(), () => tell(answer));
    });
  }

  /** What a voter answers; undefined: it is not there. */
  protected asked(to: Node, request: LeaseRequest): VoterAnswer | undefined {
    const voter = this.voters.get(to);
    const host = siteNames.find((name) => name === to);
    if (voter === undefined || this.deaf.has(to) || (host !== undefined && !this.sites[host].on)) return undefined;
    const lies = this.lies.lying && to === this.lies.liar;
    if (lies) this.tally.lies += 1;
    const { voter: next, answer } = lies
      ? this.lies.answer(voter, request, this.clock(to))
      : decideLeaseRequest(voter, request, this.clock(to));
    this.voters.set(to, next);
    return answer;
  }

  protected *actAll(steps: readonly Step[], site: Site): Generator<number, boolean, void> {
    for (const step of steps) {
      // A program may be renewed up between any two steps.
      yield !this.calm && chance(this.random, 0.03) ? between(this.random, 100, 5000) : between(this.random, 0, 20);
      if (!(yield* this.act(step, site))) return false;
    }
    return true;
  }

  protected *act(step: Step, site: Site): Generator<number, boolean, void> {
    switch (step.do) {
      case 'close gate':
        site.openUntil = 0;
        return true;
      case 'renew lease':
        return yield* this.hold(step.epoch, site);
      case 'acquire lease':
        return yield* this.take(step.epoch, site);
      case 'release lease':
        yield* this.yielded(step.epoch, site);
        return true;
      case 'save state':
        site.state = { ...site.state, ...step.state };
        this.expectExplained(site);
        return true;
      case 'promote':
        yield chance(this.random, 0.5) ? 10 : between(this.random, 100, 1500);
        if (site.server !== 'standby') return false;
        this.tally.promotions += 1;
        site.timeline = 1 + Math.max(this.sites.first.timeline, this.sites.second.timeline);
        site.server = 'primary';
        site.asStandby = false;
        return true;
      case 'wait':
        yield this.truly(site.name, step.ms);
        return true;
      case 'start server':
        if (site.server === 'stopped') site.server = site.asStandby ? 'standby' : 'primary';
        return true;
      case 'stop server':
        site.server = 'stopped';
        return true;
      default:
        return true;
    }
  }

  protected *yielded(epoch: number, site: Site): Generator<number, void, void> {
    const { own, other, witnesses } = yield* this.askVoters(site, { operation: 'release', epoch, attempt: '' });
    if (![own, other, ...witnesses].every(Boolean))
      yield this.truly(site.name, calculateRequestLifetimeMs(leaseMs) - askMs);
  }

  /** Returns the end of the lease by the site's clock; 0 if the voters refuse. */
  protected *renew(epoch: number, site: Site): Generator<number, number, void> {
    const asked = this.clock(site.name);
    const answers = yield* this.askVoters(site, { operation: 'renew', epoch, attempt: '' }, this.used.isRenewalGranted);
    return this.used.isRenewalGranted(convertAnswersToVotes(answers)) ? asked + this.used.holderLeaseMs(leaseMs) : 0;
  }

  protected *hold(epoch: number, site: Site): Generator<number, boolean, void> {
    const forMs = (yield* this.renew(epoch, site)) - this.clock(site.name);
    if (forMs < 50) return false;
    // The kernel opens the gate a little later. A longer delay is noticed, and the gate closed.
    yield this.truly(site.name, chance(this.random, 0.1) ? forMs / 6 : 5);
    this.open(site, forMs);
    return true;
  }

  protected open(site: Site, forMs: number): void {
    site.openUntil = Math.max(site.openUntil, this.now + this.truly(site.name, forMs));
    this.tally.openings += 1;
    const other = this.sites[findOtherSite(site.name)];
    if (other.openUntil > this.now && other.on)
      this.violation = `both gates are open at ${Math.round(this.now)} ms: ${site.name} (epoch ${site.state.epoch}) and ${other.name} (epoch ${other.state.epoch}, ${Math.round(other.openUntil - this.now)} ms longer)`;
  }

  protected *take(epoch: number, site: Site): Generator<number, boolean, void> {
    const attempt = `${site.name} ${this.n++}`;
    if (epoch > 1e12) return false; // the form of a message has no such number
    const isGranted = (votes: Votes): boolean => this.used.isAcquisitionGranted(votes, this.used.lying);
    const answers = yield* this.askVoters(site, { operation: 'acquire', epoch, attempt }, isGranted);
    if (isGranted(convertAnswersToVotes(answers))) return true;
    yield* this.askVoters(site, { operation: 'cancel', epoch, attempt });
    return false;
  }
}
