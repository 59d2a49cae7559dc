// What a site does in each situation: every step with its values, and every line of the log.
import { describe, expect, it } from '@jest/globals';
import type { Facts, LogLine, Step } from '../../../../sites/rules/facts.ts';
import { isSiteEligible, findSituation } from '../../../../sites/rules/classification.ts';
import { formatLogLine } from '../../../../sites/rules/log-line.ts';
import { findFailoverObstacle, planRejoin, findSwitchoverObstacle } from '../../../../sites/rules/role-change.ts';
import { isFailureCountDue } from '../../../../sites/rules/look-schedule.ts';
import { decideSiteSteps } from '../../../../sites/rules/situations.ts';
import {
  isSupersededByOtherSite,
  isOtherPrimaryPromotedLater,
  holdsLastEpoch,
  isRogue,
  formatOtherRogueWarning,
} from '../../../../sites/rules/step-down.ts';
import { listPossibleHostFiles, listHostFiles } from '../../../../sites/rules/host-files.ts';
import { allSay, aPrimary, aStandby, silent } from '../pretend-sites.ts';
import { rejoinWarning } from '../../../../sites/rules/loss/rejoin-warning.ts';

const free = allSay({ epoch: 1, holder: 'first', waitMs: 0 });
const promoted = { answers: true, inRecovery: false, timeline: 2, systemId: '7', position: 100n } as const;
const state = (epoch: number, requested: number = epoch, followed = 0, failures = 0) => ({
  epoch,
  requested,
  followed,
  failures,
});
const down: Facts = { ...aStandby, other: silent, streams: false, state: state(0, 0, 1, 1), reports: free };
const save = (changes: Partial<Facts['state']>): Step => ({ do: 'save state', state: changes });
const closing: readonly Step[] = [
  { do: 'close gate', because: expect.any(String) as unknown as string },
  { do: 'end sessions' },
];
const isDown: LogLine = ['INFO', 'db1 is down: connect ETIMEDOUT'];
const promotion = (epoch: number, ms = 2000): readonly Step[] => [
  { do: 'promote', loss: { ...aStandby.loss, ms } },
  save({ failures: 0 }),
  { do: 'renew lease', epoch },
];
const request = (epoch: number): readonly Step[] => [
  save({ requested: epoch }),
  { do: 'acquire lease', epoch },
  save({ epoch }),
];
const atLimit = (text: string): readonly LogLine[] => [isDown, ['INFO', `2 failures reached, ${text}`]];

type Row = readonly [title: string, facts: Facts, log: readonly LogLine[], steps: readonly Step[]];

const rows: readonly Row[] = [
  [
    'makes a gate that is not there',
    { ...aPrimary, gate: 'absent' },
    [['WARNING', 'The gate (packet filter) is missing: creating it, closed']],
    [{ do: 'make gate' }],
  ],
  [
    'closes an open gate before a stopped server',
    { ...aPrimary, server: 'stopped' },
    [['DEBUG', 'PostgreSQL is not running locally.']],
    closing,
  ],
  [
    'closes no gate twice',
    { ...aPrimary, server: 'starting', gate: 'closed' },
    [['DEBUG', 'PostgreSQL is not running locally.']],
    [],
  ],
  [
    'lets the lease of a hung server expire',
    { ...aPrimary, server: 'hung' },
    [['WARNING', 'The local database does not answer: its lease is not renewed.']],
    [],
  ],
  [
    'only reports a hung server without witnesses',
    { ...aPrimary, server: 'hung', reports: undefined },
    [['WARNING', 'The local database does not answer.']],
    [],
  ],
  [
    'renews its lease',
    aPrimary,
    [['INFO', "I'm already the primary, nothing to do."]],
    [{ do: 'renew lease', epoch: 1 }],
  ],
  [
    'renews its lease beside a rogue primary',
    { ...aPrimary, other: promoted },
    [['ERROR', formatOtherRogueWarning(aPrimary)]],
    [{ do: 'renew lease', epoch: 1 }],
  ],
  [
    'leaves an open gate open without witnesses',
    { ...aPrimary, reports: undefined },
    [['INFO', "I'm already the primary, nothing to do."]],
    [],
  ],
  [
    'opens its gate without witnesses',
    { ...aPrimary, reports: undefined, gate: 'closed' },
    [['INFO', 'Opening port']],
    [{ do: 'open gate' }],
  ],
  [
    'acquires the first epoch',
    { ...aPrimary, state: state(0), reports: allSay({ epoch: 0, holder: undefined, waitMs: 0 }) },
    [['INFO', 'Beginning the first epoch, 1']],
    [...request(1), { do: 'renew lease', epoch: 1 }],
  ],
  [
    'uses an epoch that was granted',
    { ...aPrimary, state: state(0, 1) },
    [['INFO', 'The voters have granted epoch 1 to this site: continuing with it']],
    [save({ epoch: 1 }), { do: 'renew lease', epoch: 1 }],
  ],
  ['follows a primary', aStandby, [['DEBUG', 'Primary db1 is up, nothing to do.']], []],
  [
    'closes the gate of a standby',
    { ...aStandby, gate: 'open' },
    [['DEBUG', 'Primary db1 is up, nothing to do.']],
    closing,
  ],
  [
    'saves the epoch that it follows, and forgets failures',
    { ...aStandby, state: state(0, 0, 0, 1) },
    [['INFO', 'Resetting failure count to 0']],
    [save({ failures: 0 }), save({ followed: 1 })],
  ],
  [
    'follows no epoch without its WAL',
    { ...aStandby, streams: false, state: state(0) },
    [['DEBUG', 'Primary db1 is up, nothing to do.']],
    [],
  ],
  [
    'reports two standbys',
    { ...aStandby, other: aPrimary.other, gate: 'open' },
    [
      [
        'WARNING',
        'db1 answers, but it is a standby as well. No site is the primary: run cfha status, which names the site to promote',
      ],
    ],
    closing,
  ],
  [
    'counts a failed check',
    { ...down, state: state(0, 0, 1) },
    [isDown, ['INFO', 'Current failure count 1 less than threshold 2, waiting']],
    [save({ failures: 1 })],
  ],
  [
    'is not promoted by failed checks as the first site',
    { ...down, site: 'first' },
    [
      ['INFO', 'db2 is down: connect ETIMEDOUT'],
      ['INFO', 'Only an administrator promotes the first site: run cfha failover --to db1'],
    ],
    [save({ failures: 2 })],
  ],
  ['is promoted at the limit', down, atLimit('promoting myself to primary'), [...request(2), ...promotion(2)]],
  [
    'waits for the rest of a short lease',
    { ...down, reports: allSay({ epoch: 1, holder: 'first', waitMs: 1500 }) },
    atLimit('promoting myself to primary'),
    [{ do: 'wait', ms: 1595 }, ...request(2), ...promotion(2, 3500)],
  ],
  [
    'does not wait for a longer lease',
    { ...down, reports: allSay({ epoch: 1, holder: 'first', waitMs: 1501 }) },
    atLimit('waiting 1501 ms until the other site’s lease has expired'),
    [save({ failures: 2 })],
  ],
  [
    'waits for witnesses that disagree',
    {
      ...down,
      reports: {
        ...allSay({ epoch: 1, holder: 'first', waitMs: 0 }),
        witnesses: [1, 2, 3].map((epoch) => ({ epoch, holder: 'first' as const, renewed: true, waitMs: 0 })),
      },
    },
    atLimit('but the witnesses disagree about the last primary: not promoting myself'),
    [save({ failures: 2 })],
  ],
  [
    'waits for more witnesses',
    { ...down, reports: allSay(undefined) },
    atLimit('but too few witnesses answer, or this site’s own voter does not: not promoting myself'),
    [save({ failures: 2 })],
  ],
  [
    'is not promoted if it has not followed the last primary',
    { ...down, state: state(0, 0, 0, 1) },
    atLimit(
      'but this site has not streamed from the last primary, so an administrator must decide: run cfha failover --to db2, which gives up the commits that only that primary has',
    ),
    [],
  ],
  [
    'is promoted at the limit without witnesses',
    { ...down, reports: undefined, state: state(4, 4, 1, 1) },
    atLimit('promoting myself to primary'),
    [save({ epoch: 5 }), { do: 'promote', loss: aStandby.loss }, save({ failures: 0 }), { do: 'open gate' }],
  ],
  [
    'continues a promotion that was interrupted',
    { ...down, state: state(0, 2, 1, 1), reports: allSay({ epoch: 2, holder: 'second', waitMs: 0 }) },
    [['INFO', 'Continuing an interrupted promotion']],
    [save({ epoch: 2 }), ...promotion(2)],
  ],
  [
    'stops for a later epoch',
    { ...aPrimary, other: promoted, reports: allSay({ epoch: 2, holder: 'second', waitMs: 0 }) },
    [['ERROR', `db2 is the primary now. Stopping the local database; run cfha rejoin db1 here. ${rejoinWarning}`]],
    [...closing, { do: 'stop server' }, { do: 'start at boot', enabled: false }],
  ],
  [
    'stops for a later timeline without witnesses',
    { ...aPrimary, reports: undefined, other: promoted },
    [
      [
        'ERROR',
        `db2 answers as the primary of a later timeline, and the pair has no witnesses: stopping the local database. Run cfha rejoin db1 here. ${rejoinWarning}.`,
      ],
    ],
    [...closing, { do: 'stop server' }],
  ],
];

describe('a site', () => {
  it.each(rows)('%s', (_, facts, log, steps) => expect(decideSiteSteps(facts)).toEqual({ exit: 0, log, steps }));

  it.each<[string, Partial<Facts>]>([
    ['a promotion', {}],
    ['a failed check', { state: state(0, 0, 1) }],
    ['a promotion without witnesses', { reports: undefined }],
    ['a wait for a majority', { reports: allSay(undefined) }],
    ['a site that is not eligible', { state: state(0, 0, 0, 1) }],
  ])('counts no failure in a look ahead of time: %s', (_, changes) =>
    expect(decideSiteSteps({ ...down, ...changes }, false)).toEqual({
      exit: 0,
      steps: [],
      log: [['DEBUG', 'db1 is down; not counted, because only one failed check counts per failover.interval']],
    }),
  );
});

describe('the situation', () => {
  it('of a primary is not its first epoch if a voter has recorded one', () => {
    const fresh: Facts = {
      ...aPrimary,
      state: state(0, 1),
      reports: allSay({ epoch: 0, holder: undefined, waitMs: 0 }),
    };
    const with_ = (changes: Partial<NonNullable<Facts['reports']>>) =>
      findSituation({ ...fresh, reports: { ...allSay({ epoch: 0, holder: undefined, waitMs: 0 }), ...changes } });
    const at = (epoch: number, holder: 'first' | 'second') => ({ epoch, holder, renewed: true, waitMs: 0 });
    expect(findSituation(fresh)).toBe('first epoch');
    expect([with_({ own: at(1, 'first') }), with_({ own: undefined })]).toEqual(['first epoch', 'first epoch']);
    for (const report of [at(2, 'first'), at(1, 'second')])
      expect([
        with_({ own: report }),
        with_({ other: report }),
        with_({ witnesses: [undefined, undefined, report] }),
      ]).toEqual(Array(3).fill('primary'));
    expect(findSituation({ ...fresh, state: state(1) })).toBe('primary');
  });

  it('of a standby allows a promotion if it followed the last epoch, or only requested it', () => {
    const may = (own: Facts['state'], epoch: number, holder: 'first' | 'second' = 'first') =>
      isSiteEligible({ ...down, state: own }, { epoch, holder });
    expect([may(state(0, 0, 3), 3), may(state(0, 0, 2), 3), may(state(0), 0)]).toEqual([true, false, true]);
    expect([may(state(1, 3), 3, 'second'), may(state(1, 2), 3, 'second'), may(state(3, 3), 3, 'second')]).toEqual([
      true,
      false,
      false,
    ]);
    expect(may(state(1, 3), 3, 'first')).toBe(false);
  });
});

describe('a later primary there', () => {
  const alone: Facts = { ...aPrimary, reports: undefined, other: promoted };

  it('without witnesses has a later timeline, or is the first site with the same one', () => {
    const there = (changes: Partial<Facts>) => isOtherPrimaryPromotedLater({ ...alone, ...changes });
    expect([there({}), there({ timeline: 2 }), there({ timeline: 2, site: 'second' })]).toEqual([true, false, true]);
    expect([there({ timeline: 3, site: 'second' }), there({ timeline: undefined })]).toEqual([false, true]);
    expect([there({ reports: free }), there({ other: silent }), there({ systemId: '8' })]).toEqual([
      false,
      false,
      false,
    ]);
    expect(there({ other: { ...promoted, inRecovery: true } })).toBe(false);
    expect(there({ timeline: undefined, other: { ...promoted, timeline: 1 } })).toBe(true);
  });

  it('with witnesses has a later epoch, and answers', () => {
    const later = allSay({ epoch: 2, holder: 'second', waitMs: 0 });
    const there = (changes: Partial<Facts>) => isSupersededByOtherSite({ ...alone, reports: later, ...changes });
    expect([there({}), there({ reports: free }), there({ reports: undefined }), there({ other: silent })]).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });

  it('makes a promoted standby a rogue if it followed that epoch', () => {
    const rogue = (changes: Partial<Facts>) => isRogue({ ...aStandby, server: 'primary', ...changes });
    expect([
      rogue({}),
      rogue({ server: 'standby' }),
      rogue({ reports: undefined }),
      rogue({ state: state(1, 1, 1) }),
    ]).toEqual([true, false, false, false]);
    expect(rogue({ reports: allSay(undefined) })).toBe(false);
    const later = allSay({ epoch: 2, holder: 'first', waitMs: 0 });
    expect([
      rogue({ reports: later, state: state(1, 1, 1) }),
      rogue({ reports: later, state: state(1, 1, 2) }),
    ]).toEqual([false, true]);
  });

  it('is none for the holder of the last epoch', () => {
    const holds = (changes: Partial<Facts>) => holdsLastEpoch({ ...aPrimary, ...changes });
    expect([holds({}), holds({ site: 'second' }), holds({ state: state(2) }), holds({ reports: undefined })]).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });
});

it('a line of the log has the month of the reference', () => {
  const month = (n: number) => formatLogLine(['INFO', 'x'], new Date(2026, n, 1)).slice(0, 3);
  const all = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
  expect(all.map((_, n) => month(n))).toEqual(all);
  const long = formatLogLine(['INFO', 'x'.repeat(3000)], new Date(2026, 0, 1));
  expect(long).toHaveLength('Jan 01 00:00:00 INFO: '.length + 2000 + 1);
});

it('a look counts failures from nine tenths of an interval on', () => {
  const counted = (beganMs: number) => isFailureCountDue({ interval: 1, failures: 1 }, { beganMs, countedMs: 0 });
  expect([counted(899), counted(900)]).toEqual([false, true]);
});

describe('the files of a host', () => {
  const wanted = { cfha: '/c', service: 'pg', hasWitnesses: true, cron: false };
  const paths = (files: ReturnType<typeof listHostFiles>) =>
    files.map(({ path }) => path.slice(path.lastIndexOf('/') + 1));
  const common = ['cfha-global-prune.service', 'cfha-global-prune.timer', 'cfha-global'];

  it('are those of its role', () => {
    expect(paths(listHostFiles({ ...wanted, host: 'first' }))).toEqual([
      'cfha-global-gate.service',
      'cfha-global-keeper.service',
      'cfha-global-watch.service',
      'cfha-global-check-start.service',
      ...common,
    ]);
    expect(listHostFiles({ ...wanted, host: 'second', cron: true }).map(({ path }) => path)).toContain(
      '/etc/cron.d/cfha-global',
    );
    expect(listPossibleHostFiles(wanted)).toHaveLength(9);
  });

  it('start the voter in a sandbox that may write its record only', () => {
    const keeper = listHostFiles({ ...wanted, host: 'witness' })[0]?.text;
    for (const line of ['ReadWritePaths=-/var/lib/cfha', 'ProtectHome=read-only', 'ProtectProc=invisible'])
      expect(keeper).toContain(`${line}\n`);
  });
});

describe('a change of roles', () => {
  const away: Facts = { ...aPrimary, server: 'stopped', gate: 'closed', other: promoted };
  const wish = { clone: false };

  it('does not replace the data of the holder of the last epoch, but lets it follow as a standby or without data', () => {
    expect(planRejoin(away, wish)).toHaveProperty('refused');
    expect(planRejoin({ ...away, server: 'standby', startsAs: 'standby' }, wish)).toEqual({ way: 'rewind' });
    expect(planRejoin({ ...away, startsAs: 'nothing' }, wish)).toEqual({ way: 'clone' });
  });

  it('hands over with up to 16 MB to send', () => {
    const most = 16n * 1_048_576n;
    expect(findSwitchoverObstacle(aStandby, most)).toBeUndefined();
    expect(findSwitchoverObstacle(aStandby, most + 1n)).toMatch(
      /^db2 is 16777217 bytes behind, .* shows a lag below 16777216 bytes$/,
    );
    expect(findSwitchoverObstacle({ ...aStandby, other: silent }, 0n)).toMatch(/^db1 does not answer/);
  });

  it('names both sites in its reasons', () => {
    const why = (facts: Partial<Facts>) =>
      findFailoverObstacle({ ...down, ...facts }, { received: 100n, acceptLoss: false });
    expect(why({ state: state(0) })).toMatch(/^db2 may lack changes.* Start db1 again/);
    expect(why({ state: state(0), other: aPrimary.other })).toMatch(/^db2 may lack changes.* compare both databases/);
    expect(why({ other: promoted })).toMatch(/^db1 is the primary/);
    expect(why({})).toBeUndefined();
  });
});
