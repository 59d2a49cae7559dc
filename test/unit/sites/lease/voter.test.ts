// The numbers of the lease: who is granted what, until when.
import { describe, expect, it } from '@jest/globals';
import {
  findAgreedEpoch,
  hasEnoughWitnessAnswers,
  calculateHolderLeaseMs,
  isAcquisitionGranted,
  isMajority,
  isRenewalBlocked,
  isRenewalGranted,
  isStaleRequest,
  isEpochSuperseded,
  calculateLeaseMs,
  calculateEpochWaitMs,
  calculateNextEpoch,
  removeImplausibleReports,
  calculateRequestLifetimeMs,
  calculateRequestTimeoutMs,
} from '../../../../sites/lease/majority.ts';
import {
  decideLeaseRequest,
  emptyVoterRecord,
  buildRestartedVoter,
  type LeaseRequest,
  type Voter,
  type VoterRecord,
  type VoterReport,
  type VoterReports,
} from '../../../../sites/lease/voter.ts';

const leaseMs = 3000;
const held: VoterRecord = { epoch: 2, holder: 'first', attempt: 'a', renewed: false, leaseMs };
const voter = (changes: Partial<VoterRecord> = {}, leasedUntilMs = 5000): Voter => ({
  record: { ...held, ...changes },
  previous: { ...emptyVoterRecord, epoch: 1 },
  leasedUntilMs,
});
const ask = (
  operation: LeaseRequest['operation'],
  site: LeaseRequest['site'],
  epoch: number,
  attempt = 'b',
): LeaseRequest => ({ operation, site, epoch, attempt, leaseMs });
const isGranted = (request: LeaseRequest, at = 1000, changes: Partial<VoterRecord> = {}) =>
  decideLeaseRequest(voter(changes), request, at).answer.granted;

describe('a voter grants', () => {
  it('the holder its own epoch, and later ones at any time', () => {
    expect([
      isGranted(ask('renew', 'first', 2)),
      isGranted(ask('renew', 'first', 3)),
      isGranted(ask('acquire', 'first', 3)),
    ]).toEqual([true, true, true]);
    expect([
      isGranted(ask('renew', 'first', 1)),
      isGranted(ask('acquire', 'first', 1)),
      isGranted(ask('acquire', 'first', 2)),
    ]).toEqual([false, false, false]);
    expect(isGranted(ask('acquire', 'first', 2, 'a'))).toBe(true);
  });

  it('the other site a later epoch when the lease has ended', () => {
    for (const operation of ['renew', 'acquire'] as const) {
      expect([isGranted(ask(operation, 'second', 3), 4999), isGranted(ask(operation, 'second', 3), 5000)]).toEqual([
        false,
        true,
      ]);
      expect(isGranted(ask(operation, 'second', 2), 9000)).toBe(false);
    }
  });

  it('no epoch beyond the gap, unless it knows none', () => {
    for (const operation of ['renew', 'acquire'] as const) {
      const far = (epoch: number, known = 2) => isGranted(ask(operation, 'first', epoch), 1000, { epoch: known });
      expect([far(1_000_002), far(1_000_003), far(1_000_003, 0)]).toEqual([true, false, true]);
    }
  });

  it('the release of an epoch to its holder, and nothing to a reader', () => {
    expect([
      isGranted(ask('release', 'first', 2)),
      isGranted(ask('release', 'first', 3)),
      isGranted(ask('release', 'second', 2)),
    ]).toEqual([true, false, false]);
    expect([isGranted(ask('read', 'first', 2)), isGranted(ask('probe', 'first', 2))]).toEqual([false, false]);
  });

  it('the cancellation of the attempt that acquired the epoch, once', () => {
    const cancelled = decideLeaseRequest(voter(), ask('cancel', 'first', 2, 'a'), 1000);
    expect(cancelled.voter).toEqual({
      record: { ...emptyVoterRecord, epoch: 1 },
      previous: undefined,
      leasedUntilMs: 1000,
    });
    expect(decideLeaseRequest(cancelled.voter, ask('cancel', 'first', 2, 'a'), 1000).answer.granted).toBe(false);
    for (const request of [
      ask('cancel', 'first', 2, 'b'),
      ask('cancel', 'second', 2, 'a'),
      ask('cancel', 'first', 3, 'a'),
    ])
      expect(decideLeaseRequest(voter(), request, 1000).answer.granted).toBe(false);
    expect(
      decideLeaseRequest({ ...voter(), previous: undefined }, ask('cancel', 'first', 2, 'a'), 1000).answer.granted,
    ).toBe(false);
  });
});

describe('after a grant', () => {
  const after = (request: LeaseRequest, before = voter(), at = 1000) => decideLeaseRequest(before, request, at).voter;

  it('a renewal is recorded, and can no longer be cancelled', () => {
    expect(after(ask('renew', 'first', 2))).toEqual({
      record: { ...held, renewed: true },
      previous: undefined,
      leasedUntilMs: 5000,
    });
    expect(after(ask('acquire', 'first', 2, 'a'))).toEqual(voter());
    expect(after(ask('acquire', 'first', 2, 'a'), voter({ renewed: true }))).toMatchObject({
      record: { renewed: true },
      previous: undefined,
    });
  });

  it('the lease lasts from the request on, and is never shortened', () => {
    expect(after(ask('renew', 'first', 2), voter(), 2500).leasedUntilMs).toBe(5500);
    expect(after(ask('renew', 'first', 2), voter({ leaseMs: 9000 })).record.leaseMs).toBe(9000);
    expect(after(ask('renew', 'first', 2), voter({ leaseMs: 1000 })).record.leaseMs).toBe(3000);
  });

  it('a new epoch has its holder, and its attempt if it was acquired', () => {
    const record = { epoch: 3, holder: 'second', leaseMs } as const;
    expect(after(ask('acquire', 'second', 3), voter(), 6000)).toEqual({
      record: { ...record, attempt: 'b', renewed: false },
      previous: held,
      previousUntilMs: 5000,
      leasedUntilMs: 9000,
    });
    expect(after(ask('renew', 'second', 3), voter(), 6000)).toEqual({
      record: { ...record, attempt: '', renewed: true },
      previous: undefined,
      previousUntilMs: 5000,
      leasedUntilMs: 9000,
    });
    expect(after(ask('renew', 'second', 3), voter({}, 5000), 5000).leasedUntilMs).toBe(8000);
  });

  it('a restarted voter waits for a whole lease', () =>
    expect(buildRestartedVoter(held, 100)).toEqual({ record: held, previous: undefined, leasedUntilMs: 3100 }));

  it('the answer has the time that is left, and is never negative', () => {
    expect(decideLeaseRequest(voter(), ask('read', 'first', 0), 4000).answer).toEqual({
      granted: false,
      epoch: 2,
      holder: 'first',
      renewed: false,
      waitMs: 1000,
    });
    expect(decideLeaseRequest(voter(), ask('read', 'first', 0), 6000).answer.waitMs).toBe(0);
  });
});

const at = (epoch: number, holder: VoterReport['holder'] = 'first', more: Partial<VoterReport> = {}): VoterReport => ({
  epoch,
  holder,
  renewed: true,
  waitMs: 0,
  ...more,
});
const reports = (witnesses: VoterReports['witnesses'], more: Partial<VoterReports> = {}): VoterReports => ({
  own: at(1),
  other: at(1),
  lying: 0,
  witnesses,
  ...more,
});
const none = { epoch: 0, requested: 0, followed: 0, failures: 0 };

describe('votes', () => {
  it('are a majority if they are more than half', () =>
    expect([isMajority(1, 2), isMajority(2, 3), isMajority(1, 3), isMajority(0, 0)]).toEqual([
      false,
      true,
      false,
      false,
    ]));

  it('renew a lease with the other site, or with a majority of the witnesses', () => {
    const renewed = (other: boolean, witnesses: readonly boolean[]) =>
      isRenewalGranted({ own: false, other, witnesses });
    expect([renewed(true, []), renewed(false, [true, true, false]), renewed(false, [true, false, false])]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it('acquire an epoch with the own voter and enough witnesses', () => {
    const acquired = (own: boolean, witnesses: readonly boolean[]) =>
      isAcquisitionGranted({ own, other: true, witnesses }, 0);
    expect([
      acquired(true, [true, true, false]),
      acquired(false, [true, true, true]),
      acquired(true, [true, false, false]),
    ]).toEqual([true, false, false]);
    expect([
      hasEnoughWitnessAnswers(reports([at(1), at(1), undefined])),
      hasEnoughWitnessAnswers(reports([at(1), undefined, undefined])),
    ]).toEqual([true, false]);
  });
});

describe('the reports of the voters', () => {
  it('lead to the next epoch, or without witnesses the own state does', () => {
    expect(calculateNextEpoch({ reports: undefined, state: { ...none, epoch: 3, requested: 5 } })).toBe(6);
    expect(
      calculateNextEpoch({ reports: reports([at(2), at(2), at(2)], { own: at(4), other: at(5) }), state: none }),
    ).toBe(6);
    expect(
      calculateNextEpoch({
        reports: reports([undefined, undefined, undefined], { own: undefined, other: undefined }),
        state: none,
      }),
    ).toBe(1);
  });

  it('are plausible up to 1000 epochs beyond the confirmed one', () => {
    const far = (epoch: number, state = none) =>
      removeImplausibleReports(reports([at(2), at(2), at(1)], { own: at(epoch) }), state).own?.epoch;
    expect([far(1002), far(1003)]).toEqual([1002, undefined]);
    expect([
      far(1005, { ...none, epoch: 5 }),
      far(1005, { ...none, followed: 5 }),
      far(1006, { ...none, followed: 5 }),
    ]).toEqual([1005, 1005, undefined]);
    const requested = (epoch: number) =>
      calculateNextEpoch({ reports: reports([at(2), at(2), at(2)]), state: { ...none, requested: epoch } });
    expect([requested(1002), requested(1003)]).toEqual([1003, 3]);
  });

  it('tell when enough voters would grant an epoch', () => {
    const waits = (...ms: readonly (number | undefined)[]) =>
      ms.map((waitMs) => (waitMs === undefined ? undefined : at(1, 'first', { waitMs })));
    const wait = (witnesses: VoterReports['witnesses'], own: VoterReport | undefined = at(1)) =>
      calculateEpochWaitMs(reports(witnesses, { own }), 'second');
    expect([wait(waits(30, 10, 20)), wait(waits(30, undefined, 20)), wait(waits(30, undefined, undefined))]).toEqual([
      20,
      30,
      undefined,
    ]);
    expect(wait(waits(1, 1, 1), at(1, 'first', { waitMs: 50 }))).toBe(50);
    expect(calculateEpochWaitMs(reports(waits(1, 1, 1), { own: undefined }), 'second')).toBeUndefined();
    expect(calculateEpochWaitMs(reports(waits(30, 30, 30), { own: at(1, 'first', { waitMs: 9 }) }), 'first')).toBe(0);
  });

  it('supersede an epoch if a majority of the witnesses has a later one that the other site renewed', () => {
    const superseded = (...witnesses: readonly (VoterReport | undefined)[]) =>
      isEpochSuperseded(reports(witnesses), 'first', 1);
    const later = at(2, 'second');
    expect([superseded(later, later, undefined), superseded(later, at(1), undefined)]).toEqual([true, false]);
    for (const other of [at(1, 'second'), at(2, 'first'), { ...later, renewed: false }])
      expect(superseded(later, other, undefined)).toBe(false);
  });

  it('block a renewal if the other site’s voter and the witnesses have granted a later epoch', () => {
    const blocked = (other: VoterReport | undefined, ...witnesses: readonly (VoterReport | undefined)[]) =>
      isRenewalBlocked(reports(witnesses, { other }), 'first', 2);
    const later = at(3, 'second');
    expect([
      blocked(later, later, later, at(2)),
      blocked(at(2), later, later, later),
      blocked(later, at(2), at(1), later),
    ]).toEqual([true, false, false]);
    expect([blocked(undefined, later, later, later), blocked(later, undefined, undefined, later)]).toEqual([
      false,
      false,
    ]);
    expect([
      blocked(at(2, 'second'), later, later, later),
      blocked(later, at(2, 'second'), at(2, 'second'), later),
    ]).toEqual([true, true]);
  });

  it('agree on the epoch of a majority of the witnesses', () => {
    expect(findAgreedEpoch(reports([undefined, at(2), at(2)]))).toMatchObject({ epoch: 2, holder: 'first' });
    expect(findAgreedEpoch(reports([at(1), at(2), at(2, 'second')]))).toBeUndefined();
    expect(findAgreedEpoch(reports([undefined, undefined, undefined]))).toBeUndefined();
  });
});

describe('the times of a lease', () => {
  it('follow from the failover’s interval and failures, from 3 s to 30 s', () => {
    const lease = (interval: number, failures: number) => calculateLeaseMs({ interval, failures });
    expect([lease(1, 1), lease(1, 4), lease(2, 4), lease(60, 2)]).toEqual([3000, 4000, 8000, 30_000]);
  });

  it('leave a holder three quarters, and a request a third, of which its nonce gets half', () => {
    expect([calculateHolderLeaseMs(4000), calculateRequestTimeoutMs(3000), calculateRequestTimeoutMs(30_000)]).toEqual([
      3000, 1000, 1500,
    ]);
    expect(calculateRequestLifetimeMs(3000)).toBe(1800);
    expect([isStaleRequest(500, 3000), isStaleRequest(501, 3000)]).toEqual([false, true]);
  });
});
