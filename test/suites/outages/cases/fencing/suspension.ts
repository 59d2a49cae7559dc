// The primary's machine is suspended. VMware's fence agents take it for off, and would resume it.
import { readFileSync } from 'node:fs';
import type { Stage } from '../../../../harness/region/stage.ts';
import { waitForPrimary } from '../../../../harness/region/until.ts';
import { shell, sql } from '../../../../harness/region/words.ts';
import type { RegionCase } from '../../../../harness/suite/on-testbed.ts';
import { nodeFiles } from '../../../../harness/testbed/layout.ts';
import { suspend } from '../../../../harness/testbed/vcenter/suspension.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import { findRoles, followAdvice } from './steps.ts';

/**
 * Starts a session that survives a suspension. Returns a function that lists its acknowledged numbers. `local` commits
 * as in mode async.
 */
async function startWriter(stage: Stage, node: string, commit: 'on' | 'local'): Promise<() => readonly string[]> {
  const file = `/root/acknowledged-${commit}`;
  await sql(stage, node, `create table commits_${commit} (n serial)`);
  const script = `set synchronous_commit = ${commit}; insert into commits_${commit} default values returning n \\watch 0.1`;
  await stage.must(node, ['touch', file]);
  await stage.must(node, [
    'systemd-run',
    '-q',
    'sh',
    '-c',
    `echo '${script}' | runuser -u postgres -- psql -XAtq >${file}`,
  ]);
  const list = (): readonly string[] =>
    readFileSync(nodeFiles(stage.testbed.layout, node).root + file, 'utf8').match(/\d+/g) ?? [];
  await waitUntil('the writer commits', () => list().length > 5, 60);
  return list;
}

/**
 * Returns the first power operation on the machine. Fails unless the machine loses its power, and no synchronous commit
 * is lost.
 */
async function suspendPrimary(stage: Stage): Promise<string | undefined> {
  const { primary, standby } = await findRoles(stage);
  await followAdvice(stage, standby);
  const listSync = await startWriter(stage, primary, 'on');
  const listAsync = await startWriter(stage, primary, 'local');
  const since = new Date().toISOString();
  await suspend(stage.testbed.layout, primary);
  const sync = listSync().length;
  const async = listAsync().length;
  const listTasks = () =>
    stage.testbed
      .fenceLog()
      .filter(({ at, node, operation }) => at > since && node === primary && operation.endsWith('done'));
  await waitUntil(
    'the machine loses its power',
    () => listTasks().some(({ operation }) => operation.startsWith('PowerOff')),
    180,
  );
  await waitForPrimary(stage, standby, 240);
  stage.say([`${since} suspended`, ...listTasks().map(({ at, operation }) => `${at} ${operation}`)].join('\n'));
  stage.say(
    `acknowledged since: ${listSync().length - sync} synchronous and ${listAsync().length - async} asynchronous commits`,
  );
  const kept = (await sql(stage, standby, 'select n from commits_on')).split('\n');
  expect(
    listSync().every((n) => kept.includes(n)),
    'acknowledged rows are lost',
  );
  await followAdvice(stage, standby);
  return listTasks()[0]?.operation;
}

async function expectNoResume(stage: Stage, api: 'soap' | 'rest'): Promise<void> {
  const device = `<primitive id="fencing" class="stonith" type="fence_vmware_${api}"/>`;
  await stage.must(stage.nodes[0], ['cibadmin', '--modify', `--xml-text=${device}`]);
  expect((await suspendPrimary(stage)) === 'PowerOffVM_Task done', 'the machine was resumed');
}

async function expectSecondFencing(stage: Stage): Promise<void> {
  // The watcher cannot look into an agent that is wrapped in a shell script.
  const wrap = `a=/usr/sbin/fence_vmware_soap; cp -p $a /srv/; printf '#!/bin/sh\\nexec /srv/fence_vmware_soap "$@"\\n' >$a`;
  for (const node of stage.nodes) await shell(stage, node, wrap);
  expect((await suspendPrimary(stage)) === 'PowerOnVM_Task done', 'the machine was not resumed');
}

const common = { level: 'full', labels: ['data-safety'] } as const;

export const suspensionCases: readonly RegionCase[] = [
  { ...common, name: 'a suspended primary is switched off over SOAP', play: (stage) => expectNoResume(stage, 'soap') },
  { ...common, name: 'a suspended primary is switched off over REST', play: (stage) => expectNoResume(stage, 'rest') },
  { ...common, name: 'a primary that its fencing has resumed is fenced again', play: expectSecondFencing },
];
