// The login between two sites, with a real sshd and sudo. The sites are two copies of a release on a private link,
// without a database.
import { createHash } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import type { Command } from '../../../../bootstrap/engine/goal.ts';
import { executablePath } from '../../../../region/inventory/paths.ts';
import { findOwnExecutable } from '../../../../lib/host/processes/own-executable.ts';
import { remoteArgv, sshArgv } from '../../../../lib/host/ssh/ssh.ts';
import type { PairContext } from '../../../../sites/bootstrap/context.ts';
import type { MemberFacts, PairFacts } from '../../../../sites/bootstrap/facts.ts';
import { buildMemberLook, toMemberFacts } from '../../../../sites/bootstrap/look.ts';
import { siteKeyPath } from '../../../../sites/bootstrap/paths.ts';
import { buildSiteLoginGoals } from '../../../../sites/bootstrap/site-login.ts';
import { getBackupPath } from '../../../../sites/commands/failback-folder.ts';
import { configFile } from '../../../../sites/config/site-name.ts';
import { refusedCallText } from '../../../../sites/login/answer.ts';
import { siteCallArgv } from '../../../../sites/login/calls.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import { inRelease, type Release } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { Outcome } from '../../../harness/testbed/processes.ts';
import { expect } from '../../../harness/waiting.ts';
import { aPairContext, builtFacts } from '../../../unit/sites/bootstrap/pretend-pair.ts';
import { parseCallAnswer } from '../../../../lib/host/node-calls/call.ts';
import { memberLookCall } from '../../../../sites/bootstrap/member-call.ts';
import { withInstalledCfha } from '../../../harness/bootstrap/look.ts';

type Sites = Readonly<{ db1: Release; db2: Release; context: PairContext }>;

async function startSite({ root, shell }: Release, { installations }: PairContext, address: string): Promise<void> {
  copyFileSync(findOwnExecutable() ?? '', root + executablePath);
  await shell(`ip address add ${address}/24 dev eth0; ip link set eth0 up
useradd -m -p '*' deploy; echo 'deploy ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deploy
mkdir -p /run/sshd /etc/cfha; ssh-keygen -q -t ecdsa -N '' -f /run/host-key
/usr/sbin/sshd -f /dev/null -h /run/host-key`);
  writeFileSync(root + configFile, installations['db1']?.inputs.find(({ path }) => path === configFile)?.content ?? '');
}

/** Gives db2 the key and the line of an earlier version, as an editor with CRLF has saved it. */
async function authorizeFormerKey({ db1, db2, context }: Sites): Promise<void> {
  const { user } = context.config.ssh;
  const key = await db2.shell(
    `ssh-keygen -q -t ed25519 -N '' -C cfha-site-login -f ${siteKeyPath}; cat ${siteKeyPath}.pub`,
  );
  await db1.shell(`cd ~${user}; mkdir -p .ssh
printf 'restrict,from="10.77.0.12" ${key.trim()}\\r\\n# by hand' >.ssh/authorized_keys; chown -R ${user} .ssh`);
}

async function collectFacts({ db1, db2, context }: Sites): Promise<PairFacts> {
  const look = async ({ run }: Release, name: string): Promise<MemberFacts> => {
    const { argv, input } = buildMemberLook(context, name);
    const answer = parseCallAnswer(memberLookCall, await run(withInstalledCfha(argv), { input }));
    return { ...toMemberFacts(answer), streamsUnverified: false };
  };
  return builtFacts(context, { db1: await look(db1, 'db1'), db2: await look(db2, 'db2') });
}

async function runCommand(sites: Sites, { on, run, input = '', inputFrom }: Command): Promise<void> {
  const find = (name: string): Release => (name === 'db1' ? sites.db1 : sites.db2);
  const request = inputFrom?.toInput?.(await find(inputFrom.on).run(inputFrom.run)) ?? input;
  const { code, stderr } = await find(on).run(withInstalledCfha(run), { input: request });
  expect(code === 0, stderr);
}

async function reachLoginGoal(sites: Sites): Promise<void> {
  const [goal] = buildSiteLoginGoals(sites.context);
  for (const command of goal?.commands(await collectFacts(sites)) ?? []) await runCommand(sites, command);
  expectEqual(goal?.lacks(await collectFacts(sites)), [], 'the goal lacks');
}

function callFirstSite({ db2, context: { config } }: Sites, remote: readonly string[], input = ''): Promise<Outcome> {
  return db2.run(sshArgv({ ...config.ssh, address: config.first.address }, 'none', remote), { input });
}

async function expectRefusals(sites: Sites): Promise<void> {
  const { user } = sites.context.config.ssh;
  for (const { code, stdout, stderr } of [
    await callFirstSite(sites, ['id']),
    await callFirstSite(sites, [], 'id'),
    await callFirstSite(sites, remoteArgv(user, { argv: ['sh', '-s'] }), 'id'),
    await callFirstSite(sites, ['cfha', 'node-call', 'file-system'], '{"request":{"path":"/"}}'),
    await callFirstSite(sites, ['cfha', 'node-call', 'verify-site'], '{"request":{}}'),
    await callFirstSite(sites, [...siteCallArgv(user, ['hand-over']), '--config', '/other']),
    await sites.db1.run(['cfha', 'verify', '--yes']),
  ])
    expect(code === 2 && stdout === '' && stderr.includes(refusedCallText), `${code}: ${stdout}${stderr}`);
}

async function expectCalls(sites: Sites): Promise<void> {
  const { config } = sites.context;
  const data = 'data'.repeat(500_000);
  const sha256 = createHash('sha256').update(data).digest('hex');
  const about = JSON.stringify({ systemId: '1', bytes: data.length, sha256 });
  const sent = await callFirstSite(sites, siteCallArgv(config.ssh.user, ['receive-backup', '--about', about]), data);
  expect(sent.code === 0, sent.stderr);
  expect((await sites.db1.shell(`sha256sum ${getBackupPath(config)}`)).startsWith(sha256), 'the backup has arrived');
  const status = await callFirstSite(sites, siteCallArgv(config.ssh.user, ['status', '--json']));
  expect(status.code === 4 && status.stdout.includes('"db1"'), `status: ${JSON.stringify(status)}`);
  const { stdout, stderr } = await sites.db1.run(['cfha', 'verify', '--static', '--json']);
  expect(stdout.includes('{"name":"nodes_answer","state":"holds"'), stdout + stderr);
}

async function testLogin(sites: Sites): Promise<void> {
  const { db1, db2, context } = sites;
  await must([
    'nsenter',
    `--net=${db1.network}`,
    'ip',
    'link',
    'add',
    'eth0',
    'type',
    'veth',
    'peer',
    'eth0',
    'netns',
    db2.network,
  ]);
  await startSite(db1, context, context.config.first.address);
  await startSite(db2, context, context.config.second.address);
  await authorizeFormerKey(sites);
  const former = await callFirstSite(sites, ['id']);
  expect(former.code === 0, `the former line permits every command: ${former.stderr}`);
  await reachLoginGoal(sites);
  const lines = await db1.shell(`cat ${siteKeyPath}.pub ~${context.config.ssh.user}/.ssh/authorized_keys`);
  expect(/^ecdsa-.*\nrestrict,command=.* ssh-ed25519 .*\n# by hand$/.test(lines), lines);
  await expectRefusals(sites);
  await expectCalls(sites);
}

export const siteLoginCases: readonly Case<Server>[] = ['root', 'deploy'].map((user) => ({
  name: `the key of a site permits the calls between sites and nothing else, for the user ${user}`,
  level: 'full',
  labels: ['security'],
  play: () => {
    const context = aPairContext({ ssh: { user }, witnesses: undefined });
    return inRelease('bookworm', (db1) => inRelease('bookworm', (db2) => testLogin({ db1, db2, context })));
  },
}));
