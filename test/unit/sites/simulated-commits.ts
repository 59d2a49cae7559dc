// A simulated pair whose clients commit, with or without witnesses. Rule sets are flushed, watches stop, the stream
// slows down or breaks, and the primary refuses the check. Then the first site is lost. The judges count real commits,
// not open gates.
import { siteNames, type SiteName } from '../../../sites/config/site-name.ts';
import { buildRestartedVoter, emptyVoterRecord } from '../../../sites/lease/voter.ts';
import type { Facts, OtherServer, PossibleLoss, Step } from '../../../sites/rules/facts.ts';
import {
  calculateLossLimit,
  calculatePossibleLoss,
  noEvidence,
  updateEvidence,
} from '../../../sites/rules/loss/bound.ts';
import { between, chance, pick } from '../../harness/random.ts';
import { drift, failover, leaseMs, rules, voterNames, type Site } from './simulated-terms.ts';
import { World } from './simulated-world.ts';

export type Safeguard = 'barrier' | 'loss limit' | 'sign of life';

/** `served`: false if the second site has not taken over, although nothing had kept it from being current. */
type End = Readonly<{ violation: string | undefined; served: boolean; tally: Readonly<Record<string, number>> }>;

export function playCommits(seed: number, without?: Safeguard): End {
  return new CommitWorld(seed, without).play();
}

const tickMs = 100;
const commitBytes = 1000;
const lossLimit = calculateLossLimit({ ...failover, max_loss: 15 });
/** The guard's look at the record, its wait for the resets, and its calls of ip. */
const guardDelayMs = 50 + leaseMs / 12 + 100;

const harmlessFaults = ['idle', 'refusal'] as const;
const streamFaults = ['slow stream', 'broken stream', 'standby off'] as const;
type Fault = (typeof harmlessFaults)[number] | (typeof streamFaults)[number] | 'cut link' | 'stopped watch';

class CommitWorld extends World {
  private readonly without: Safeguard | undefined;
  private readonly hasWitnesses = chance(this.random, 0.6);
  private readonly active = new Set<Fault>();
  private readonly flushed = new Set<SiteName>();
  private readonly recordedUntil = { first: 0, second: 0 };
  private readonly counts = { flushes: 0, refusals: 0, takeovers: 0, waits: 0 };
  /** The commits of the first site, one for each tick, and how many of them the second site has. */
  private committed = 0;
  private received = 0;
  private saved = { atMs: 0, evidence: noEvidence };

  constructor(seed: number, without: Safeguard | undefined) {
    super(seed, { ...rules, lying: 0 });
    this.without = without;
    this.calm = true;
    this.loss = 0;
  }

  play(): End {
    const lostAt = between(this.random, 40_000, 80_000);
    const endAt = lostAt + 40_000;
    const kinds: readonly Fault[] = [
      ...harmlessFaults,
      ...streamFaults,
      ...(this.hasWitnesses ? ['cut link' as const] : []),
    ];
    const faults = kinds.filter(() => chance(this.random, 0.3));
    for (const fault of faults)
      this.during(fault, between(this.random, 15_000, lostAt), between(this.random, 1000, 60_000));
    if (chance(this.random, 0.5)) this.during('stopped watch', lostAt - between(this.random, 0, 3000), endAt);
    for (let at = 0; at < endAt; at += tickMs) this.at(at, () => this.tick());
    for (let at = 0; at < endAt; at += between(this.random, 100, 5000)) this.at(at, () => this.flush());
    this.at(lostAt, () => this.loseFirstSite());
    this.run(endAt);
    const mayWait = faults.some((fault) => !harmlessFaults.some((one) => one === fault));
    this.counts.waits = 1 - this.counts.takeovers;
    return { violation: this.violation, served: this.counts.takeovers > 0 || mayWait, tally: this.counts };
  }

  private during(fault: Fault, from: number, ms: number): void {
    this.at(from, () => this.setFault(fault, true));
    this.at(from + ms, () => this.setFault(fault, false));
  }

  private setFault(fault: Fault, isOn: boolean): void {
    this.active[isOn ? 'add' : 'delete'](fault);
    if (fault === 'cut link') this.cut[isOn ? 'add' : 'delete']('second first');
    if (fault === 'stopped watch') this.sites.first.busy = isOn;
    if (fault === 'standby off') this.powerSecondSite(isOn ? 'off' : 'on');
  }

  private powerSecondSite(power: 'on' | 'off'): void {
    const { second } = this.sites;
    Object.assign(second, { on: power === 'on', boot: second.boot + 1, openUntil: 0 });
    this.recordedUntil.second = 0;
    this.saved = { atMs: this.clock('second'), evidence: noEvidence };
    const record = this.voters.get('second')?.record ?? emptyVoterRecord;
    this.voters.set('second', buildRestartedVoter(record, this.clock('second')));
    this.watch(second);
  }

  /** Without witnesses, an isolated site is a second primary by design. */
  private loseFirstSite(): void {
    if (this.hasWitnesses && chance(this.random, 0.7)) for (const name of voterNames) this.cut.add(`first ${name}`);
    else this.sites.first.on = false;
  }

  private flush(): void {
    this.counts.flushes += 1;
    this.flushed.add(pick(this.random, siteNames));
  }

  private acknowledges({ name, on, server, openUntil }: Site): boolean {
    const passesTable = this.flushed.has(name) || openUntil > this.now;
    const passesBarrier = this.without === 'barrier' || this.recordedUntil[name] + guardDelayMs > this.now;
    return on && server === 'primary' && passesTable && passesBarrier;
  }

  private isStreaming(): boolean {
    const { first, second } = this.sites;
    return second.on && second.server === 'standby' && this.answers(second, first) && !this.active.has('broken stream');
  }

  private tick(): void {
    const { first, second } = this.sites;
    const rate = this.active.has('slow stream') ? 0.25 : 20;
    if (this.isStreaming()) this.received = Math.min(this.committed, this.received + rate);
    if (!this.acknowledges(first) || this.active.has('idle')) return;
    this.committed += 1;
    if (this.acknowledges(second)) this.violation = `both sites acknowledge commits at ${this.now} ms`;
  }

  protected override otherSeen(site: Site, answering: boolean): OtherServer {
    const other = super.otherSeen(site, answering);
    if (!other.answers || site.name === 'first') return other;
    if (!this.active.has('refusal')) return { ...other, position: BigInt(this.committed * commitBytes) };
    this.counts.refusals += 1;
    return { answers: false, because: 'too many clients', isAlive: this.without !== 'sign of life' };
  }

  protected override *look(site: Site): Generator<number, Facts, void> {
    const beganMs = this.clock(site.name);
    this.flushed.delete(site.name);
    const seen = yield* super.look(site);
    const facts = { ...seen, reports: this.hasWitnesses ? seen.reports : undefined };
    return site.name === 'first' ? facts : this.addLoss({ ...facts, streams: this.isStreaming() }, beganMs);
  }

  private addLoss(facts: Facts, beganMs: number): Facts {
    const atMs = this.clock('second');
    const evidence = updateEvidence(this.saved.evidence, {
      facts,
      ownEnd: BigInt(this.received * commitBytes),
      message: facts.streams ? { primaryEnd: BigInt(this.committed * commitBytes), ageMs: 0 } : undefined,
      elapsedMs: atMs - this.saved.atMs,
      lookMs: atMs - beganMs,
      leaseMs,
    });
    this.saved = { atMs, evidence };
    const limit = this.without === 'loss limit' ? { ms: Infinity, bytes: Infinity } : lossLimit;
    return { ...facts, loss: calculatePossibleLoss(evidence), lossLimit: limit };
  }

  protected override *act(step: Step, site: Site): Generator<number, boolean, void> {
    const leaseEnd = this.now + this.truly(site.name, this.used.holderLeaseMs(leaseMs));
    if (!(yield* super.act(step, site))) return false;
    if (step.do === 'open gate') site.openUntil = Infinity;
    if (step.do === 'open gate' || step.do === 'close gate') this.recordedUntil[site.name] = site.openUntil;
    if (step.do === 'renew lease') this.recordedUntil[site.name] = leaseEnd;
    if (step.do === 'promote') this.judgePromotion(step.loss);
    return true;
  }

  private judgePromotion({ ms = Infinity, bytes }: PossibleLoss): void {
    this.counts.takeovers = 1;
    const lost = this.committed - this.received;
    const lostMs = (lost - 1) * tickMs * (1 - drift);
    if (this.acknowledges(this.sites.first)) this.violation = 'the first site is replaced while it commits';
    else if (lostMs > lossLimit.ms) this.violation = `the commits of ${lostMs} ms are lost, which exceeds the limit`;
    else if (lostMs > ms) this.violation = `the commits of ${lostMs} ms are lost, but ${ms} ms are recorded`;
    else if (!this.active.has('refusal') && bytes > lost * commitBytes)
      this.violation = `${bytes} bytes are recorded, but fewer are lost`;
  }
}
