// The drills in which the first site is lost, from the administrator's host with the simulated vCenter; and drills from
// a site.
import { parseFindings } from '../../../harness/region/verify.ts';
import {
  built,
  gtm,
  clientPassfile,
  trust,
  untilServing,
  untilStandby,
  type Pair,
  type SiteNode,
} from '../../../harness/sites/pair.ts';
import { switchAddress } from '../../../harness/testbed/layout.ts';
import { machinesOf } from '../../../harness/testbed/vcenter/inventory.ts';
import { expect } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';
import { copyConfig, nothingLeft } from '../verified.ts';
import { writeAdminConfig, writeAdminFile } from './status.ts';

type Drill = Readonly<{ name: string; verdict: string; because: readonly string[]; played?: { rebooted: string[] } }>;
type Report = Readonly<{
  verdict: { says: string };
  drills: readonly Drill[];
  changed: readonly string[] | null;
}>;

/** Runs `cfha verify`, and expects this exit code and these verdicts. Returns the drills and all output. */
async function verify(
  pair: Pair,
  [node, ...argv]: readonly [string, ...string[]],
  expected: readonly [number, string],
) {
  // The limit of the gap is for a slow machine: the cases of the part `verify` test the drills' own limits.
  const options = ['--yes', '--json', '--max-gap', '300'];
  const { code, stdout, stderr } = await pair.on(node, [...argv, ...options], { timeoutMs: 1_800_000 });
  pair.say(stderr.trim());
  expect(stdout.startsWith('{'), `exit code ${code}, and no report: ${stdout}`);
  const { verdict: outcome, drills, changed } = JSON.parse(stdout) as Report;
  pair.say(`   ${outcome.says}`);
  for (const finding of parseFindings(stdout)) pair.say(`   ${finding.code}: ${finding.says}`);
  const verdicts = drills.map(({ name, verdict }) => `${name} ${verdict}`).join(', ');
  expect(changed?.length === 0, `not as it was: ${changed?.join('; ') ?? 'not compared'}`);
  expect(code === expected[0] && verdicts === expected[1], `exit code ${code}: ${verdicts}`);
  await nothingLeft(pair);
  return { drills, output: stdout + stderr };
}

/**
 * Returns the command for the administrator's host. `machines`: the nodes whose machines the file gives for db1 and
 * db2.
 */
async function prepareAdmin(pair: Pair, machines: readonly [SiteNode, SiteNode]): Promise<[string, ...string[]]> {
  // The hosts have no packages of a cluster, so the second site gets the agent from the testbed's image.
  const image = pair.testbed.definition()?.rootfs ?? '';
  await pair.sh('admin', `tar -cC ${image} usr/sbin/fence_vmware_soap usr/share/fence | ssh db2 tar -xC /`);
  const { layout } = pair.testbed;
  const [db1, db2] = machines.map((node) => machinesOf(layout).find((one) => one.node === node)?.name);
  const options = { ip: switchAddress, username: 'cfha', ssl_insecure: 1 };
  const password = { file: writeAdminFile(pair, 'device.password', await readDevicePassword(pair)) };
  const fencing = { agent: 'fence_vmware_soap', options, password, hosts: { db1, db2 } };
  const passfile = writeAdminFile(pair, 'pgpass', await pair.sh(gtm, `cat ${clientPassfile}`));
  await untilStandby(pair, 'db2');
  const config = await writeAdminConfig(pair, { fencing });
  return ['admin', built, 'verify', config, '--passfile', passfile];
}

const readDevicePassword = async (pair: Pair): Promise<string> =>
  (await pair.sh('admin', `cat ${pair.testbed.layout.vcenter.password}`)).trim();

const countPowerCuts = (pair: Pair): number =>
  pair.testbed.fenceLog().filter(({ operation }) => operation === 'PowerOffVM_Task').length;

export const drillCases: readonly Case[] = [
  {
    name: 'drills from the administrator’s host: isolation, fence, power',
    level: 'full',
    lossless: false,
    manualSteps: 'done by verify',
    play: async (pair) => {
      const command = await prepareAdmin(pair, ['db1', 'db2']);
      const before = countPowerCuts(pair);
      const expected = [0, 'isolation held, fence held, power held'] as const;
      const { drills, output } = await verify(pair, [...command, '--only', 'isolation,power'], expected);
      expect(drills.map(({ played }) => played?.rebooted.join()).join() === ',db1,db1', 'db1 has booted twice');
      expect(countPowerCuts(pair) === before + 1, 'the device has cut the power once');
      expect(!output.includes(await readDevicePassword(pair)), 'the report has no password');
    },
  },
  {
    name: 'drills with swapped machines: the device switches nothing off',
    level: 'full',
    lossless: false,
    manualSteps: 'done by verify',
    play: async (pair) => {
      const command = await prepareAdmin(pair, ['db2', 'db1']);
      const before = countPowerCuts(pair);
      const { output } = await verify(pair, [...command, '--only', 'power'], [1, 'fence broken, power not played']);
      expect(output.includes('the machines are swapped in fencing.hosts'), 'the report names the cause');
      expect(countPowerCuts(pair) === before, 'the device has cut no power');
      await untilServing(pair, 'db1');
    },
  },
  {
    name: 'drills from a site: those that need a client outside are refused',
    level: 'full',
    lossless: false,
    manualSteps: 'done by verify',
    play: async (pair) => {
      const command = ['db2', 'cfha', 'verify', '--only', 'gate,line,power'] as const;
      const { code, stderr } = await pair.on('db2', [...command.slice(1), '--yes']);
      expect(code === 2 && stderr.includes('drills need root on db1'), `with the key of site_login: ${code} ${stderr}`);
      await trust(pair, ['db2']);
      const path = await copyConfig(pair, 'db2');
      const { output } = await verify(
        pair,
        [...command, '--config', path],
        [1, 'gate held, line not played, fence not played, power not played'],
      );
      expect(output.includes('run cfha on a third host'), 'the report names the remedy');
    },
  },
];
