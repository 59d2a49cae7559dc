// A run changes only what its plan names. Each file and each unit of a region drifts in turn, so a new goal is covered
// without a new test.
import { describe, expect, it } from '@jest/globals';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { getHostFacts, type Facts } from '../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { createVerifier } from '../../../../lib/postgres/sql/password-verifier.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

const spec = aSpec({
  postgres: { ...aFile.postgres, archive: { directory: '/srv/wal' }, roles: [{ name: 'cloudforms', login: true }] },
  maintenance: {},
  scan: {},
  firewall: { program: 'nftables' },
  poolers: { addresses: ['10.77.0.200'], user: 'cfha', password: { file: 'pooler.password' } },
});

const hosts = new PretendHosts(aContext(spec));
await reachGoals(listGoals(aContext(spec)), hosts.facts, hosts);
const { facts: built } = hosts;
const standby = getHostFacts(built, 'db2');

/** A later run has other random values than the one that has built the region. */
function plan(facts: Facts) {
  const open = listGoals(aContext(spec)).filter((goal) => goal.lacks(facts).length > 0);
  return {
    lacks: open.flatMap((goal) => goal.lacks(facts)).join('\n'),
    effects: open.flatMap((goal) => goal.effects?.(facts) ?? []),
    commands: open.flatMap((goal) => goal.commands(facts)),
  };
}

const planWith = (node: string, drift: object) =>
  plan({ hosts: { ...built.hosts, [node]: { ...getHostFacts(built, node), ...drift } } });

it('a later run finds nothing to do', () => {
  expect(plan(built).lacks).toBe('');
  expect(Object.keys(standby.files).length).toBeGreaterThan(15);
});

/** Returns the jobs that a change of this file may stop. */
function listDependentUnits(path: string): readonly string[] {
  const own = /\/(cfha-\w+)\.(service|timer)$/.exec(path)?.[1];
  if (own !== undefined) return [`${own}.service`, `${own}.timer`];
  return path.endsWith('/jobs.json') ? ['cfha-maintenance.service', 'cfha-scan.timer'] : [];
}

it.each(Object.keys(standby.files))('a missing %s is the only file that is written', (path) => {
  const { [path]: _, ...files } = standby.files;
  const { lacks, commands } = planWith('db2', { files });
  const written = commands.flatMap(({ summary }) => /^(?:write|install|remove) (\/[^,]+)/.exec(summary)?.[1] ?? []);
  const stopped = commands.flatMap(({ summary }) => /^stop (\S+)/.exec(summary)?.[1] ?? []);
  expect([written, lacks]).toEqual([[path], expect.stringContaining(path)]);
  expect(commands.filter(({ on }) => on !== 'db2')).toEqual([]);
  expect(listDependentUnits(path)).toEqual(expect.arrayContaining(stopped));
});

it.each(Object.keys(standby.units).filter((unit) => unit.startsWith('cfha-')))(
  'a stopped %s is the only unit that is touched',
  (unit) => {
    const { commands } = planWith('db2', { units: { ...standby.units, [unit]: { active: false, enabled: true } } });
    const words = commands.flatMap(({ on, run }) =>
      run.filter((word) => word.includes('cfha')).map((word) => `${on} ${word}`),
    );
    expect([...new Set(words)]).toEqual([`db2 ${unit}`]);
  },
);

it('a missing token of pcs changes the password of hacluster on that node alone', () => {
  const { lacks, commands } = planWith('db1', { authenticated: ['db1'] });
  expect(lacks).toContain('db2, where hacluster gets a random password');
  expect(commands.filter(({ run }) => run[0] === 'chpasswd').map(({ on }) => on)).toEqual(['db2']);
});

describe('the roles', () => {
  const { server } = getHostFacts(built, 'db1');
  if (server.state !== 'primary') throw new Error('no primary');
  const listStatements = ({ commands }: ReturnType<typeof plan>) =>
    commands.flatMap(({ input = '' }) => input.match(/^ALTER ROLE "\w+" \w+/gm) ?? []);

  it('keep their verifiers when an attribute differs', () => {
    const planned = planWith('db1', { server: { ...server, attributes: { ...server.attributes, cloudforms: [] } } });
    expect([listStatements(planned), planned.effects]).toEqual([['ALTER ROLE "cloudforms" LOGIN'], []]);
  });

  it('get a new verifier for another password, and the plan names that effect', () => {
    const roles = { ...server.roles, cloudforms: createVerifier('former') };
    const planned = planWith('db1', { server: { ...server, roles } });
    expect(listStatements(planned)).toEqual(['ALTER ROLE "cloudforms" PASSWORD']);
    expect(planned.effects).toEqual([expect.stringContaining('cloudforms gets a new password verifier')]);
  });
});
