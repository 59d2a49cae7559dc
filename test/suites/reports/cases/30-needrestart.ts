// Programs that restart or update the cluster's services by themselves.
import { judgeStaticChecks } from '../../../../verify/static/checks.ts';
import type { PlatformFacts } from '../../../../verify/static/facts.ts';
import { offered } from '../../../harness/region/kinds/bare-servers.ts';
import { verify } from '../../../harness/region/verify.ts';
import { expect } from '../../../harness/waiting.ts';
import { aNode, aPlatform, facts } from '../../../unit/verify/pretend-nodes.ts';
import type { Case, TestbedCase } from '../case.ts';

const verdictOf = (code: string, platform: Partial<PlatformFacts>): string => {
  const nodes = [aNode('db1', { platform: aPlatform(platform) }), aNode('db2')];
  return judgeStaticChecks(facts({ nodes })).find((one) => one.code === code)?.verdict ?? 'missing';
};

const programs = ['needrestart', 'unattended-upgrades'];

/** The lines of docs/operate/other-programs.md. */
const exclusions = `printf '%s\\n' '$nrconf{override_rc}{qr(^(corosync|pacemaker|pcsd)\\b)} = 0;' '1;' >/etc/needrestart/conf.d/cfha.conf
echo 'Unattended-Upgrade::Package-Blacklist { "corosync"; "pacemaker"; "postgresql"; };' >/etc/apt/apt.conf.d/52cfha`;

const installed: TestbedCase = {
  number: 30,
  kind: 8,
  setup: 'testbed',
  title: 'the real needrestart and unattended-upgrades are reported until they exclude the cluster',
  play: async ({ region: { stage, standby, sh } }) => {
    await offered(stage, standby, programs);
    await sh(
      standby,
      `apt-get -q update; DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install ${programs.join(' ')}`,
    );
    const { broken } = await verify(stage, '--static');
    expect(broken.join() === 'NEEDRESTART,UNATTENDED_UPGRADES', `broken checks: ${broken.join()}`);
    // The preflight probes the hosts of a new region, and of an adoption.
    const { stderr } = await stage.on('admin', [stage.cfha, 'adopt', stage.region.path, '--plan']);
    for (const program of programs) expect(stderr.includes(`AUTOMATIC_UPDATES: ${standby}: ${program}`), stderr);
    await sh(standby, exclusions);
    const after = await verify(stage, '--static');
    expect(after.broken.length === 0, `with the exclusions: ${after.broken.join()}`);
    return 'The preflight and cfha verify report both; with the documented exclusions all checks hold.';
  },
};

export const cases: readonly Case[] = [
  installed,
  {
    number: 30,
    kind: 8,
    setup: 'function',
    title: 'needrestart, unattended-upgrades and dnf-automatic that restart the cluster are found',
    play: () => {
      const needrestart = { mode: 'a', units: ['corosync.service', 'pacemaker.service'] };
      const all: readonly (readonly [string, string, Partial<PlatformFacts>])[] = [
        ['NEEDRESTART', 'broken', { needrestart }],
        ['NEEDRESTART', 'held', { needrestart: { mode: 'a', units: [] } }],
        ['UNATTENDED_UPGRADES', 'broken', { upgrades: { by: 'apt', except: [] } }],
        ['UNATTENDED_UPGRADES', 'held', { upgrades: { by: 'apt', except: ['corosync', 'pacemaker', 'postgresql'] } }],
        ['UNATTENDED_UPGRADES', 'broken', { upgrades: { by: 'dnf', except: ['corosync*', 'pacemaker*'] } }],
        [
          'UNATTENDED_UPGRADES',
          'held',
          { upgrades: { by: 'dnf', except: ['corosync*', 'pacemaker*', 'postgresql*'] } },
        ],
      ];
      for (const [code, verdict, platform] of all)
        expect(verdictOf(code, platform) === verdict, `${code} is not ${verdict} with ${JSON.stringify(platform)}`);
      return Promise.resolve(
        'cfha verify reports NEEDRESTART and UNATTENDED_UPGRADES until the services are left out.',
      );
    },
  },
];
