// cfha adopt: a region built by hand becomes one of cfha, and back, with a client that never stops writing.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ofAdoption } from '../../harness/bootstrap/provocations.ts';
import { beginByHand, otherDatabases, reportingPassword, shell } from '../../harness/migration/by-hand.ts';
import { agentOf, expectSameServers, install } from '../../harness/migration/words.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { sessionAt } from '../../harness/region/sessions.ts';
import { untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { verify } from '../../harness/region/verify.ts';
import { data } from '../../harness/region/words.ts';
import type { Step } from '../../harness/suite/chain.ts';
import { becomesTrue, expect } from '../../harness/waiting.ts';
import { limitTime } from '../../harness/suite/time-limits.ts';

export const file = 'adopted.yaml';

/**
 * Runs cfha with the adopted region file on the administrator's host. Returns its output, and fails with another exit
 * code.
 */
export async function run(stage: Stage, expected: number, words: readonly [string, ...string[]]): Promise<string> {
  const [command, ...options] = words;
  const path = join(stage.region.folder, file);
  const argv = [stage.cfha, command, path, ...options];
  const { code, stdout, stderr } = await stage.on('admin', argv, { timeoutMs: 900_000 });
  stage.say(`$ cfha ${command} ${file} ${options.join(' ')}\n${stdout}${stderr}`.trim());
  expect(code === expected, `cfha ${command} ${options.join(' ')}: exit code ${String(code)}, not ${String(expected)}`);
  return stdout + stderr;
}

/**
 * Pacemaker's configuration, without versions, the time of the last refresh, and the state that agents keep at the
 * nodes.
 */
export async function readCib(stage: Stage): Promise<string> {
  const [first] = stage.nodes;
  const cib = await stage.must(first, ['cibadmin', '--query', '--scope', 'configuration']);
  return cib.replace(/<nodes>[^]*<\/nodes>/, '').replace(/ *<nvpair [^>]*"last-lrm-refresh"[^>]*>\n/, '');
}

/** Does the work while the client writes: every write is answered, and PostgreSQL keeps its processes. */
async function underWrites(stage: Stage, work: () => Promise<void>): Promise<void> {
  const { unknown, longestOwnGap } = await expectSameServers(stage, work);
  expect(unknown === 0, `${unknown} writes have failed`);
  expect(longestOwnGap <= limitTime(1), `no write for ${longestOwnGap.toFixed(1)} s`);
}

export const described: Step<Stage> = {
  name: 'cfha init describes the cluster, and takes the password out of the CIB',
  play: async (stage) => {
    const [first] = stage.nodes;
    const { folder, passwords } = stage.region;
    await shell(stage, first, 'rm -rf /root/described; mkdir /root/described');
    stage.say(
      await stage.must(first, ['/usr/sbin/cfha', 'init', '--from-cluster', '-o', '/root/described/region.yaml']),
    );
    const read = (name: string) => stage.must(first, ['cat', `/root/described/${name}`]);
    const text = await read('region.yaml');
    stage.say(text.replaceAll(/^ *#.*\n/gm, ''));
    expect(!text.includes(passwords.replicator.secret), 'the region file has a password');
    expect((await read('replicator.password')).trim() === passwords.replicator.secret, 'another password');
    expect(!text.includes('10.0.0.0/8'), 'the owner is admitted from the network of another role');
    expect(/^ +max_slot_wal_keep_size: .?-1/m.test(text), 'a default of PostgreSQL is not recorded');
    const adapted = text
      .replace(/^ +max_slot_wal_keep_size:.*\n/m, '')
      .replace('replicator.password', passwords.replicator.file)
      .replace('vcenter.password', passwords.vcenter.file)
      .replace('cloudforms.password', passwords.cloudforms.file)
      .replace(/^# ssh:.*/m, `ssh: { identity: ${stage.testbed.layout.key} }`)
      .replace(/^# accept:.*/m, 'accept: [CLOCK_NOT_KEPT]');
    withRegionFile(stage, file, adapted);
    expect(readFileSync(join(folder, file), 'utf8').includes('postgresql-ms'), 'the clone has another id');
  },
};

/** Runs cfha adopt with a changed region file: it is refused with these codes. */
async function expectRefusal(
  stage: Stage,
  codes: readonly (typeof ofAdoption)[number][],
  { options = [], change = (text: string) => text }: { options?: readonly string[]; change?: (text: string) => string },
): Promise<void> {
  const path = join(stage.region.folder, file);
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, change(text));
  const before = await readCib(stage);
  const answer = await run(stage, 2, ['adopt', ...options]).finally(() => writeFileSync(path, text));
  expect((await readCib(stage)) === before, 'the configuration was changed');
  for (const code of codes) expect(answer.includes(`${code}:`), `no ${code}`);
}

let former = '';

const adopted: Step<Stage> = {
  name: 'cfha adopt: every write is answered, the same servers, no password in the CIB',
  play: async (stage) => {
    former = await readCib(stage);
    await underWrites(stage, async () => {
      const output = await run(stage, 3, ['adopt']);
      expect(output.includes('max_slot_wal_keep_size: -1 -> 4GB'), 'a changed setting is not shown');
    });
    expect((await agentOf(stage)) === 'ocf:custom:cfpgsql', 'another agent');
    expect(!(await readCib(stage)).includes(stage.region.passwords.replicator.secret), 'the CIB has a password');
  },
};

async function release(stage: Stage): Promise<void> {
  await underWrites(stage, async () => {
    await run(stage, 0, ['adopt', '--release']);
  });
  const present = await readCib(stage);
  expect(present === former, `the configuration differs\nbefore: ${former}\nafter: ${present}`);
}

const released: Step<Stage> = {
  name: 'cfha adopt --release: the former configuration, every write is answered, the same servers',
  play: async (stage) => {
    const [first] = stage.nodes;
    await shell(stage, first, 'mv /etc/cfha/adoption /etc/cfha/elsewhere');
    await expectRefusal(stage, ['RELEASE_UNSAVED'], { options: ['--release'] });
    await shell(stage, first, 'mv /etc/cfha/elsewhere /etc/cfha/adoption');
    await release(stage);
  },
};

const refused: Step<Stage> = {
  name: 'what forbids an adoption is refused, the plan shows no password, and both change nothing',
  play: async (stage) => {
    const { cloudforms, replicator } = stage.region.passwords;
    const standby = stage.otherThan(primaryOf(await untilHealthy(stage, 90)) ?? '');
    await expectRefusal(stage, ['ADOPT_NO_CLUSTER'], { change: (text) => text.replace('region: dc1', 'region: dc9') });
    await shell(stage, standby, 'crm_attribute --name maintenance-mode --update true');
    await expectRefusal(stage, ['MAINTENANCE'], {});
    await shell(stage, standby, 'crm_attribute --name maintenance-mode --delete');
    // Without management Pacemaker does not restart PostgreSQL for the changed parameter; the virtual IP stops for a
    // while.
    await shell(
      stage,
      standby,
      'pcs resource unmanage postgresql; pcs resource update postgresql primary_conninfo_opt=sslmode=require',
    );
    await shell(stage, standby, `sed -i.former '/# cfha$/d; 1i host all all 10.77.0.66/32 reject' ${data}/pg_hba.conf`);
    await expectRefusal(stage, ['ADOPT_PASSWORD', 'ADOPT_TLS', 'ADOPT_ACCESS', 'ADOPT_SYNC'], {
      change: (text) => text.replace(cloudforms.file, replicator.file).replace('mode: async', 'mode: sync'),
    });
    await shell(stage, standby, `mv ${data}/pg_hba.conf.former ${data}/pg_hba.conf`);
    await shell(
      stage,
      standby,
      `pcs resource update postgresql primary_conninfo_opt=password=${replicator.secret}; pcs resource manage postgresql`,
    );
    await shell(stage, standby, `pcs node standby ${standby} --wait=90`);
    await expectRefusal(stage, ['ADOPT_UNHEALTHY'], {});
    await shell(stage, standby, `pcs node unstandby ${standby} --wait=90`);
    await untilHealthy(stage, 90);
    const before = await readCib(stage);
    const plan = await run(stage, 0, ['adopt', '--plan', '--verbose']);
    expect(plan.includes('password_auth is not set'), 'the plan has no differences');
    expect(!plan.includes(replicator.secret), 'the plan has a password');
    expect((await readCib(stage)) === before, 'the configuration was changed');
  },
};

const checked: Step<Stage> = {
  name: 'adopted again, and restarted for its settings: cfha bootstrap --check finds nothing',
  play: async (stage) => {
    former = await readCib(stage);
    await underWrites(stage, async () => {
      await run(stage, 3, ['adopt']);
    });
    await run(stage, 0, ['bootstrap', '--restart']);
    await run(stage, 0, ['bootstrap', '--check']);
    for (const database of otherDatabases)
      await sessionAt(stage, { role: 'reporting', password: reportingPassword, database }, 'SELECT 1');
  },
};

const verified: Step<Stage> = {
  name: 'cfha verify reports the md5 of the administrator, and nothing after its remedy',
  play: async (stage) => {
    expect((await run(stage, 1, ['verify', '--static'])).includes('ACCESS_WEAK'), 'md5 is not reported');
    const psql = 'runuser -u postgres -- env -C / psql -XAtqc';
    const primary = primaryOf(await untilHealthy(stage, 90)) ?? '';
    await shell(stage, primary, `${psql} "alter role reporting password '${reportingPassword}'"`);
    for (const node of stage.nodes)
      await shell(
        stage,
        node,
        `sed -i '/^host.*\\(cloudforms\\|replicator\\).* md5$/d; s/ md5$/ scram-sha-256/' ${data}/pg_hba.conf; ${psql} 'select pg_reload_conf()'`,
      );
    // Each node measures its rules every 20 s, and until then the status compares an old file with a new one.
    const verifyArgv = [stage.cfha, 'verify', join(stage.region.folder, file), '--static'];
    await becomesTrue(async () => (await stage.on('admin', verifyArgv)).code === 0, { seconds: 60, everyMs: 3000 });
    await run(stage, 0, ['verify', '--static']);
  },
};

const drilled: Step<Stage> = {
  name: 'every drill of cfha verify holds on the adopted region',
  play: async (stage) => {
    const path = join(stage.region.folder, file);
    const { said, drills } = await verify({ ...stage, region: { ...stage.region, path } }, '--yes');
    stage.say(said);
    const held = drills.filter(({ verdict }) => verdict === 'held');
    expect(held.length > 10, `drills: ${JSON.stringify(drills)}`);
    const bad = drills.filter(({ verdict }) => verdict === 'broken' || verdict === 'not played');
    expect(bad.length === 0, `drills did not hold: ${JSON.stringify(bad)}`);
  },
};

const releasedLater: Step<Stage> = {
  name: 'cfha adopt --release after a bootstrap and all drills: the former configuration, every write is answered',
  play: release,
};

/**
 * Each node archives into a directory of its own. `cfha verify` plays no drill with such an archive, so this region has
 * none.
 */
const removeArchive = `runuser -u postgres -- env -C / psql -XAtq -c "alter system set archive_command = ''" \
  -c 'select pg_reload_conf()' -c "select pg_stat_reset_shared('archiver')"`;

export async function beginAdoption(stage: Stage): Promise<void> {
  await beginByHand(stage);
  for (const node of stage.nodes) await shell(stage, node, removeArchive);
  await install(stage, stage.nodes[0]);
}

export const adoption: readonly Step<Stage>[] = [
  described,
  adopted,
  released,
  refused,
  checked,
  verified,
  drilled,
  releasedLater,
];
