// A witness that lies, a line that lies, and a server that says what it is not. One witness of a history, and any line,
// may do so.
import { siteNames } from '../../../sites/config/site-name.ts';
import {
  decideLeaseRequest,
  emptyVoterRecord,
  type VoterAnswer,
  type Voter,
  type LeaseRequest,
} from '../../../sites/lease/voter.ts';
import type { OtherServer } from '../../../sites/rules/facts.ts';
import { between, chance, pick, type Random } from '../../harness/random.ts';
import { voterNames, type Node, type Witness } from './simulated-terms.ts';

const heardMost = 50;

/** What is known on the lines: requests as they went by. */
export type Heard = { readonly request: LeaseRequest; readonly to: Node };

export class Lies {
  /** The witness that lies, and whether it does so now. */
  readonly liar: Witness;
  lying = false;
  /** Sites whose look at the other server is answered by another host. */
  readonly deceived = new Set<Node>();
  /** Requests for one voter are led to another. */
  readonly led = new Map<Node, Node>();
  readonly heard: Heard[] = [];
  /** Answers that went by are given again where none arrives. */
  replaying = false;
  private readonly granted = new Map<string, VoterAnswer>();
  private readonly random: Random;
  private readonly formerly: Voter[] = [];

  constructor(random: Random, liar: Witness) {
    this.random = random;
    this.liar = liar;
  }

  end(): void {
    this.lying = false;
    this.replaying = false;
    this.deceived.clear();
    this.led.clear();
  }

  hear(request: LeaseRequest, to: Node): void {
    if (request.operation === 'read') return;
    this.heard.push({ request, to });
    if (this.heard.length > heardMost) this.heard.shift();
  }

  overhear({ operation, site, epoch }: LeaseRequest, to: Node, answer: VoterAnswer): void {
    if (operation === 'renew' && answer.granted) this.granted.set(`${site} ${to} ${epoch}`, answer);
  }

  again({ operation, site, epoch }: LeaseRequest, to: Node): VoterAnswer | undefined {
    return operation === 'renew' && this.replaying ? this.granted.get(`${site} ${to} ${epoch}`) : undefined;
  }

  /** What the liar answers, and what it remembers then. */
  answer(voter: Voter, request: LeaseRequest, nowMs: number): { voter: Voter; answer: VoterAnswer | undefined } {
    const { random } = this;
    if (chance(random, 0.05)) this.formerly.push(voter);
    const { site, epoch } = request;
    const named: VoterAnswer = { granted: true, epoch, holder: site, renewed: true, waitMs: 0 };
    const kinds: readonly (() => { voter: Voter; answer: VoterAnswer | undefined })[] = [
      () => ({ voter, answer: named }),
      () => ({ voter, answer: named }),
      () => decideLeaseRequest({ ...this.restored(), leasedUntilMs: 0 }, request, nowMs),
      () => ({ voter, answer: this.invented(request) }),
      () => ({ voter, answer: { ...named, epoch: this.lastAskedBy(request) } }),
      () => ({ voter, answer: { ...voter.record, granted: true, waitMs: 0 } }),
      () => decideLeaseRequest(voter, request, nowMs),
    ];
    return pick(random, kinds)();
  }

  /** As if its disk had been replaced by an older one. */
  private restored(): Pick<Voter, 'record' | 'previous'> {
    const record = this.formerly.length === 0 ? emptyVoterRecord : pick(this.random, this.formerly).record;
    return { record, previous: undefined };
  }

  private invented({ site, epoch }: LeaseRequest): VoterAnswer {
    const { random } = this;
    const epochs = [
      epoch,
      epoch + 1,
      epoch + between(random, 1, 999),
      between(random, 1e5, 1e6),
      between(random, 0, 1e12),
    ];
    return {
      granted: chance(random, 0.5),
      epoch: pick(random, epochs),
      holder: pick(random, [...siteNames, site]),
      renewed: chance(random, 0.5),
      waitMs: between(random, 0, 3_600_000),
    };
  }

  private lastAskedBy({ site }: LeaseRequest): number {
    return (
      this.heard.findLast(({ request }) => request.site === site && request.operation === 'acquire')?.request.epoch ?? 0
    );
  }

  /** What a liar would ask the other voters in the name of a site: the end of a loan, or an epoch. */
  forged(voters: ReadonlyMap<Node, Voter>): readonly Heard[] {
    const { holder, epoch, leaseMs } = voters.get(pick(this.random, voterNames))?.record ?? emptyVoterRecord;
    if (holder === undefined) return [];
    const common = { epoch, leaseMs, attempt: 'forged' };
    const yielding: LeaseRequest = { ...common, operation: 'release', site: holder };
    const taking: LeaseRequest = {
      ...common,
      operation: 'acquire',
      site: pick(this.random, siteNames),
      epoch: epoch + 1,
    };
    const request = chance(this.random, 0.9) ? yielding : taking;
    return voterNames.filter((to) => to !== this.liar).map((to) => ({ to, request }));
  }

  /** Returns an answer that another host gives in the place of the other server. */
  server(timeline: number): OtherServer {
    const says = { answers: true, systemId: '1', position: 0n } as const;
    const promoted: OtherServer = { ...says, inRecovery: false, timeline: timeline + 1 };
    return pick<OtherServer>(this.random, [
      promoted,
      promoted,
      { ...says, inRecovery: true, timeline },
      { answers: false, because: 'a lie' },
    ]);
  }
}
