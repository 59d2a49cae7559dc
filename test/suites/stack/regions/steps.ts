// The life of a region on hardened servers, whose file has blanks, commas and quotes in its names and paths.
import assert from 'node:assert/strict';
import { shell } from '../../../harness/migration/by-hand.ts';
import { withDisks } from '../../../harness/region/disks.ts';
import { eventCommand, getPath, installReceiver, untilGreen } from '../../../harness/region/kinds/monitored.ts';
import { primaryOf } from '../../../harness/region/seen.ts';
import { expectBootstrap, stageOn, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { expectKept, survive, untilFollows } from '../../../harness/region/survived.ts';
import { verify } from '../../../harness/region/verify.ts';
import type { Step } from '../../../harness/suite/chain.ts';
import { switchAddress, vipAddress } from '../../../harness/testbed/layout.ts';
import { must } from '../../../harness/testbed/processes.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { device } from './hardening.ts';

const data = "/srv/pg data/Büro's main, v2";
const laterFenceAddress = '10.77.0.9';

const postgresKeys = `postgres:
  data: "${data}"
  log: { rotate: logrotate, group: adm }
  settings: { unix_socket_permissions: 0777, app.tenant: 004711 }
  roles: [{ name: constructor }]
  access:
    - database: all
      role: all
      address: 10.9.0.0/16
      method: ldap
      options: { ldapserver: ldap.example.com, ldapport: 389, ldapbasedn: 'ou=Our People,dc=example,dc=com' }
`;

const moreKeys = `firewall: { program: nftables }
monitoring: { allow: [10.77.0.0/24], events: { command: ${eventCommand} } }
`;

/** Returns the stage with the awkward region file, saved as Notepad saves it. */
function describeRegion({ testbed, say }: Stage, change = (text: string) => text): Stage {
  const stage = stageOn(testbed, say);
  const text = change(stage.region.text.replace('postgres:\n', postgresKeys) + moreKeys);
  return withRegionFile(stage, 'our region.yaml', `\uFEFF${text.trimEnd().replaceAll('\n', '\r\n')}`);
}

const moveFenceDevice = (text: string): string => text.replace(`ip: ${switchAddress},`, `ip: ${laterFenceAddress},`);

const query = (stage: Stage, node: string, sql: string): Promise<string> =>
  stage.must(node, ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-XAtc', sql]);

async function expectVirtualIp(stage: Stage): Promise<void> {
  const primary = primaryOf(await untilHealthy(stage, 120)) ?? '';
  assert.ok((await shell(stage, primary, `ip -o address show ${device}`)).includes(vipAddress));
}

const built: Step<Stage> = {
  name: 'bootstrap builds a region on a device with a name of 15 characters, with each value as it was typed',
  play: async (plain) => {
    const stage = describeRegion(plain);
    for (const node of stage.nodes) await shell(stage, node, installReceiver);
    await expectBootstrap(stage, 0);
    await expectVirtualIp(stage);
    const sql = `select current_setting('data_directory'), current_setting('app.tenant'),
      (select rolpassword is null from pg_authid where rolname = 'constructor'),
      (select 'ldapbasedn=ou=Our People,dc=example,dc=com' = any(options) from pg_hba_file_rules where auth_method = 'ldap')`;
    for (const node of stage.nodes) {
      assert.equal(await query(stage, node, sql), `${data}|004711|t|t\n`);
      assert.match(await shell(stage, node, 'cat /etc/hosts'), /^10.77.0.250 last-line$/m);
    }
    await expectBootstrap(stage, 0, '--check');
  },
};

const refused: Step<Stage> = {
  name: 'a rule or a setting that PostgreSQL would refuse reaches no node',
  play: async (stage) => {
    const readFiles = () => Promise.all(stage.nodes.map((node) => shell(stage, node, `cat "${data}"/*.conf`)));
    const before = await readFiles();
    for (const [right, wrong] of [
      ['ldapport', 'ldapprt'],
      ['app.tenant', 'app.our.tenant'],
    ] as const) {
      const output = await expectBootstrap(
        describeRegion(stage, (text) => text.replace(right, wrong)),
        2,
      );
      assert.ok(output.includes(wrong), output);
    }
    assert.deepEqual(await readFiles(), before);
  },
};

const fenceDeviceMoved: Step<Stage> = {
  name: 'bootstrap changes the address of the fence device, and Pacemaker fences a lost primary there',
  play: async (plain) => {
    const stage = describeRegion(plain, moveFenceDevice);
    const network = stage.testbed.layout.netns('switch');
    await must('ip', ['-n', network, 'address', 'replace', `${laterFenceAddress}/24`, 'dev', 'br0']);
    await expectBootstrap(stage, 0);
    for (const node of stage.nodes) await shell(stage, node, `ip route add unreachable ${switchAddress}`);
    const lost = await survive(stage, (primary) => stage.testbed.power('off', primary));
    assert.equal(lost.fenced.at(-1)?.vm, `DC 1 (prod)-${lost.before}-vm`);
    await untilFollows(stage, lost.before);
    await expectVirtualIp(stage);
  },
};

const watched: Step<Stage> = {
  name: 'the fence test, the events, the rotation of the log and the checks work',
  play: async (plain) => {
    const stage = describeRegion(plain, moveFenceDevice);
    const primary = (await untilGreen(stage))?.primary ?? '';
    const until = (what: string, read: () => Promise<string>, part: string) =>
      untilFits(what, read, (text) => text.includes(part));
    await until('the fence test', () => getPath(stage, primary, '/metrics'), '\ncfha_fence_proof_timestamp');
    await until('the events', () => shell(stage, primary, 'cat /root/events'), 'failover');
    await shell(stage, primary, 'logrotate --force /etc/logrotate.d/cfha*');
    const log = async (): Promise<string> => {
      await query(stage, primary, "do $$ begin raise log 'after the rotation'; end $$");
      return shell(stage, primary, 'cat /var/log/cfha-postgresql/*.log');
    };
    await until('the new log', log, 'after the rotation');
    assert.deepEqual((await verify(stage, '--static')).broken, []);
  },
};

const cloned: Step<Stage> = {
  name: 'the standby is cloned, and takes over in a switchover',
  play: async (stage) => {
    const primary = primaryOf(await untilHealthy(stage, 120)) ?? '';
    await shell(stage, primary, `cfha rejoin ${stage.otherThan(primary)} --clone --accept-loss --yes`);
    await untilHealthy(stage, 120);
    expectKept(await survive(stage, () => shell(stage, primary, 'cfha switchover --yes')));
    await expectVirtualIp(stage);
  },
};

const archiveKey = `  archive: { directory: "/srv/wal archive/dc 1's, new", mount: { from: /dev/archive, type: ext4 } }\n`;

const backedUp: Step<Stage> = {
  name: 'an archive is mounted, and its backup restores',
  play: (plain) =>
    withDisks(plain.testbed, async ({ make, attach }) => {
      const disk = await make({ name: 'archive', size: '30G', filesystem: [] });
      for (const node of plain.nodes) await attach(node, disk, 'archive');
      const addBackups = (text: string): string => `${text.replace('postgres:\n', `$&${archiveKey}`)}backup: {}\n`;
      const stage = describeRegion(plain, (text) => addBackups(moveFenceDevice(text)));
      await expectBootstrap(stage, 0, '--restart');
      await shell(stage, primaryOf(await untilHealthy(stage, 120)) ?? '', 'cfha backup take; cfha backup prove');
      await expectBootstrap(stage, 0, '--check');
    }),
};

export const steps: readonly Step<Stage>[] = [built, refused, fenceDeviceMoved, watched, cloned, backedUp];
