import { mkdtempSync, rmSync, writeFileSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { parseSitesFile } from '../../../../sites/bootstrap/sites-file.ts';
import { readSitePause } from '../../../../sites/pause/record.ts';
import { planPairPause, planPairResume } from '../../../../sites/pause/rules.ts';
import { chooseSiteHost } from '../../../../sites/remote/host-choice.ts';
import { initSitesCommand } from '../../../../sites/remote/init.ts';
import { listProtectionGaps } from '../../../../sites/remote/protection.ts';
import { decideSwitchBack } from '../../../../sites/remote/update/plan.ts';
import { aPrimary, aStandby } from '../pretend-sites.ts';
import { reportFacts } from '../simulated-administrator.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-remote-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('the standby of a pair is in the other site, even if the serving region has a standby node', () => {
  const hosts = [
    { site: 'first', server: 'standby', gate: 'closed' },
    { site: 'first', server: 'primary', gate: 'open' },
    { site: 'second', server: 'stopped', gate: 'closed' },
    { site: 'second', server: 'standby', gate: 'closed' },
  ] as const;
  expect(chooseSiteHost(hosts, 'primary')).toBe(hosts[1]);
  expect(chooseSiteHost(hosts, 'standby')).toBe(hosts[3]);
  expect(chooseSiteHost(hosts.slice(0, 3), 'standby')).toBe(hosts[2]);
});

it('an update takes no host away that the primary needs', () => {
  const witnesses = { answer: 2, of: 3, needed: 2, epoch: 1, silent: ['w1'] };
  const primary = { host: 'db1', status: { ...reportFacts(aPrimary), witnesses } };
  const sites = [primary, { host: 'db2', status: { ...reportFacts(aStandby), witnesses } }];
  expect(['db1', 'db2', 'w1', 'w2'].filter((host) => listProtectionGaps(sites, host).length === 0)).toEqual(['w1']);
  expect(listProtectionGaps([primary, { host: 'db2' }], 'w1')).toEqual(['db2 reports no status']);
});

it('an update ends with a standby that takes over', () => {
  const plain = { first: { host: 'db1', address: '192.0.2.1' }, failover: { failures: 2, interval: 1 } };
  expect([decideSwitchBack(plain, 'db1'), decideSwitchBack(plain, 'db2')]).toEqual([true, false]);
  expect(() => decideSwitchBack(plain, 'db2', true)).toThrow('only the second site');
  expect(() => decideSwitchBack(plain, 'db1', false)).toThrow('only the second site');
  expect(decideSwitchBack({ ...plain, failover: { ...plain.failover, rejoin: true } }, 'db1')).toBe(false);
});

const standby = { host: 'db2', server: 'standby', isPaused: true } as const;
const silent = { host: 'db1', problem: 'no route' };
const pause = { since: 0, until: 1, by: 'root', why: 'test' };

it.each([silent])('no pause is claimed with %j', (other) => {
  expect(planPairPause([standby, other], pause)).toHaveProperty('refused');
});

it('a resume causes no takeover, and names a rejoin and a host that it misses', () => {
  expect(planPairResume([{ ...standby, reaction: 'takeover' }])).toHaveProperty('refused');
  expect(planPairResume([{ ...standby, reaction: 'give way' }])).toHaveProperty('refused');
  expect(JSON.stringify(planPairResume([{ ...standby, reaction: 'rejoin' }, silent]))).toMatch(/gives up.*no route/);
  expect(planPairResume([{ ...standby, isPaused: false }, silent])).toHaveProperty('refused');
});

it.each([
  [JSON.stringify(pause), false],
  [JSON.stringify({ ...pause, until: 8e15 }), true],
  ['', true],
])('the file "%s" pauses a site: %s', (text, isPaused) => {
  writeFileSync(join(folder, 'pause'), text);
  expect(readSitePause(join(folder, 'pause')) !== undefined).toBe(isPaused);
});

it('cfha sites init writes the archive, the backups and the monitoring on request', () => {
  const output = join(folder, 'complete.yaml');
  const hosts = { sites: 'db1=192.0.2.1 db2=192.0.2.2', witnesses: '192.0.2.3', clients: '192.0.2.0/24' };
  const choices = { archive: '/srv/wal', monitoring: '192.0.2.9/32' };
  const options = { ...hosts, ...choices, pair: 'global', database: 'app', owner: 'app', output };
  expect(initSitesCommand(options, { out: () => undefined, err: () => undefined, line: undefined })).toBe(0);
  expect(parseSitesFile(readFileSync(output, 'utf8'), folder)).toMatchObject({
    spec: { keys: { archive: { write: '/srv/wal' }, backup: {}, monitoring: { allow: ['192.0.2.9/32'] } } },
  });
});

it('cfha sites init writes a file that bootstrap accepts, with failover.rejoin, and replaces none', () => {
  const output = join(folder, 'sites.yaml');
  const hosts = { sites: 'db1=192.0.2.1 db2=192.0.2.2', witnesses: '192.0.2.3', clients: '192.0.2.0/24' };
  const options = { ...hosts, pair: 'global', database: 'app', owner: 'app', output };
  const terminal = { out: () => undefined, err: () => undefined, line: undefined };
  expect(initSitesCommand({ ...options, witnesses: '192.0.2.1' }, terminal)).toBe(2);
  expect(initSitesCommand(options, terminal)).toBe(0);
  expect(parseSitesFile(readFileSync(output, 'utf8'), folder)).toHaveProperty('spec.keys.failover.rejoin', true);
  expect(initSitesCommand(options, terminal)).toBe(2);
});
