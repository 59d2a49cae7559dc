// The status of a pair: its fields, its text, and the one thing that an administrator has to do.
import { describe, expect, it } from '@jest/globals';
import type { VoterReports } from '../../../../sites/lease/voter.ts';
import type { Facts } from '../../../../sites/rules/facts.ts';
import { listPairPromises } from '../../../../sites/rules/pair-promises.ts';
import { calculateLagBytes, summarizePairStatus } from '../../../../sites/rules/pair-status.ts';
import { formatPairStatus } from '../../../../sites/status/site-text.ts';
import { allSay, aPrimary, aStandby, silent } from '../pretend-sites.ts';
import { rejoinWarning } from '../../../../sites/rules/loss/rejoin-warning.ts';

const seen = { here: '0/5', there: '0/4', lag: 1n, seconds: 0.25 };
const unseen = { here: undefined, there: undefined, lag: undefined, seconds: undefined };
const promoted = { answers: true, inRecovery: false, timeline: 2, systemId: '7', position: 100n } as const;
const lent = { epoch: 1, holder: 'first', renewed: true, waitMs: 900 } as const;
const later = allSay({ epoch: 2, holder: 'second', waitMs: 0 });
const kept = {
  limit: 4_194_304n,
  most: 1_048_576n,
  slot: undefined,
  redo: 1n,
  checkpoint: 2n,
  end: 3n,
  inRecovery: false,
  flushed: 3n,
};

describe('the status', () => {
  it('has both sites, the lag, the witnesses, and what was measured', () => {
    const outside = { reached: 2, tried: 3 };
    const status = summarizePairStatus(aPrimary, { ...seen, outside, kept });
    expect(status).toMatchObject({
      here: { host: 'db1', site: 'first', server: 'primary', gate: 'open', timeline: 1, position: '0/5', epoch: 1 },
      there: { host: 'db2', server: 'standby', timeline: 1, position: '0/4' },
      lag: { bytes: '1', seconds: 0.25 },
      witnesses: { answer: 3, of: 3, needed: 3, epoch: 1 },
      lease: { holder: 'db1', ownVoter: true },
      outside,
      kept: { from: null, bytes: '0', limit: '4194304', lost: false, small: false, foreign: false },
      writable: 'here',
      todo: 'nothing',
      code: 0,
    });
    expect(formatPairStatus(status)).toBe(`writable   here
db1 (here)   primary, timeline 1 at 0/5, gate open, epoch 1
db2   standby, timeline 1 at 0/4
lag   1 bytes, 0.3 s
witnesses   3 of 3 answer, 3 are needed to take over, epoch 1
lease   db1
port   2 of 3 witnesses reach the PostgreSQL port of db1
kept   no WAL is retained for the other site yet. If this lasts, see journalctl -u cfha-global-watch
to do   nothing
`);
  });

  it('has no more than is known', () => {
    const status = summarizePairStatus({ ...aStandby, timeline: undefined, other: silent, reports: undefined }, unseen);
    expect(status).toMatchObject({
      here: { host: 'db2', site: 'second', server: 'standby', gate: 'closed', epoch: 0 },
      there: { host: 'db1', server: 'does not answer (connect ETIMEDOUT)' },
      promises: expect.anything(),
      writable: 'nowhere',
      todo: 'wait for the promotion here, or bring db1 back: 0 of 2 checks have failed. If that count stands still, see /var/log/pgsql-standby-check-promote.log',
      code: 4,
    });
    expect(['lag', 'witnesses', 'lease', 'outside', 'kept'].filter((key) => key in status)).toEqual([]);
    expect(formatPairStatus(status)).toBe(`writable   nowhere
db2 (here)   standby, gate closed, epoch 0
db1   does not answer (connect ETIMEDOUT)
lag   unknown
witnesses   none
promised   the second site takes over when the first site gives no sign of life, and the loss is within failover.max_loss
promised   when two primaries reach each other, the one with the older timeline stops
not promised   one primary: two primaries are possible while the link is cut, and the writes of one are then lost
not promised   the last commits before a takeover
to do   wait for the promotion here, or bring db1 back: 0 of 2 checks have failed. If that count stands still, see /var/log/pgsql-standby-check-promote.log
`);
  });

  it.each([true, false])('has the promises of a pair without witnesses; with confirmation: %s', (needsConfirmation) =>
    expect(summarizePairStatus({ ...aStandby, reports: undefined, needsConfirmation }, seen).promises).toEqual(
      listPairPromises(needsConfirmation),
    ),
  );

  it('has the role of the other site', () =>
    expect(summarizePairStatus(aStandby, seen).there).toEqual({
      host: 'db1',
      server: 'primary',
      timeline: 1,
      position: '0/4',
    }));

  it('has a lag without a time if that is not measured', () =>
    expect(formatPairStatus(summarizePairStatus(aPrimary, { ...seen, seconds: undefined }))).toContain(
      'lag   1 bytes\n',
    ));

  it('ends with the findings of the WAL archives', () =>
    expect(formatPairStatus({ ...summarizePairStatus(aPrimary, seen), archive: ['a gap', 'no mirror'] })).toMatch(
      /\nto do +nothing\nWAL archive: a gap\nWAL archive: no mirror\n$/,
    ));

  it('counts the witnesses that answer', () => {
    const report = { epoch: 4, holder: 'first', renewed: true, waitMs: 0 } as const;
    const reports = { ...allSay(undefined), witnesses: [undefined, report, { ...report, epoch: 3 }] };
    expect(summarizePairStatus({ ...aPrimary, reports }, seen)).toMatchObject({
      witnesses: { answer: 2, of: 3, needed: 3, epoch: 4 },
      code: 3,
    });
    expect(summarizePairStatus({ ...aPrimary, reports: allSay(undefined) }, seen).witnesses?.epoch).toBe(0);
  });

  it.each<[string, Facts, 0 | 3 | 4]>([
    ['here', aPrimary, 0],
    ['nowhere', { ...aPrimary, gate: 'closed' }, 4],
    ['there, if its gate is open', aStandby, 0],
    ['there, if its gate is open', { ...aStandby, gate: 'open' }, 0],
    ['nowhere', { ...aStandby, other: aPrimary.other }, 4],
    ['nowhere', { ...aPrimary, server: 'stopped', gate: 'closed', other: promoted }, 4],
  ])('is writable %s (%#)', (writable, facts, code) =>
    expect(summarizePairStatus(facts, seen)).toMatchObject({ writable, code }),
  );

  it.each<[string | null, string, Partial<VoterReports>]>([
    ['db1', 'a majority of the witnesses', { own: undefined, other: undefined, witnesses: [lent, lent, undefined] }],
    ['db1', 'the voter of the other site', { own: lent, other: undefined, witnesses: [] }],
    [null, 'its own voter and one witness', { own: undefined, other: lent, witnesses: [lent, undefined, undefined] }],
    [null, 'no voter, after its expiry', allSay({ ...lent, waitMs: 0 })],
  ])('names the holder %s if the lease of db1 runs at %s', (holder, _, reports) =>
    expect(summarizePairStatus({ ...aStandby, reports: { ...later, ...reports } }, seen).lease?.holder).toBe(holder),
  );

  it('is degraded without the watch, or without the voter of this site', () => {
    expect(summarizePairStatus(aStandby, { ...seen, watch: 'stopped' }).code).toBe(3);
    expect(summarizePairStatus({ ...aStandby, reports: { ...allSay(lent), own: undefined } }, seen).code).toBe(3);
  });

  it('is degraded without a lag', () => expect(summarizePairStatus(aPrimary, unseen).code).toBe(3));
});

describe('the lag', () => {
  it('of a primary is what its standby has not received, and of a standby what it has not received itself', () => {
    expect(calculateLagBytes(aPrimary, { here: 300n, sent: 100n })).toBe(200n);
    expect(calculateLagBytes(aPrimary, { here: 100n, sent: 300n })).toBe(0n);
    expect(calculateLagBytes(aStandby, { here: 40n, sent: 1n })).toBe(60n);
  });

  it('is unknown without both positions, and without a primary', () => {
    const unknown = [
      calculateLagBytes(aPrimary, { here: 1n, sent: undefined }),
      calculateLagBytes(aPrimary, { here: undefined, sent: 1n }),
    ];
    const both = { here: 1n, sent: 1n };
    expect([...unknown, calculateLagBytes({ ...aStandby, server: 'stopped' }, both)]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    expect([
      calculateLagBytes({ ...aStandby, other: silent }, both),
      calculateLagBytes({ ...aStandby, other: aPrimary.other }, both),
    ]).toEqual([undefined, undefined]);
  });
});

describe('to do', () => {
  const stopped: Facts = { ...aPrimary, server: 'stopped', gate: 'closed' };
  const rogue: Facts = { ...aStandby, server: 'primary', streams: false };
  const blocked = { ...aPrimary, reports: later };
  const away: Facts = { ...aStandby, other: silent };
  const expired = allSay({ ...lent, waitMs: 0 });
  const by = 'db1: cfha sites check-start';

  it.each<[string, Facts, Partial<Parameters<typeof summarizePairStatus>[1]>]>([
    [
      'the database here is starting or stopping: if that lasts for 60 s, check its log',
      { ...aPrimary, server: 'starting' },
      {},
    ],
    ['the database here runs, but does not answer: check its log', { ...aPrimary, server: 'hung' }, {}],
    [
      `start the database here (${by}), because db2 is a standby; if it cannot start, run cfha sites failover on db2, which gives up the commits that only this site has`,
      stopped,
      {},
    ],
    [
      'start the database here (db2: cfha sites check-start), because db1 is a standby; if it cannot start, run cfha sites failover on db1, which gives up the commits that only this site has',
      { ...stopped, site: 'second' },
      {},
    ],
    [
      'cfha sites failover on db2: it is a standby, and this site cannot be the primary',
      { ...stopped, reports: later },
      {},
    ],
    [
      'cfha sites failover on db2: it is a standby, and this site cannot be the primary',
      { ...stopped, startsAs: 'nothing' },
      {},
    ],
    [
      `both sites run as primaries: run cfha sites rejoin on the site with the lower epoch (cfha sites status --both), or on the second site if the epochs are equal. ${rejoinWarning}`,
      { ...aPrimary, gate: 'closed', other: promoted, reports: allSay(undefined) },
      {},
    ],
    ['the failover service does not run here: systemctl start cfha-global-watch', aStandby, { watch: 'stopped' }],
    [
      'find out why db1 does not answer this site: db1 still holds the lease, so this site is not promoted',
      { ...away, reports: allSay(lent), state: { ...away.state, failures: 9 } },
      {},
    ],
    [
      'bring db1 back, or see in /var/log/pgsql-standby-check-promote.log why this site is not promoted yet',
      { ...away, reports: undefined, state: { ...away.state, failures: 9 } },
      {},
    ],
    ['wait: the recovery here advances: 9 MB left', away, { recovery: { advances: true, says: '9 MB left' } }],
    [
      'find out why the recovery here has not advanced in the last second: no space',
      away,
      { recovery: { advances: false, says: 'no space' } },
    ],
    ['nothing', aStandby, { watch: 'cron' }],
    [
      'the voter of this site does not answer: systemctl status cfha-global-keeper',
      { ...aStandby, reports: { ...later, own: undefined } },
      {},
    ],
    [
      `start the database here, because the witnesses name this site as the primary (${by}); then run cfha sites rejoin on db2, which was promoted outside cfha. ${rejoinWarning}`,
      { ...stopped, other: promoted },
      {},
    ],
    [`cfha sites rejoin on db1. ${rejoinWarning}`, { ...stopped, other: promoted, reports: later }, {}],
    [
      `start the database of the site that was the primary last (${by}; db2: systemctl start postgresql)`,
      { ...stopped, other: silent, reports: undefined },
      {},
    ],
    [
      `start the database on db1, because the witnesses report no later primary (${by})`,
      { ...stopped, other: silent },
      {},
    ],
    [
      `start the database on db2, because the witnesses report no later primary (cfha status there). If db2 is lost, start the standby here (${by})`,
      { ...stopped, startsAs: 'standby', other: silent, reports: later, isOtherRegion: true },
      {},
    ],
    [
      'bring db1 back: db2 was promoted outside cfha. If db1 is lost, give up the commits that only db1 has: cfha sites failover, on db2',
      { ...rogue, other: silent, reports: expired },
      {},
    ],
    [
      `cfha sites rejoin on db2: its database was promoted outside cfha, and the witnesses name db1 as the primary. ${rejoinWarning}`,
      rogue,
      {},
    ],
    [
      `cfha sites rejoin on db2: its database was promoted outside cfha, and the witnesses name db1 as the primary. ${rejoinWarning}`,
      { ...aPrimary, other: promoted },
      {},
    ],
    [
      'cfha sites switchover on db2: it has acquired the last epoch (turn as the primary) without being promoted, so db1 cannot renew its lease',
      { ...aStandby, reports: later, state: { ...aStandby.state, epoch: 2 } },
      {},
    ],
    [
      'bring db2 back; or switch db2 off, then run cfha sites confirm-off db2 here, which gives up the commits that only db2 has',
      { ...aPrimary, other: silent, gate: 'closed', reports: undefined, needsConfirmation: true },
      {},
    ],
    [
      `find out why db2 does not answer, then run cfha sites rejoin there. ${rejoinWarning}`,
      { ...aPrimary, other: silent },
      {},
    ],
    [
      'cfha sites switchover on db2: it has acquired a later epoch (turn as the primary) without being promoted, so this site cannot renew its lease',
      blocked,
      {},
    ],
    [
      'cfha admits clients, but no witness reaches the port: check the other firewalls',
      aPrimary,
      { outside: { reached: 0, tried: 3 } },
    ],
    ['nothing', aPrimary, { outside: { reached: 1, tried: 3 } }],
    [
      'find out why the witnesses do not answer: no failover is possible without them',
      { ...aPrimary, reports: allSay(undefined) },
      {},
    ],
    [
      'the port of the primary is closed to clients: journalctl -u cfha-global-watch shows why',
      { ...aPrimary, gate: 'closed' },
      { outside: { reached: 0, tried: 3 } },
    ],
    [
      'wait for the promotion here, or bring db1 back: 0 of 2 checks have failed. If that count stands still, see /var/log/pgsql-standby-check-promote.log',
      away,
      {},
    ],
    [
      'bring db1 back: db2 has no record of streaming from it, and is not promoted. If db1 is lost, give up the commits that only db1 has: cfha sites failover --accept-loss, on db2',
      { ...away, reports: expired, state: { ...away.state, followed: 0 } },
      {},
    ],
    [
      'bring db2 back: without failover.rejoin, db1 is never promoted automatically. If db2 is lost, give up the commits that only db2 has: cfha sites failover, on db1',
      { ...away, site: 'first', reports: undefined },
      {},
    ],
    [
      'neither site is the primary: run cfha sites failover on the site with the newer WAL (db2 or db1)',
      { ...aStandby, other: aPrimary.other },
      {},
    ],
    ['find out why the standby does not stream: check its log', aStandby, { lag: undefined }],
    ['nothing', aStandby, {}],
  ])('is: %s (%#)', (todo, facts, more) => expect(summarizePairStatus(facts, { ...seen, ...more }).todo).toBe(todo));
});
