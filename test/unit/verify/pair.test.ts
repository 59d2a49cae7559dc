import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it, test } from '@jest/globals';
import { buildRepairScript } from '../../../verify/drills/repairs.ts';
import { pairSchema } from '../../../sites/config/schema.ts';
import type { SiteView } from '../../../sites/status/judge/site-view.ts';
import { selectDrills } from '../../../verify/drills/series.ts';
import { inspectPair, type InspectedSite, type SiteSetup } from '../../../sites/status/judge/inspection.ts';
import { buildSiteView, type Measurements } from '../../../sites/status/own-view.ts';
import type { Facts } from '../../../sites/rules/facts.ts';
import { allSay, aPrimary, aStandby } from '../sites/pretend-sites.ts';
import { pairDrills } from '../../../verify/sites/drills.ts';
import type { PairBaseline } from '../../../verify/sites/drill-parts.ts';
import { formatStatusJson, parseStatus } from '../../../sites/status/status-json.ts';
import { createPairPage } from '../../../verify/sites/report-page.ts';
import { findPairProblems, listRebootedSites } from '../../../verify/sites/observation.ts';
import { formatHtmlReport } from '../../../verify/report/html.ts';
import { judgeVerification } from '../../../verify/report/text.ts';
import { callWith } from '../../../lib/host/node-calls/call.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { buildSiteRequest, siteFactsCall } from '../../../verify/sites/site-facts.ts';

const spec = pairSchema.parse({
  first: { host: 'db1', address: '10.77.0.11' },
  second: { host: 'db2', address: '10.77.0.12' },
  database: { name: 'vmdb', user: 'app', passfile: '/no/such/pgpass' },
  postgres: { programs: '/no/such/bin', data: '/no/such/data', service: 'postgresql@15-main' },
  failover: { failures: 2, interval: 1 },
});

const setup: SiteSetup = {
  cfha: 'cfha 1.4.0',
  server: 'postgres (PostgreSQL) 15.14',
  systemId: '7001',
  isWatchEnabled: true,
  isServerEnabled: false,
  passfile: { mode: 0o600, isOwnedByRoot: false },
  isArchiveReadable: true,
  space: { dataBytes: 1000, freeBytes: 5000 },
};
const kept = { from: '0/2000028', bytes: '16777272', limit: '4294967296', lost: false, small: false, foreign: false };

type Change = Readonly<{
  facts?: Partial<Facts>;
  seen?: Partial<Measurements>;
  view?: Partial<SiteView>;
  setup?: Partial<SiteSetup>;
  clockSeconds?: number;
}>;

function aView(base: Facts, { facts, seen, view }: Change = {}): SiteView {
  const measured = { here: '0/3000060', there: '0/3000060', lag: 0n, seconds: 0, outside: { reached: 3, tried: 3 } };
  return { ...buildSiteView({ ...base, ...facts }, { ...measured, ...seen }), kept, ...view };
}

function aSite(base: Facts, change: Change): InspectedSite {
  const status = aView(base, change);
  return {
    host: status.here.host,
    status,
    setup: { ...setup, ...change.setup },
    clockSeconds: change.clockSeconds ?? 0,
  };
}

const aPair = (first: Change = {}, second: Change = {}) => [aSite(aPrimary, first), aSite(aStandby, second)];
const primary = aView(aPrimary);
const standby = aView(aStandby);

/** Leaves out what the pretended sites have not measured. */
const listFaults = (sites: readonly InspectedSite[]): readonly string[] => [
  ...new Set(
    inspectPair(sites)
      .flatMap(({ findings }) => findings)
      .filter(({ answer }) => answer !== 'unknown')
      .map(({ code, severity }) => `${code} ${severity}`),
  ),
];

const witnesses = { answer: 3, of: 3, needed: 2, epoch: 1 };
const bare = { facts: { reports: undefined } };
const ofSecond = allSay({ epoch: 1, holder: 'second', waitMs: 900 });
const archiving = { warnings: { value: [{ code: 'ARCHIVE_FAILING', says: 'db1 cannot archive WAL' }], within: 10 } };

describe('the inspection of a pair', () => {
  it('finds nothing in a healthy pair', () => expect(listFaults(aPair())).toEqual([]));

  it.each<[string, readonly InspectedSite[]]>([
    ['UNREACHABLE critical', [aSite(aPrimary, {}), { host: 'db2', silent: 'Connection refused' }]],
    ['STANDBY_DISCONNECTED critical', aPair({}, { setup: { systemId: '7002' } })],
    ['SERVERS_DIFFER critical', aPair({}, { setup: { server: 'postgres (PostgreSQL) 16.1' } })],
    ['VERSIONS_DIFFER warning', aPair({}, { setup: { cfha: 'cfha 1.3.0' } })],
    ['GATE_UNUSABLE critical', aPair({}, { facts: { gate: 'open' } })],
    ['GATE_CLOSED critical', aPair({ facts: { gate: 'closed' } })],
    [
      'FAILBACK_PENDING critical',
      aPair({ facts: { site: 'second', reports: ofSecond } }, { facts: { site: 'first', reports: ofSecond } }),
    ],
    ['STANDBY_DISCONNECTED critical', aPair({}, { facts: { streams: false }, seen: { lag: undefined } })],
    ['STANDBY_LAGGING warning', aPair({}, { view: { lag: { bytes: String(20 * 2 ** 20) } } })],
    ['WITNESS_SILENT warning', aPair({ view: { witnesses: { ...witnesses, answer: 2 } } })],
    ['WITNESSES_MISSING warning', aPair(bare, bare)],
    ['GATE_CLOSED warning', aPair({ view: { witnesses: { ...witnesses, epoch: 5 } } })],
    ['PORT_UNREACHABLE warning', aPair({ seen: { outside: { reached: 2, tried: 3 } } })],
    ['WATCH_STOPPED critical', aPair({}, { seen: { watch: 'stopped' } })],
    ['BOOT_UNITS_WRONG critical', aPair({}, { setup: { isWatchEnabled: false } })],
    ['STARTED_ELSEWHERE critical', aPair({ setup: { isServerEnabled: true } })],
    ['PASSFILE_UNUSABLE critical', aPair({}, { setup: { passfile: { mode: 0o644, isOwnedByRoot: false } } })],
    ['PASSFILE_UNUSABLE critical', aPair({}, { setup: { passfile: { mode: 0o600, isOwnedByRoot: true } } })],
    ['PASSFILE_UNUSABLE critical', aPair({}, { setup: { passfile: undefined } })],
    ['ARCHIVE_FAILING critical', aPair({ seen: { tests: { measurements: archiving } } })],
    ['ARCHIVE_UNREADABLE warning', aPair({}, { setup: { isArchiveReadable: false } })],
    ['WAL_NOT_KEPT warning', aPair({}, { view: { kept: { ...kept, from: null, limit: null } } })],
    ['CLONE_IMPOSSIBLE warning', aPair({ setup: { space: { dataBytes: 5000, freeBytes: 1000 } } })],
    ['CLOCKS_APART advice', aPair({}, { clockSeconds: -61 })],
  ])('finds only %s (%#)', (fault, sites) => expect(listFaults(sites)).toEqual([fault]));

  it('lets the second site of a pair without witnesses start at boot, and a site with cron do without a slot', () => {
    const second = {
      ...bare,
      setup: { isServerEnabled: true, isWatchEnabled: false },
      view: { watch: 'cron', kept: undefined },
    } as const;
    expect(listFaults(aPair(bare, second))).toEqual(['WITNESSES_MISSING warning']);
  });

  it('compares nothing if a site does not answer', () => {
    const verdicts = inspectPair([aSite(aPrimary, {}), { host: 'db2', silent: 'Connection refused' }]);
    expect(verdicts.find(({ name }) => name === 'same_data')?.state).toBe('unknown');
  });
});

describe('the status of a site', () => {
  it('is parsed, but not if it is truncated or garbage', () => {
    const text = formatStatusJson(primary).json;
    expect(parseStatus(text)).toEqual(primary);
    for (const wrong of [
      '',
      'null',
      '7',
      '[]',
      '{}',
      '"here"',
      'cfha: no',
      '{"here":1}',
      text.slice(0, -1),
      text.slice(0, 20),
      '\0'.repeat(1000),
    ])
      expect(parseStatus(wrong)).toBeUndefined();
  });

  it('shows why the pair is not healthy', () => {
    expect(findPairProblems({ db1: primary, db2: standby }, { primary: 'db1', standby: 'db2' })).toEqual([]);
    expect(findPairProblems({ db1: primary, db2: undefined }, { primary: 'db1', standby: 'db2' })).toEqual([
      'db2 does not stream (no answer)',
    ]);
    expect(findPairProblems({ db1: standby, db2: primary }, { primary: 'db1', standby: 'db2' })).toHaveLength(2);
  });
});

const fencing = { agent: 'fence_xvm', attributes: { password: "it's secret" }, hosts: { db1: 'vm1', db2: 'vm2' } };

describe('the scripts', () => {
  const situation: PairBaseline = {
    primary: 'db1',
    standby: 'db2',
    hasWitnesses: true,
    service: "odd'name",
    user: 'postgres',
    data: '/data',
    addresses: { db1: '10.77.0.11', db2: '10.77.0.12' },
    mode: 'async',
    failoverSeconds: 2,
    sshPort: 22,
    runsOnSite: false,
    fencing,
  };
  const texts = pairDrills.flatMap((drill) => [
    ...drill
      .steps(situation)
      .flatMap((step) => (step.do === 'run' && typeof step.script === 'string' ? [step.script] : [])),
    buildRepairScript(drill.undo(situation)),
  ]);

  test.each(texts)('have valid shell syntax: %s', (text) => {
    expect(spawnSync('sh', ['-n'], { input: text, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
  });
});

it('a site without PostgreSQL reports its facts', async () => {
  const found = await callWith(localExec, siteFactsCall, { ...buildSiteRequest(spec, 'first'), user: 'nobody' });
  expect(found).toMatchObject({ server: '', isWatchEnabled: false, isServerEnabled: false, isArchiveReadable: true });
  expect([found.passfile, found.systemId, found.space]).toEqual([undefined, undefined, undefined]);
}, 30_000);

describe('the drills of a pair', () => {
  it('are selected by name; an unknown name is returned', () => {
    expect(selectDrills(pairDrills, [])).toBe(pairDrills);
    expect(selectDrills(pairDrills, ['line', 'stop'])).toMatchObject([
      { name: 'stop', isRequired: true },
      { name: 'line', isRequired: true },
    ]);
    expect(selectDrills(pairDrills, ['stop', 'flood'])).toEqual({ unknown: 'flood' });
  });

  it('prove the names of the machines before the device cuts a power', () => {
    expect(selectDrills(pairDrills, ['power'])).toMatchObject([{ name: 'fence' }, { name: 'power', needs: 'fence' }]);
  });

  it.each<[string, Partial<PairBaseline>, readonly string[]]>([
    ['never, with witnesses and a device', {}, []],
    ['without witnesses, if they could make two primaries', { hasWitnesses: false }, ['freeze', 'line', 'isolation']],
    ['without a device, if they switch a site off', { fencing: undefined }, ['fence', 'power']],
    ['without an automatic failover', { needsConfirmation: true }, ['stop', 'crash', 'fence', 'power']],
    [
      'on a site, if they need a client outside',
      { runsOnSite: true },
      ['freeze', 'line', 'isolation', 'fence', 'power'],
    ],
  ])('are refused %s', (_, change, names) => {
    const baseline = { hasWitnesses: true, fencing, ...change } as PairBaseline;
    expect(pairDrills.filter(({ refuse }) => refuse?.(baseline) !== undefined).map(({ name }) => name)).toEqual(names);
  });

  it('count a site as rebooted only if both of its boot IDs are known and differ', () => {
    const booted = (boot?: string) => ({ ...primary, boot });
    const before = { a: booted('1'), b: booted('1'), c: booted('1'), d: booted(), e: booted('1') };
    const now = { a: booted('2'), b: booted('1'), c: booted(), d: booted('2'), e: undefined };
    expect(listRebootedSites(now, before)).toEqual(['a']);
  });
});

test('docs/sites/sites-operate.md names every drill', () => {
  const page = readFileSync(new URL('../../../docs/sites/sites-operate.md', import.meta.url), 'utf8');
  const names = pairDrills.map(({ name }) => name);
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

describe('the report', () => {
  it('has the form of a region’s report', () => {
    const sites = aPair({}, { setup: { server: '<b>' } });
    const findings = {
      subject: 'pair',
      verdicts: inspectPair(sites),
      drills: [],
      refused: undefined,
      changed: ['db1: a table'],
      beganMs: 0,
      endedMs: 60_000,
      sites,
    } as const;
    expect(judgeVerification(findings).says).toContain('the pair has changed');
    const html = formatHtmlReport(findings, createPairPage(findings, spec));
    expect(html).toContain('<h1>cfha verify: db1 and db2</h1>');
    expect(html).toContain('&lt;b&gt;');
    expect(html).not.toContain('<b>');
  });
});
