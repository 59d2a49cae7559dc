import { describe, expect, it } from '@jest/globals';
import { findUnreachedGoals } from '../../../../bootstrap/engine/goal.ts';
import { agentPath, executablePath } from '../../../../region/inventory/paths.ts';
import type { PairFacts } from '../../../../sites/bootstrap/facts.ts';
import { appliesToSite, listPairFindings } from '../../../../sites/bootstrap/findings.ts';
import { listPairGoals } from '../../../../sites/bootstrap/plan.ts';
import { aPairContext, asNewMachine, asPrimary, asStandby, aSitesFile, bareFacts, builtFacts } from './pretend-pair.ts';

const context = aPairContext();
const stopped = { server: { state: 'stopped' } } as const;
const withoutData = { ...stopped, data: { state: 'absent' } } as const;

const findOpenGoal = (id: string, facts: PairFacts) =>
  findUnreachedGoals(listPairGoals(context), facts).find(({ goal }) => goal.id === id);

/** Returns the hosts on which a goal runs commands, in their order; undefined if the goal holds. */
function listActingHosts(id: string, facts: PairFacts): string[] | undefined {
  const commands = findOpenGoal(id, facts)?.goal.commands(facts);
  return commands && [...new Set(commands.map(({ on }) => on))];
}

describe('the goals of a pair', () => {
  it('create the directory of postgres.log.group before the first server starts', () => {
    const logging = aPairContext({ postgres: { ...aSitesFile.postgres, log: { group: 'adm' } } });
    const ids = ['postgres/log-directory', 'postgres/initialised'];
    expect(listPairGoals(logging).flatMap(({ id }) => (ids.includes(id) ? id : []))).toEqual(ids);
  });

  it('install the witnesses, then the second site, then the first, before a server starts', () => {
    const facts = bareFacts(context);
    const ids = ['postgres/initialised', 'pair/witnesses', 'pair/sites', 'pair/primary', 'postgres/cloned'];
    const order = listPairGoals(context).flatMap(({ id }) => (ids.includes(id) ? id : []));
    expect(order.map((id) => listActingHosts(id, facts))).toEqual([
      ['db1'],
      aSitesFile.witnesses.hosts,
      ['db2', 'db1'],
      ['db1'],
      ['db2'],
    ]);
  });

  it('install the second site last while it is the primary', () => {
    expect(listActingHosts('pair/sites', builtFacts(context, { db1: asStandby, db2: asPrimary }))).toEqual([
      'db1',
      'db2',
    ]);
  });

  it('clone a new first site from the second, and create no instance', () => {
    const facts = builtFacts(context, { db1: asNewMachine, db2: asPrimary });
    expect(listPairFindings(context, facts)).toEqual([]);
    expect(listActingHosts('postgres/initialised', facts)).toBeUndefined();
    expect(listActingHosts('postgres/cloned', facts)).toEqual(['db1']);
  });

  it('start no primary while the second site has data', () => {
    expect(listActingHosts('pair/primary', builtFacts(context, { db1: stopped }))).toEqual([]);
  });

  it.each(['db1', 'db2'])('leave the start at boot of %s to check-start', (host) => {
    const units = { 'cfha-postgresql.service': { active: true, enabled: true } };
    expect(findOpenGoal('pair/boot', builtFacts(context))).toBeUndefined();
    expect(findOpenGoal('pair/boot', builtFacts(context, { [host]: { units } }))?.lacks).toEqual([
      `${host}: cfha-postgresql.service is not disabled`,
    ]);
  });

  it('start a stopped standby, but not a former primary', () => {
    expect(listActingHosts('pair/standby', builtFacts(context, { db2: stopped }))).toEqual(['db2']);
    expect(listActingHosts('pair/standby', builtFacts(context, { db1: stopped, db2: asPrimary }))).toEqual([]);
  });

  it.each([
    [undefined, {}],
    ['the standby cannot take over yet', { followedEpoch: 0 }],
    ['the site reports no status', { status: undefined }],
    [
      'a witness does not answer',
      { status: { ...asStandby.status, witnesses: { answer: 2, of: 3, needed: 2, epoch: 1 } } },
    ],
    ['the packet filter (gate) of the standby is open', { status: asPrimary.status }],
  ])('find this obstacle to health: %s', (problem, db2) => {
    expect(findOpenGoal('pair/healthy', builtFacts(context, { db2 }))?.lacks[0]).toBe(problem && `db2: ${problem}`);
  });
});

describe('the preflight of a pair', () => {
  const listCodes = (facts: PairFacts, wanted = context) => listPairFindings(wanted, facts).map(({ code }) => code);
  const file = { sha256: 'another', mode: '0755', owner: 'root' };

  it('accepts bare hosts, a built pair, and another interval', () => {
    expect(listCodes(bareFacts(context))).toEqual([]);
    expect(listCodes(builtFacts(context), aPairContext({ failover: { interval: 7 } }))).toEqual([]);
  });

  it.each([
    ['PAIR_FOREIGN', { db1: { config: builtFacts(context).members['db1']?.config?.replace(/^#.*\n/, '') } }],
    ['PAIR_FOREIGN', { db2: { votesFor: ['10.1.0.1', '10.1.0.2'] } }],
    ['PAIR_FOREIGN', { '10.77.0.14': { votesFor: ['10.1.0.1', '10.1.0.2'] } }],
    ['WITNESS_IN_REGION', { '10.77.0.14': { files: { [agentPath]: file, [executablePath]: file } } }],
    ['PRIMARIES_SEVERAL', { db2: asPrimary }],
    ['DATA_MISSING', { db2: withoutData }],
    ['DATA_MISSING', { db1: asNewMachine }],
  ])('returns %s (%#)', (code, changes) => {
    expect(listCodes(builtFacts(context, changes))).toEqual([code]);
  });

  it.each([
    ['cfha-postgresql.service', false],
    ['other.service', true],
  ])('warns that %s starts PostgreSQL: %s', (what, applies) => {
    expect(appliesToSite({ code: 'STARTED_ELSEWHERE', host: 'db2', what, command: 'postgres' })).toBe(applies);
  });

  it('refuses an installed pair in which no site has data', () => {
    const empty = { ...withoutData, followedEpoch: undefined };
    expect(listCodes(builtFacts(context, { db1: empty, db2: empty }))).toEqual(['DATA_MISSING', 'DATA_MISSING']);
  });

  it.each([
    ['other witnesses', aPairContext({ witnesses: { ...aSitesFile.witnesses, hosts: ['10.77.0.13'] } })],
    ['another secret', aPairContext({}, 'another secret of the sites')],
  ])('refuses %s for an installed pair', (_, wanted) => {
    expect(listCodes(builtFacts(context), wanted)).toEqual(['PAIR_CHANGED', 'PAIR_CHANGED']);
  });

  it.each([
    [['PAIR_PASSWORD'], { witnesses: undefined }],
    [[], { witnesses: undefined, failover: { automatic: false } }],
    [[], {}],
  ])('returns %j for a new password with %j', (codes, changes) => {
    const wanted = aPairContext(changes);
    const files = Object.fromEntries(wanted.secretFiles.map(({ path }) => [path, file]));
    expect(listCodes(builtFacts(wanted, { db2: { files } }), wanted)).toEqual(codes);
  });

  it.each([
    [['PAIR_PASSWORD'], {}],
    [['PAIR_PASSWORD'], { witnesses: undefined }],
    [[], { witnesses: undefined, failover: { automatic: false } }],
  ])('returns %j for a new password with %j, if the running sites have no global.yaml', (codes, changes) => {
    const wanted = aPairContext(changes);
    const files = Object.fromEntries(wanted.secretFiles.map(({ path }) => [path, file]));
    const removed = { files, config: undefined };
    expect(listCodes(builtFacts(wanted, { db1: removed, db2: removed }), wanted)).toEqual(codes);
  });

  it('accepts a new password after an interrupted build, in which no server has started', () => {
    const files = Object.fromEntries(context.secretFiles.map(({ path }) => [path, file]));
    const unfinished = { ...stopped, files, config: undefined };
    expect(listCodes(builtFacts(context, { db1: unfinished, db2: unfinished }))).toEqual([]);
  });
});
