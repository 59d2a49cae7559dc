// A running region changes to the agent's alias ocf:cfha:pgsql. Each command must then treat the resource as one of
// cfha's agent.
import { agentOf } from '../../harness/migration/words.ts';
import { copyTo } from '../../harness/packages/package-tool.ts';
import type { Packages } from '../../harness/packages/packages.ts';
import { untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { begin, expectBootstrap, type Stage } from '../../harness/region/stage.ts';
import { pcs, shell } from '../../harness/region/words.ts';
import { whileUndisturbed, whileWriting } from '../../harness/region/writing.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** Throws unless the metadata have the name by which Pacemaker has called the agent. */
export async function expectAgentNames(stage: Stage, node: string): Promise<void> {
  for (const agent of ['ocf:custom:cfpgsql', 'ocf:cfha:pgsql']) {
    const metadata = await stage.must(node, ['crm_resource', '--show-metadata', agent]);
    expect(metadata.includes(`<resource-agent name="${agent.split(':')[2] ?? ''}"`), metadata.slice(0, 300));
    expect(metadata.includes('name="go_alone"'), `${agent} is another agent`);
  }
}

async function expectOutput(stage: Stage, node: string, [script, expected]: readonly [string, string]): Promise<void> {
  const { stdout, stderr } = await stage.on(node, ['sh', '-c', script]);
  expect((stdout + stderr).includes(expected), `${script}: no "${expected}" in\n${stdout}${stderr}`);
}

async function changeToAlias(stage: Stage, node: string): Promise<void> {
  await pcs(stage, node, 'property', 'set', 'maintenance-mode=true');
  await shell(stage, node, 'crm_resource --wait --timeout=60s');
  await shell(
    stage,
    node,
    `cibadmin --modify --scope=resources --xml-text='<primitive id="postgresql" provider="cfha" type="pgsql"/>'`,
  );
  await expectOutput(stage, node, ['cfha status', 'cfha migrate postgresql --yes']);
  await expectOutput(stage, node, ['cfha migrate postgresql --yes', 'now has the agent ocf:cfha:pgsql']);
}

async function expectWatcherWorks(stage: Stage, node: string): Promise<void> {
  await shell(stage, node, 'systemctl restart cfha-watcher');
  const log = 'journalctl _SYSTEMD_INVOCATION_ID="$(systemctl show -p InvocationID --value cfha-watcher)"';
  const isWatching = async () => (await shell(stage, node, log)).includes('watching the postmaster');
  await waitUntil('the watcher watches the postmaster', isWatching, 30);
}

export async function runUnderAlias(stage: Stage, { deb }: Packages): Promise<void> {
  await begin(stage, 'bootstrapped');
  const first = await untilPrimary(stage);
  const second = stage.otherThan(first);
  for (const node of stage.nodes) await expectAgentNames(stage, node);
  await expectOutput(stage, first, ['pcs resource describe pgsql', 'Multiple agents match']);
  await whileUndisturbed(stage, 'change to the alias', () => changeToAlias(stage, first));
  await whileWriting(stage, 'switchover with the alias', () => shell(stage, first, 'cfha switchover --yes'));
  await expectWatcherWorks(stage, second);
  await waitUntil(
    'cfha status finds no problem',
    async () => (await stage.on(second, ['cfha', 'status'])).code === 0,
    30,
  );
  await shell(stage, second, 'cfha explain --validate');
  await expectOutput(stage, second, ['cfha migrate postgresql --yes', 'already has the agent ocf:cfha:pgsql']);
  await expectOutput(stage, second, ['cfha migrate postgresql --back --yes', 'pgsql has no parameter']);
  await expectBootstrap(stage, 0, '--check');
  await expectOutput(stage, 'admin', [`${stage.cfha} adopt ${stage.region.path} --plan`, 'all goals are reached']);
  // The check compares the executables, which the alias itself does not name.
  await shell(stage, first, 'cp /usr/sbin/cfha /root/other && echo >>/root/other && mv /root/other /usr/sbin/cfha');
  await expectOutput(stage, 'admin', [
    `${stage.cfha} verify ${stage.region.path} --static`,
    'VERSIONS_DIFFER (warning)',
  ]);
  copyTo(stage, first, deb);
  await expectOutput(stage, first, ['dpkg -i /root/cfha.deb && dpkg --remove cfha', 'or ocf:cfha:pgsql. First run']);
  expect((await agentOf(stage)) === 'ocf:cfha:pgsql', 'a command has changed the agent');
}
