import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it, test } from '@jest/globals';
import { buildRepairScript } from '../../../verify/drills/repairs.ts';
import { pairSchema } from '../../../sites/config/schema.ts';
import type { PairStatus } from '../../../sites/rules/pair-status.ts';
import { selectDrills } from '../../../verify/drills/series.ts';
import { judgePairChecks, pairChecks } from '../../../verify/sites/checks.ts';
import { pairDrills } from '../../../verify/sites/drills.ts';
import type { PairBaseline } from '../../../verify/sites/drill-parts.ts';
import { parseStatus } from '../../../sites/status/status-json.ts';
import { createPairPage } from '../../../verify/sites/report-page.ts';
import {
  findPairProblems,
  listRebootedSites,
  type PairFacts,
  type SiteFacts,
} from '../../../verify/sites/observation.ts';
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

const primary: PairStatus = {
  here: { host: 'db1', site: 'first', server: 'primary', gate: 'open', timeline: 1, position: '0/3000060', epoch: 4 },
  there: { host: 'db2', server: 'standby' },
  lag: { bytes: '0', seconds: undefined },
  witnesses: { answer: 3, of: 3, needed: 3, epoch: 4 },
  outside: { reached: 3, tried: 3 },
  kept: { from: '0/2000028', bytes: '16777272', limit: '4294967296', lost: false, small: false, foreign: false },
  writable: 'here',
  todo: 'nothing',
  code: 0,
};
const standby: PairStatus = {
  ...primary,
  here: { host: 'db2', site: 'second', server: 'standby', gate: 'closed', timeline: 1, epoch: 0 },
  there: { host: 'db1', server: 'primary' },
  lag: { bytes: '0', seconds: 0 },
  writable: 'there, if its gate is open',
};
const answers = {
  cfha: 'cfha 0.2.0',
  server: 'postgres (PostgreSQL) 15.14',
  system: '7001',
  watch: 'active enabled',
  cron: '',
  boot: 'disabled',
  passfile: '600 postgres',
  archived: '12 true',
  readable: 'yes',
  bytes: '1000 5000',
};

type Changes = { readonly first?: Partial<SiteFacts>; readonly second?: Partial<SiteFacts> } & Partial<
  Pick<PairFacts, 'hasWitnesses' | 'hasArchive'>
>;

function aPair({ first, second, ...rest }: Changes = {}): PairFacts {
  return {
    first: { host: 'db1', status: primary, answers, clockSeconds: 0, ...first },
    second: { host: 'db2', status: standby, answers, clockSeconds: 0.2, ...second },
    hasWitnesses: true,
    hasArchive: true,
    ...rest,
  };
}

/** The facts for which each check fails. */
const failing: Readonly<Record<string, PairFacts>> = {
  SITES_ANSWER: { ...aPair(), second: { host: 'db2', silent: 'Connection refused' } },
  SITES_SYSTEM: aPair({ second: { answers: { ...answers, system: '7002' } } }),
  SITES_VERSION: aPair({ second: { answers: { ...answers, server: 'postgres (PostgreSQL) 16.1' } } }),
  SITES_CFHA: aPair({ second: { answers: { ...answers, cfha: 'cfha 0.1.0' } } }),
  ROLES: aPair({ second: { status: { ...standby, here: { ...standby.here, gate: 'open' } } } }),
  STREAMS: aPair({ second: { status: { ...standby, lag: { bytes: undefined, seconds: undefined } } } }),
  LAG: aPair({ second: { status: { ...standby, lag: { bytes: String(20 * 2 ** 20), seconds: 4 } } } }),
  WITNESSES: aPair({ first: { status: { ...primary, witnesses: { answer: 2, of: 3, needed: 3, epoch: 4 } } } }),
  EPOCHS: aPair({ first: { status: { ...primary, witnesses: { answer: 3, of: 3, needed: 3, epoch: 5 } } } }),
  OUTSIDE: aPair({ first: { status: { ...primary, outside: { reached: 0, tried: 3 } } } }),
  WATCH: aPair({ second: { answers: { ...answers, watch: 'inactive enabled' } } }),
  BOOT: aPair({ first: { answers: { ...answers, boot: 'enabled' } } }),
  PASSFILE: aPair({ second: { answers: { ...answers, passfile: '644 postgres' } } }),
  ARCHIVE: aPair({ first: { answers: { ...answers, archived: '12 false' } } }),
  ARCHIVE_READ: aPair({ second: { answers: { ...answers, readable: '' } } }),
  KEPT: aPair({
    second: {
      status: { ...standby, kept: { from: null, bytes: '0', limit: null, lost: false, small: false, foreign: false } },
    },
  }),
  SPACE: aPair({ first: { answers: { ...answers, bytes: '5000 1000' } } }),
  CLOCKS: aPair({ second: { clockSeconds: -61 } }),
};

const verdicts = (facts: PairFacts, verdict: string) =>
  judgePairChecks(facts)
    .filter((one) => one.state === verdict)
    .map(({ name }) => name.toUpperCase());

describe('the checks of a pair', () => {
  it('all hold on a healthy pair', () => {
    expect(judgePairChecks(aPair()).filter(({ state }) => state !== 'holds')).toEqual([]);
  });

  test.each(pairChecks.map(({ code }) => code))('%s alone fails for its own problem', (code) => {
    expect(verdicts(failing[code] ?? aPair(), 'broken')).toEqual([code]);
  });

  it('have no other verdict if a site does not answer', () => {
    expect(verdicts(failing['SITES_ANSWER'] ?? aPair(), 'holds')).toEqual([]);
  });

  it('report a pair without witnesses, which can have two primaries', () => {
    expect(verdicts(aPair({ hasWitnesses: false }), 'broken')).toEqual(['WITNESSES']);
    expect(verdicts(aPair({ hasWitnesses: false, hasArchive: false }), 'broken')).toEqual(['WITNESSES']);
  });
});

describe('the status of a site', () => {
  it('is parsed, but not if it is truncated or garbage', () => {
    const text = JSON.stringify(primary);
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
  expect(Object.keys(found.answers).toSorted()).toEqual(Object.keys(answers).toSorted());
  expect(found).toMatchObject({ answers: { passfile: '', system: '', archived: '' }, statusJson: '' });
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

test('docs/sites/sites-operate.md names every drill and every check', () => {
  const page = readFileSync(new URL('../../../docs/sites/sites-operate.md', import.meta.url), 'utf8');
  const names = [...pairDrills.map(({ name }) => name), ...pairChecks.map(({ code }) => code)];
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

describe('the report', () => {
  it('has the form of a region’s report', () => {
    const facts = aPair({ second: { answers: { ...answers, server: '<b>' } } });
    const findings = {
      subject: 'pair',
      verdicts: judgePairChecks(facts),
      drills: [],
      refused: undefined,
      changed: ['db1: a table'],
      beganMs: 0,
      endedMs: 60_000,
      facts,
    } as const;
    expect(judgeVerification(findings).says).toContain('the pair has changed');
    const html = formatHtmlReport(findings, createPairPage(findings, spec));
    expect(html).toContain('<h1>cfha sites verify: db1 and db2</h1>');
    expect(html).toContain('&lt;b&gt;');
    expect(html).not.toContain('<b>');
  });
});
