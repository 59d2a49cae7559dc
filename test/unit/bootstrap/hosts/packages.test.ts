import { describe, expect, it } from '@jest/globals';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { listHostFindings } from '../../../../bootstrap/preflight/findings/hosts.ts';
import type { Command } from '../../../../bootstrap/engine/goal.ts';
import { buildPackagesInstalledGoals, type SurveysByHost } from '../../../../bootstrap/hosts/packages/goals.ts';
import { reachGoals, type SideEffects } from '../../../../bootstrap/engine/goal-loop.ts';
import { findMissingSoftware, listMissingPackages } from '../../../../bootstrap/hosts/packages/packages.ts';
import { listRequiredPrograms, type Survey } from '../../../../bootstrap/hosts/survey.ts';
import { aFile, aSpec, aSurvey } from '../pretend-hosts.ts';

const spec = aSpec({ packages: 'install', postgres: { ...aFile.postgres, version: 15 } });
const all = listRequiredPrograms(spec);
const complete: Survey = { ...aSurvey, programs: all };
const bare: Survey = {
  ...aSurvey,
  programs: ['flock', 'runuser', 'sha256sum', 'install', 'chpasswd'],
  servers: {},
  postgresIds: undefined,
};
const [goal] = buildPackagesInstalledGoals(spec);
if (goal === undefined) throw new Error('no goal');
const wanted = goal;

/** Hosts with working package managers. */
class PretendPackages implements SideEffects<SurveysByHost> {
  readonly story: string[] = [];
  killAfter = Infinity;
  surveys: SurveysByHost;
  readonly mayRestart = false;
  constructor(surveys: SurveysByHost) {
    this.surveys = surveys;
  }
  collectFacts = () => Promise.resolve({ facts: this.surveys });
  act = ({ on, summary: says, run }: Command) => {
    if (this.story.length >= this.killAfter) throw new Error('killed');
    this.story.push(`${on}: ${says}`);
    expect(run.slice(0, 4)).toEqual(['sh', '-euc', expect.stringMatching(/apt-get|dnf/), 'packages']);
    this.surveys = { ...this.surveys, [on]: { ...complete, family: this.surveys[on]?.family ?? 'other' } };
    return Promise.resolve(undefined);
  };
  wait = () => Promise.resolve();
  seconds = () => 0;
  shouldStop = () => false;
  report = () => undefined;
  clusterStatus = () => Promise.resolve('');
}

const both = (one: Survey, other = one): SurveysByHost => ({ db1: one, db2: { ...other, name: 'db2' } });

describe('packages', () => {
  it('are a goal only if the file asks for them', () => {
    expect(buildPackagesInstalledGoals(aSpec())).toEqual([]);
  });

  it('that are there are left alone', () => {
    expect(wanted.lacks(both(complete))).toEqual([]);
    expect(wanted.commands(both(complete))).toEqual([]);
  });

  it('of a bare host are reported one by one, and installed at once, with the names of the distribution', () => {
    const redhat: Survey = { ...bare, family: 'redhat', system: 'rhel 9.4' };
    expect(wanted.lacks(both(complete, bare))).toContain('db2: no PostgreSQL 15');
    expect(wanted.lacks(both(complete, bare))).toContain('db2: no cibadmin');
    expect(wanted.commands(both(bare, redhat)).map(({ on, run }) => [on, ...run.slice(4)])).toEqual([
      ['db1', '15', 'pcs', 'corosync', 'pacemaker', 'pacemaker-cli-utils', 'resource-agents', 'fence-agents'],
      ['db2', '15', 'pcs', 'corosync', 'pacemaker', 'pacemaker-cli', 'resource-agents', '/usr/sbin/fence_vmware_soap'],
    ]);
  });

  it.each([
    ['ubuntu 20.04', ['resource-agents', 'fence-agents']],
    ['ubuntu 24.04', ['resource-agents-base', 'fence-agents-base', 'fence-agents-extra']],
  ])('of the agents have the names of %s', (system, names) => {
    const packages = listMissingPackages(findMissingSoftware(spec, { ...bare, system }));
    expect(packages.filter((name) => name.includes('agents'))).toEqual(names);
  });

  it.each([
    ['fence_idrac', {}, ['ipmitool']],
    ['fence_idrac', { ipmitool_path: '/opt/ipmitool' }, []],
    ['fence_ilo4_ssh', {}, []],
    ['fence_apc_snmp', {}, ['snmp']],
  ])('include the programs that %s calls with the options %j', (agent, options, names) => {
    const fenced = aSpec({ fencing: { ...aFile.fencing, agent, options } });
    expect(listMissingPackages(findMissingSoftware(fenced, { ...complete, programs: [...all, agent] }))).toEqual(names);
  });

  it.each([
    ['enforcing', { data: '/srv/main' }, true],
    ['enforcing', { port: 5433 }, true],
    ['enforcing', { data: '/var/lib/pgsql/main' }, false],
    ['disabled', { data: '/srv/main' }, false],
  ])('include semanage only if the policy needs rules: %s, %j', (selinux, keys, isNeeded) => {
    const missing = findMissingSoftware(aSpec({ postgres: { ...aFile.postgres, ...keys } }), { ...complete, selinux });
    expect(listMissingPackages(missing)).toEqual(isNeeded ? ['policycoreutils-python-utils'] : []);
  });

  it('of an unknown distribution are left to the administrator', () => {
    expect(wanted.commands(both({ ...bare, family: 'other' }))).toEqual([]);
  });

  it.each(all)('are installed for %s alone, if it alone is missing', (program) => {
    const survey = { ...complete, programs: all.filter((one) => one !== program) };
    const [command, ...more] = wanted.commands(both(complete, survey));
    expect(command).toMatchObject({ on: 'db2' });
    expect(command?.run.slice(4)).toEqual(['', expect.stringMatching(/^[a-z-]+$/)]);
    expect(more).toEqual([]);
  });

  it('exist afterwards; a second run installs nothing; a run killed before any command continues', async () => {
    const whole = new PretendPackages(both(bare));
    expect(await reachGoals([wanted], whole.surveys, whole)).toMatchObject({ ended: 'done', executed: 2 });
    expect(wanted.lacks(whole.surveys)).toEqual([]);
    expect(await reachGoals([wanted], whole.surveys, whole)).toMatchObject({ ended: 'done', executed: 0 });
    for (const n of [0, 1]) {
      const world = new PretendPackages(both(bare));
      world.killAfter = n;
      await expect(reachGoals([wanted], world.surveys, world)).rejects.toThrow('killed');
      world.killAfter = Infinity;
      expect(await reachGoals([wanted], world.surveys, world)).toMatchObject({ ended: 'done', executed: 2 - n });
      expect(world.surveys).toEqual(whole.surveys);
    }
  });

  it('that the nodes’ sources do not have leave the goal open, with what is missing', async () => {
    const world = new PretendPackages(both(complete, bare));
    world.act = () => Promise.resolve(undefined);
    const report = {
      code: 'NOT_REACHED',
      goal: 'nodes/packages',
      lacks: expect.stringContaining('db2: no corosync') as unknown,
    };
    expect(await reachGoals([wanted], world.surveys, world)).toMatchObject({ ended: 'failed', report });
  });

  it('that the administrator must install are named by the finding', () => {
    const [finding] = listHostFindings(
      'db1',
      { ...complete, programs: all.filter((one) => one !== 'crm_diff') },
      { spec, arch: 'x64' },
    );
    expect(finding).toMatchObject({
      code: 'SOFTWARE_MISSING',
      names: 'crm_diff',
      packages: 'pacemaker-cli-utils',
    });
  });

  it('need no version of the server', () => {
    expect(findConsistencyProblems({ ...aFile, packages: 'install' })).toEqual([]);
  });

  it('have the version of the other nodes, or else that of the distribution', () => {
    const [open] = buildPackagesInstalledGoals(aSpec({ packages: 'install' }));
    const listVersions = (surveys: SurveysByHost) => open?.commands(surveys).map(({ run }) => run[4]);
    expect([both(complete, bare), both(bare)].map(listVersions)).toEqual([['15'], ['default', 'default']]);
  });

  it('are asked for by what they are for', () => {
    const more = aSpec({
      storage: { device: '/dev/sdb', filesystem: 'xfs', lvm: { group: 'vg', volume: 'pg' } },
      firewall: { program: 'nftables' },
      postgres: {
        ...aFile.postgres,
        log: { rotate: 'logrotate' },
        archive: { directory: '/srv/wal', mount: { from: 'filer:/wal' } },
      },
    });
    expect(listRequiredPrograms(more).filter((one) => !all.includes(one))).toEqual([
      'nft',
      'mkfs.xfs',
      'vgcreate',
      'mount.nfs',
      'logrotate',
    ]);
  });
});
