import { describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { parsePairSpec } from '../../../../sites/config/pair-file.ts';
import { findOtherSite, siteNames, type SiteName } from '../../../../sites/config/site-name.ts';
import type { Facts, Step } from '../../../../sites/rules/facts.ts';
import { judgeSite } from '../pretend-status.ts';
import {
  findConfirmationObstacle,
  findFailoverObstacle,
  findGateOpeningObstacle,
  planRejoin,
  type SignsOfLife,
} from '../../../../sites/rules/role-change.ts';
import { decideSiteSteps } from '../../../../sites/rules/situations.ts';
import { aGlobalFile, allSay, aPrimary, aStandby, silent } from '../pretend-sites.ts';

const noSigns: SignsOfLife = { isPostgresPortOpen: false, isSshPortOpen: false, reportsStopped: false };
const alone: Facts = { ...aStandby, other: silent, streams: false, reports: undefined, needsConfirmation: true };
const returned: Facts = { ...aPrimary, other: silent, gate: 'closed', reports: undefined, needsConfirmation: true };
const withWitnesses = (waitMs: number, more = {}): Facts => ({
  ...alone,
  needsConfirmation: false,
  reports: { ...allSay({ epoch: 1, holder: 'first', waitMs }), other: undefined, ...more },
});
const consent = { received: 0n, acceptLoss: false };
const confirm = (facts: Facts, signs = noSigns): string =>
  findConfirmationObstacle(facts, signs) ??
  findFailoverObstacle(facts, { ...consent, isConfirmedOff: true }) ??
  'accepted';

it('a promoted site opens its gate unless the other site has started as a primary meanwhile', () => {
  expect(findGateOpeningObstacle(returned)).toBeUndefined();
  expect(findGateOpeningObstacle({ ...returned, other: aPrimary.other })).toBeUndefined();
  expect(findGateOpeningObstacle({ ...returned, other: aStandby.other })).toContain('stays closed');
});

describe('confirm-off', () => {
  it.each<[string, Facts, Partial<SignsOfLife>, string]>([
    ['a silent primary', alone, {}, 'accepted'],
    ['on a primary that has started alone', returned, {}, 'accepted'],
    ['a host that reports a stopped database', alone, { isSshPortOpen: true, reportsStopped: true }, 'accepted'],
    ['an expired lease', withWitnesses(0), {}, 'accepted'],
    ['a primary that answers', { ...alone, other: aStandby.other }, {}, 'its database answers'],
    ['a standby that answers', { ...alone, other: aPrimary.other }, {}, 'its database answers'],
    ['a hung primary', alone, { isPostgresPortOpen: true, reportsStopped: true }, 'port accepts connections'],
    ['a host that runs', alone, { isSshPortOpen: true }, 'db1 runs'],
    ['a voter that answers', withWitnesses(0, { other: aStandby.reports?.other }), {}, 'db1 runs'],
    ['a lease', withWitnesses(2001), {}, 'holds the lease for another 3 s'],
    ['lost witnesses', withWitnesses(0, { witnesses: [undefined, undefined, undefined] }), {}, 'too few witnesses'],
    ['a pair that fails over by itself', { ...alone, needsConfirmation: false }, {}, 'when it returns'],
    ['on a stopped server', { ...alone, server: 'stopped' }, {}, 'start it first'],
  ])('%s', (_, facts, signs, expected) => expect(confirm(facts, { ...noSigns, ...signs })).toContain(expected));

  it.each([alone, returned])('is the remedy that status and failover name: %#', (facts) => {
    const remedy = `cfha confirm-off ${facts.hosts[findOtherSite(facts.site)]}`;
    const unseen = { here: undefined, there: undefined, lag: undefined, seconds: undefined };
    expect(judgeSite(facts, unseen).todo).toContain(remedy);
    expect(findFailoverObstacle(facts, consent)).toContain(remedy);
  });

  it('replaces automatic failover only in a pair without witnesses', () => {
    const file = { ...aGlobalFile, failover: { automatic: false } };
    expect(parsePairSpec(stringify(file))).toMatchObject({ problems: [{ path: 'failover.automatic' }] });
    expect(parsePairSpec(stringify({ ...file, witnesses: undefined }))).toHaveProperty('spec');
  });
});

type Host = Readonly<{ isOn: boolean; role: 'primary' | 'standby'; runs: boolean; isOpen: boolean; timeline: number }>;
type World = Readonly<Record<SiteName, Host> & { isLinked: boolean }>;

function look(world: World, site: SiteName, needsConfirmation: boolean): Facts {
  const [{ role, runs, isOpen, timeline }, there] = [world[site], world[findOtherSite(site)]];
  const answer = { answers: true, inRecovery: there.role === 'standby', timeline: there.timeline } as const;
  return {
    ...alone,
    site,
    needsConfirmation,
    timeline,
    limit: 1,
    startsAs: role,
    server: runs ? role : 'stopped',
    gate: isOpen ? 'open' : 'closed',
    other: world.isLinked && there.runs ? { ...answer, systemId: '7', position: 0n } : silent,
  };
}

const promote = (host: Host): Host =>
  host.role === 'primary' ? host : { ...host, role: 'primary', timeline: host.timeline + 1 };

function takeStep(host: Host, step: Step): Host {
  if (step.do === 'promote') return promote(host);
  if (step.do === 'stop server') return { ...host, runs: false };
  return step.do === 'open gate' || step.do === 'close gate' ? { ...host, isOpen: step.do === 'open gate' } : host;
}

/**
 * Returns each state that one event on this site can cause. The administrator confirms only what is true, or what the
 * site can check.
 */
function listNextHosts(world: World, site: SiteName, needsConfirmation: boolean): readonly Host[] {
  const [host, there] = [world[site], world[findOtherSite(site)]];
  if (!host.isOn) return [{ ...host, isOn: true }];
  const facts = look(world, site, needsConfirmation);
  const signs = { isPostgresPortOpen: there.runs, isSshPortOpen: true, reportsStopped: !there.runs && !there.isOpen };
  const isConfirmed = there.isOn
    ? world.isLinked && confirm(facts, signs) === 'accepted'
    : confirm(facts) === 'accepted';
  const takesOver = isConfirmed || findFailoverObstacle(facts, consent) === undefined;
  const rejoins = 'way' in planRejoin(facts, { clone: false });
  return [
    { ...host, isOn: false, runs: false, isOpen: false },
    { ...host, runs: !host.runs },
    decideSiteSteps(facts).steps.reduce(takeStep, host),
    ...[{ ...promote(host), isOpen: true }].filter(() => takesOver),
    ...[{ ...host, role: 'standby', runs: true, isOpen: false, timeline: there.timeline } as const].filter(
      () => rejoins,
    ),
  ];
}

/** Returns every state that a healthy pair can reach, up to the fifth timeline. */
function explore(needsConfirmation: boolean): readonly World[] {
  const first: Host = { isOn: true, role: 'primary', runs: true, isOpen: true, timeline: 1 };
  const start: World = { first, second: { ...first, role: 'standby', isOpen: false }, isLinked: true };
  const worlds = new Map([[JSON.stringify(start), start]]);
  for (const world of worlds.values()) {
    const changed = siteNames.flatMap((site) =>
      listNextHosts(world, site, needsConfirmation)
        .filter(({ timeline }) => timeline <= 5)
        .map((host) => ({ ...world, [site]: host })),
    );
    for (const next of [...changed, { ...world, isLinked: !world.isLinked }]) worlds.set(JSON.stringify(next), next);
  }
  return [...worlds.values()];
}

describe('in every order of cuts, power losses, restarts and commands, a pair without witnesses', () => {
  const hasTwoOpenGates = ({ first, second }: World): boolean => first.isOpen && second.isOpen;
  it('opens at most one gate with failover.automatic: false', () => {
    const worlds = explore(true);
    expect(worlds.find(hasTwoOpenGates)).toBeUndefined();
    expect(worlds.some(({ first, second }) => second.isOpen && first.runs && first.role === 'primary')).toBe(true);
  });
  it('can open two gates otherwise', () => expect(explore(false).some(hasTwoOpenGates)).toBe(true));
});
